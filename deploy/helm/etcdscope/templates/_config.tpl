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
  {{- else if not $.Values.postgresql.existingSecret }}
    {{- $volume := $.Values.persistence }}
    {{- $volumeMiB := include "etcdscope.mebibytes" $volume.size | float64 }}
    {{- $limit := .retention.maxDatabaseSize | default (printf "%dMiB" (divf (mulf $volumeMiB $volume.maxDatabasePercent) 100 | floor | int64)) }}
    {{- if ge (include "etcdscope.mebibytes" (toString $limit) | float64) $volumeMiB }}
      {{- fail (printf "retention.maxDatabaseSize is %v, which does not fit on the volume. Lower it, or raise persistence.size from %s." $limit $volume.size) }}
    {{- end }}
    {{- $_ := set .retention "maxDatabaseSize" $limit }}
  {{- end }}
{{- end }}

{{- $urls := list }}
{{- if .Values.ingress.enabled }}
  {{- $scheme := ternary "http" "https" (empty .Values.ingress.tlsSecret) }}
  {{- $urls = append $urls (printf "%s://%s%s" $scheme .Values.ingress.host (trimSuffix "/" .Values.ingress.path)) }}
{{- end }}
{{- if (.Values.httpRoute).enabled }}
  {{- with .Values.httpRoute }}
    {{- $urls = append $urls (printf "%s://%s%s" (.scheme | default "https") .host (trimSuffix "/" (.path | default "/"))) }}
  {{- end }}
{{- end }}
{{- if and $urls (not $config.externalUrl) }}
  {{- $_ := set $config "externalUrl" (ternary (first $urls) $urls (eq (len (uniq $urls)) 1)) }}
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
{{- with $values.etcdPods }}
  {{- $pods := pick . "namespace" "podSelector" }}
  {{- if .metrics }}
    {{- $_ := set $cluster "metricsPods" $pods }}
  {{- end }}
  {{- if .logs }}
    {{- $_ := set $cluster "logs" (list (deepCopy $pods)) }}
  {{- end }}
{{- end }}
{{- with $values.prometheusService }}
  {{- $_ := set $cluster "prometheus" (dict "service" . "match" (dict "job" "kube-etcd")) }}
{{- end }}
{{- with $values.namespaces }}
  {{- $_ := set $cluster "scope" (dict "namespaces" .) }}
{{- end }}
{{- mergeOverwrite $cluster (deepCopy $values.settings) | toYaml }}
{{- end }}

{{/* A size such as 20Gi or "1.5 TB". Any other text counts as 0, and etcdscope itself reports it. */}}
{{- define "etcdscope.mebibytes" -}}
{{- $unit := regexFind "[a-z]+$" (lower .) | trimSuffix "b" }}
{{- $unitBytes := get (dict "m" 1e6 "g" 1e9 "t" 1e12 "mi" 1048576 "gi" 1073741824 "ti" 1099511627776) $unit }}
{{- divf (mulf (regexFind "^[0-9.]+" .) $unitBytes) 1048576 }}
{{- end }}

{{/* A checksum of the settings that are read only at startup. Running Pods reload the others. */}}
{{- define "etcdscope.startupChecksum" -}}
{{- $config := include "etcdscope.config" . | fromYaml }}
{{- $alerts := omit ($config.alerts | default dict) "rules" "ruleFiles" "groups" "channels" }}
{{- list (omit $config "clusters" "retention" "health" "profiles" "alerts") $alerts | toJson | sha256sum }}
{{- end }}
