apiVersion: v1
kind: Service
metadata:
  {{- include "etcdscope.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "etcdscope.selectorLabels" . | nindent 4 }}
  ports:
    - name: {{ include "etcdscope.scheme" . }}
      port: {{ include "etcdscope.servicePort" . }}
      targetPort: http
