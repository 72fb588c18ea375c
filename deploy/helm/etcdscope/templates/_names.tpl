{{- define "etcdscope.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "etcdscope.fullname" -}}
{{- $name := include "etcdscope.name" . }}
{{- $generated := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) }}
{{- default $generated .Values.fullnameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "etcdscope.serviceAccountName" -}}
{{- .Values.serviceAccount.name | default (ternary (include "etcdscope.fullname" .) "default" .Values.serviceAccount.create) }}
{{- end }}

{{- define "etcdscope.selectorLabels" -}}
app.kubernetes.io/name: {{ include "etcdscope.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "etcdscope.labels" -}}
{{ include "etcdscope.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "etcdscope.metadata" -}}
name: {{ include "etcdscope.fullname" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "etcdscope.labels" . | nindent 2 }}
{{- end }}

{{/* Also the name of the Service port, from which proxies and service meshes infer the protocol. */}}
{{- define "etcdscope.scheme" -}}
{{ if .Values.tls.existingSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "etcdscope.servicePort" -}}
{{ .Values.service.port | default (ternary 80 443 (empty .Values.tls.existingSecret)) }}
{{- end }}
