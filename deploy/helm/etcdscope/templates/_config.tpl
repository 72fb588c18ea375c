{{/* The configuration file: `config`, completed with what the other values imply. */}}
{{- define "etcdscope.config" -}}
{{- $config := deepCopy .Values.config }}
{{- $clusters := $config.clusters | default list }}
{{- if ne .Values.cluster.source "none" }}
  {{- $clusters = prepend $clusters (include "etcdscope.ownCluster" . | fromYaml) }}
{{- end }}
{{- $_ := set $config "clusters" $clusters }}

{{- /* A cluster's own policy replaces the top-level one, so each policy needs the limit. */}}
{{- range append $clusters $config }}
  {{- if not .retention }}
    {{- $_ := unset . "retention" }}
  {{- else if not (or $.Values.postgresql.existingSecret .retention.maxDatabaseSize) }}
    {{- $_ := set .retention "maxDatabaseSize" (include "etcdscope.maxDatabaseSize" $) }}
  {{- end }}
{{- end }}

{{- if and .Values.ingress.enabled (not $config.externalUrl) }}
  {{- $scheme := ternary "http" "https" (empty .Values.ingress.tlsSecret) }}
  {{- $_ := set $config "externalUrl" (printf "%s://%s%s" $scheme .Values.ingress.host (trimSuffix "/" .Values.ingress.path)) }}
{{- end }}
{{- if .Values.tls.existingSecret }}
  {{- $_ := set $config "tls" (dict "certFile" "/tls/tls.crt" "keyFile" "/tls/tls.key") }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{/* With the etcd source, the API server is used only for discovery, which needs no permissions. */}}
{{- define "etcdscope.ownCluster" -}}
{{- $values := .Values.cluster }}
{{- $cluster := dict "name" $values.name "kubernetes" (dict "inCluster" true) }}
{{- if eq $values.source "etcd" }}
  {{- $_ := set $cluster "endpoints" $values.etcd.endpoints }}
  {{- if $values.etcd.existingSecret }}
    {{- $_ := set $cluster "tls" (dict "caFile" "/etcd/ca.crt" "certFile" "/etcd/client.crt" "keyFile" "/etcd/client.key") }}
  {{- end }}
{{- end }}
{{- with $values.namespaces }}
  {{- $_ := set $cluster "scope" (dict "namespaces" .) }}
{{- end }}
{{- mergeOverwrite $cluster (deepCopy $values.settings) | toYaml }}
{{- end }}

{{- define "etcdscope.maxDatabaseSize" -}}
{{- $size := .Values.persistence.size }}
{{- $unit := regexFind "[A-Za-z]+$" $size }}
{{- $unitBytes := get (dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776) $unit }}
{{- divf (mulf (trimSuffix $unit $size) $unitBytes .Values.persistence.maxDatabasePercent) 100 1048576 | floor | int64 }}MiB
{{- end }}

{{/* A checksum of the settings that are read only at startup. Running Pods reload the others. */}}
{{- define "etcdscope.startupChecksum" -}}
{{- $config := include "etcdscope.config" . | fromYaml }}
{{- $alerts := omit ($config.alerts | default dict) "rules" "channels" }}
{{- list (omit $config "clusters" "retention" "health" "alerts") $alerts | toJson | sha256sum }}
{{- end }}
