{{- if .Values.networkPolicy.enabled }}
{{- $ports := list }}
{{- range .Values.networkPolicy.egressPorts }}
  {{- $ports = append $ports (int .) }}
{{- end }}
{{- $urls := concat (list .Values.proxy.httpsProxy .Values.proxy.httpProxy) .Values.cluster.etcd.endpoints }}
{{- range append (.Values.config.clusters | default list) .Values.cluster.settings }}
  {{- $urls = append $urls (dig "prometheus" "url" "" .) }}
  {{- /* Each of these settings is a list or a comma-separated string. */}}
  {{- $urls = concat $urls (regexSplit "[\", ]+" (toJson (list .endpoints .metricsUrls)) -1) }}
{{- end }}
{{- range $urls }}
  {{- with regexFind ":[0-9]+(/|$)" . }}
    {{- $ports = append $ports (trimAll ":/" . | atoi) }}
  {{- end }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etcdscope.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "etcdscope.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              etcdscope/client: "true"
        {{- with .Values.networkPolicy.extraClients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - port: http
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
        {{- range uniq $ports }}
        - port: {{ . }}
        {{- end }}
    {{- if .Values.openshift }}
    - ports:
        - port: 5353
          protocol: UDP
        - port: 5353
    {{- end }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
