apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdscope.metadata" . | nindent 2 }}
data:
  etcdscope.yaml: |
    {{- include "etcdscope.config" . | nindent 4 }}
