{{/* Do not add `get`: it would allow running commands through `nodes/proxy`. */}}
{{- define "etcdscope.rules" -}}
{{- if .Values.rbac.readSecrets -}}
- apiGroups: ["*"]
  resources: ["*"]
  verbs: [list, watch]
{{- else -}}
{{- /* RBAC has no deny rules, so everything except Secrets is listed. */ -}}
- apiGroups: [""]
  resources:
    - configmaps
    - endpoints
    - events
    - limitranges
    - namespaces
    - nodes
    - persistentvolumeclaims
    - persistentvolumes
    - pods
    - podtemplates
    - replicationcontrollers
    - resourcequotas
    - serviceaccounts
    - services
  verbs: [list, watch]
- apiGroups:
    - admissionregistration.k8s.io
    - apiextensions.k8s.io
    - apiregistration.k8s.io
    - apps
    - autoscaling
    - batch
    - certificates.k8s.io
    - coordination.k8s.io
    - discovery.k8s.io
    - flowcontrol.apiserver.k8s.io
    - lifecycle.k8s.io
    - networking.k8s.io
    - node.k8s.io
    - policy
    - rbac.authorization.k8s.io
    - resource.k8s.io
    - scheduling.k8s.io
    - storage.k8s.io
    - storagemigration.k8s.io
    {{- range .Values.rbac.extraApiGroups }}
    - {{ quote . }}
    {{- end }}
  resources: ["*"]
  verbs: [list, watch]
{{- end }}
{{- end }}
