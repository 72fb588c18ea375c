{{- /* Rules that involve several values. A schema could express them, but not with a useful message. */}}
{{- with .Values }}
{{- if not .postgresql.existingSecret }}
  {{- if gt (int .replicaCount) 1 }}
    {{- fail "More than one replica needs PostgreSQL. Set postgresql.existingSecret." }}
  {{- end }}
  {{- if eq .updateStrategy "RollingUpdate" }}
    {{- fail "RollingUpdate needs PostgreSQL, because only one Pod can use the SQLite volume. Set postgresql.existingSecret." }}
  {{- end }}
{{- else if not .keys.existingSecret }}
  {{- fail "PostgreSQL needs keys.existingSecret, because the Pods have no volume to keep generated keys." }}
{{- end }}
{{- if and (eq .cluster.source "etcd") (not .cluster.etcd.endpoints) }}
  {{- fail "cluster.source is etcd, but cluster.etcd.endpoints is empty." }}
{{- end }}
{{- if and (ne .cluster.source "etcd") (or .cluster.etcd.endpoints .cluster.etcd.existingSecret) }}
  {{- fail "cluster.etcd is set, but is not used. Set cluster.source to etcd." }}
{{- end }}
{{- if and (ne .cluster.source "apiserver") (.cluster.etcdPods).metrics }}
  {{- fail "cluster.etcdPods.metrics needs cluster.source apiserver." }}
{{- end }}
{{- if and (eq .cluster.source "none") (not (hasKey .config "clusters")) }}
  {{- fail "cluster.source is none, but config.clusters is missing. To record nothing, set it to []." }}
{{- end }}
{{- range $key, $route := pick . "ingress" "httpRoute" }}
  {{- if and $route.enabled (not $route.host) }}
    {{- fail (printf "%s.enabled needs %s.host." $key $key) }}
  {{- end }}
  {{- if and $route.enabled (kindIs "string" $.Values.config.externalUrl) }}
    {{- $path := (urlParse ($.Values.config.externalUrl | splitList "," | first | trim)).path | trimSuffix "/" }}
    {{- if and $path (ne $path (trimSuffix "/" ($route.path | default "/"))) }}
      {{- fail (printf "config.externalUrl has the path %s/. Set %s.path to the same path." $path $key) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and (.httpRoute).enabled (not .httpRoute.parentRefs) }}
  {{- fail "httpRoute.enabled needs the Gateway in httpRoute.parentRefs." }}
{{- end }}
{{- range $key, $instead := dict "host" "service" "port" "service.port" "databaseUrl" "postgresql.existingSecret" "tls" "tls.existingSecret" }}
  {{- if hasKey $.Values.config $key }}
    {{- fail (printf "config.%s is set by the chart. Use %s instead." $key $instead) }}
  {{- end }}
{{- end }}
{{- end }}
