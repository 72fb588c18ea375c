{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "etcdscope.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.serviceMonitor.labels (include "etcdscope.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "etcdscope.selectorLabels" . | nindent 6 }}
  endpoints:
    - port: {{ include "etcdscope.scheme" . }}
      path: /metrics
      # Keeps the `namespace` label of a workload's alert, which the target's label would replace.
      honorLabels: true
      {{- with .Values.serviceMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      {{- if .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        {{- toYaml .Values.serviceMonitor.tlsConfig | nindent 8 }}
      {{- end }}
      {{- if not (.Values.config.access).openMetrics }}
      authorization:
        credentials:
          name: {{ quote .Values.serviceMonitor.tokenSecret }}
          key: token
      {{- end }}
{{- end }}
