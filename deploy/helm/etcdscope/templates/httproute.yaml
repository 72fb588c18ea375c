{{- if (.Values.httpRoute).enabled }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "etcdscope.metadata" . | nindent 2 }}
  {{- with .Values.httpRoute.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* The API server's defaults are written out, because Argo CD reports them as a difference. */}}
spec:
  parentRefs:
    {{- range .Values.httpRoute.parentRefs }}
    {{- merge (deepCopy .) (dict "group" "gateway.networking.k8s.io" "kind" "Gateway") | list | toYaml | nindent 4 }}
    {{- end }}
  hostnames: [{{ quote .Values.httpRoute.host }}]
  rules:
    - matches:
        - path:
            type: PathPrefix
            value: {{ .Values.httpRoute.path | default "/" | quote }}
      {{- with .Values.httpRoute.timeouts }}
      timeouts:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      backendRefs:
        - group: ""
          kind: Service
          name: {{ include "etcdscope.fullname" . }}
          port: {{ include "etcdscope.servicePort" . }}
          weight: 1
{{- end }}
