{{- define "etcdscope.env" -}}
- name: HOST
  value: "::"
- name: ETCDSCOPE_CONFIG
  value: /config/etcdscope.yaml
{{- if .Values.postgresql.existingSecret }}
- name: DATABASE_URL
  valueFrom:
    secretKeyRef:
      name: {{ quote .Values.postgresql.existingSecret }}
      key: {{ quote .Values.postgresql.urlKey }}
{{- /* The data directory would otherwise be on the read-only root file system. */}}
- name: XDG_DATA_HOME
  value: /data
{{- else }}
- name: DATABASE_URL
  value: file:/data/etcdscope.db
{{- end }}
{{- if .Values.keys.existingSecret }}
- name: ETCDSCOPE_FINGERPRINT_KEY_FILE
  value: /keys/fingerprint.key
- name: ETCDSCOPE_SECRET_KEY_FILE
  value: /keys/channels.key
{{- end }}
{{- $hasProxy := false }}
{{- range $name, $url := dict "HTTPS_PROXY" .Values.proxy.httpsProxy "HTTP_PROXY" .Values.proxy.httpProxy }}
{{- if $url }}
{{- $hasProxy = true }}
- name: {{ $name }}
  value: {{ quote $url }}
{{- end }}
{{- end }}
{{- range .Values.env }}
{{- $hasProxy = or $hasProxy (has (upper .name) (list "HTTPS_PROXY" "HTTP_PROXY")) }}
{{- end }}
{{- if or $hasProxy .Values.proxy.noProxy }}
{{- /* The kubelet expands $(KUBERNETES_SERVICE_HOST). */}}
- name: NO_PROXY
  value: {{ concat (list "localhost" "127.0.0.1" ".svc" ".cluster.local" "$(KUBERNETES_SERVICE_HOST)") .Values.proxy.noProxy | join "," | quote }}
{{- end }}
{{- end }}
