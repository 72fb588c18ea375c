{{- if and .Values.rbac.create (eq .Values.cluster.source "apiserver") }}
{{- /* These objects are outside the release's namespace, where another release may have the same name. */}}
{{- $name := printf "%s:%s" .Release.Namespace (include "etcdscope.fullname" .) }}
{{- $existing := .Values.rbac.existingClusterRole }}
{{- /* The empty namespace stands for the whole cluster. */}}
{{- range $namespace := .Values.cluster.namespaces | default (list "") }}
{{- $kind := ternary "ClusterRole" "Role" (empty $namespace) }}
{{- if not $existing }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ quote $name }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "etcdscope.labels" $ | nindent 4 }}
rules:
  {{- include "etcdscope.rules" $ | nindent 2 }}
  {{- if not $namespace }}
  # The UID of this namespace identifies the cluster.
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  # The API server's metrics contain the size and the latency of etcd.
  - nonResourceURLs: [/metrics]
    verbs: [get]
  {{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  {{- /* roleRef is immutable, so a different role needs a binding with a different name. */}}
  name: {{ list $name $existing | compact | join ":" | quote }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "etcdscope.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ ternary $kind "ClusterRole" (empty $existing) }}
  name: {{ $existing | default $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "etcdscope.serviceAccountName" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
