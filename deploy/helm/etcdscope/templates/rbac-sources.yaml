{{- if .Values.rbac.create }}
{{- $roles := list }}
{{- $listPods := dict "resources" (list "pods") "verbs" (list "list") }}
{{- $readLogs := dict "resources" (list "pods/log") "verbs" (list "get") }}
{{- range .Values.rbac.podLogNamespaces }}
  {{- $roles = append $roles (dict "name" "logs" "namespace" . "rules" (list $listPods $readLogs)) }}
{{- end }}
{{- with .Values.cluster.etcdPods }}
  {{- if .logs }}
    {{- $rule := merge (dict "resourceNames" .names) $readLogs }}
    {{- $roles = append $roles (dict "name" "etcd-logs" "namespace" .namespace "rules" (list $listPods $rule)) }}
  {{- end }}
  {{- if .metrics }}
    {{- $rule := dict "resources" (list "pods/portforward") "verbs" (list "get" "create") "resourceNames" .names }}
    {{- $roles = append $roles (dict "name" "etcd-metrics" "namespace" .namespace "rules" (list $listPods $rule)) }}
  {{- end }}
{{- end }}
{{- with .Values.cluster.prometheusService }}
  {{- $rule := dict "resources" (list "services/proxy") "verbs" (list "get") "resourceNames" (list (base .)) }}
  {{- $roles = append $roles (dict "name" "prometheus" "namespace" (dir .) "rules" (list $rule)) }}
{{- end }}
{{- range $roles }}
{{- $name := printf "%s:%s:%s" $.Release.Namespace (include "etcdscope.fullname" $) .name }}
{{- $namespace := .namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ quote $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "etcdscope.labels" $ | nindent 4 }}
rules:
  {{- range .rules }}
  - apiGroups: [""]
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ quote $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "etcdscope.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ quote $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "etcdscope.serviceAccountName" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
