{{- range .Values.extraObjects }}
---
{{- /* Only a string is a template. An object can contain templates of its own, as an ExternalSecret does. */}}
{{ if kindIs "string" . }}{{ tpl . $ }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}
