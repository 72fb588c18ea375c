{{- $scheme := include "etcdscope.scheme" . | upper }}
{{- $secretVolumes := dict "etcd" .Values.cluster.etcd.existingSecret "keys" .Values.keys.existingSecret "tls" .Values.tls.existingSecret }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etcdscope.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy:
    type: {{ .Values.updateStrategy }}
    {{- if eq .Values.updateStrategy "RollingUpdate" }}
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    {{- end }}
  selector:
    matchLabels:
      {{- include "etcdscope.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "etcdscope.selectorLabels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/startup-config: {{ include "etcdscope.startupChecksum" . | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "etcdscope.serviceAccountName" . }}
      # The variables for a Service named etcdscope would begin with ETCDSCOPE_, like the settings.
      enableServiceLinks: false
      securityContext:
        {{- ternary (omit .Values.podSecurityContext "fsGroup") .Values.podSecurityContext .Values.openshift | toYaml | nindent 8 }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- if $value }}
      {{- dict $key $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: etcdscope
          {{- with .Values.image }}
          image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}"
          imagePullPolicy: {{ .pullPolicy }}
          {{- end }}
          env:
            {{- /* Server-side apply rejects duplicate names, so a variable in `env` replaces the chart's. */}}
            {{- $overridden := dict }}
            {{- range .Values.env }}{{ $_ := set $overridden .name true }}{{ end }}
            {{- range include "etcdscope.env" . | fromYamlArray }}
            {{- if not (hasKey $overridden .name) }}
            {{- list . | toYaml | nindent 12 }}
            {{- end }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 4380
          startupProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ $scheme }}
            # The first start after an upgrade can take a while to migrate a large database.
            periodSeconds: 5
            failureThreshold: {{ div (add (.Values.startupTimeoutSeconds | default 21600) 4) 5 }}
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: {{ $scheme }}
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: {{ $scheme }}
            timeoutSeconds: 5
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            # The kubelet does not update files that are mounted with subPath, so these are whole directories.
            - name: config
              mountPath: /config
            {{- range $name, $secret := $secretVolumes }}
            {{- if $secret }}
            - name: {{ $name }}
              mountPath: /{{ $name }}
              readOnly: true
            {{- end }}
            {{- end }}
            {{- range $index, $secret := .Values.existingSecrets }}
            - name: secret-{{ $index }}
              mountPath: /secrets/{{ $secret }}
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- if .Values.postgresql.existingSecret }}
        - name: data
          emptyDir: {}
        {{- else }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Values.persistence.existingClaim | default (include "etcdscope.fullname" .) }}
        {{- end }}
        - name: tmp
          emptyDir: {}
        - name: config
          configMap:
            name: {{ include "etcdscope.fullname" . }}
        {{- range $index, $secret := .Values.existingSecrets }}
        {{- $_ := set $secretVolumes (printf "secret-%d" $index) $secret }}
        {{- end }}
        {{- range $name, $secret := $secretVolumes }}
        {{- if $secret }}
        - name: {{ $name }}
          secret:
            secretName: {{ quote $secret }}
            # 0440
            defaultMode: 288
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
