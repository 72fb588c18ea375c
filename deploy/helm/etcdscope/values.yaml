# See docs/operations/kubernetes.md for examples. values.schema.json rejects unknown keys.

nameOverride: ""
fullnameOverride: ""

image:
  repository: etcdscope
  # The default is the chart's appVersion.
  tag: ""
  # Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The cluster that this release runs in. List other clusters in `config.clusters`.
cluster:
  # apiserver, etcd, or none to record only `config.clusters`.
  source: apiserver
  name: kubernetes
  # Records only these namespaces. The apiserver source then gets a Role in each, and no cluster-wide permissions.
  namespaces: []
  etcd:
    endpoints: []
    # A Secret with ca.crt, client.crt and client.key.
    existingSecret: ""
  # etcd's data without its certificates. Each value also grants the permission that it needs.
  etcdPods:
    # Members, leader changes and incidents through a port forward, for the apiserver source.
    metrics: false
    logs: false
    namespace: kube-system
    podSelector: component=etcd
    # Limits the permissions to these Pods, such as [etcd-cp1]. Otherwise, they cover the namespace.
    names: []
  # A Prometheus to query through the API server, such as monitoring/prometheus-operated:9090.
  prometheusService: ""
  # Other keys of `clusters[]` in the configuration file, such as prometheus, metricsUrls, labels, auth and redact.
  settings: {}

# The configuration file. See docs/reference/configuration.md for all keys. It is stored in a ConfigMap, so refer to
# secrets with keys such as `clientSecretFile: /secrets/NAME/KEY`.
config:
  # Set this to null to manage retention in the UI instead. That also removes the database size limit.
  retention:
    heartbeats: 7d
    events: 30d
    status: 90d
    configuration: forever

# Secrets to mount at /secrets/NAME.
existingSecrets: []

# More than one replica needs PostgreSQL.
replicaCount: 1
# Recreate, or RollingUpdate with PostgreSQL. Use Recreate when the version of etcdscope changes.
updateStrategy: Recreate

postgresql:
  # A Secret with a postgresql:// URL. If it is not set, etcdscope uses SQLite on a volume.
  existingSecret: ""
  urlKey: url

keys:
  # A Secret with fingerprint.key and channels.key. It is required with PostgreSQL. With SQLite, the keys are generated
  # on the volume by default.
  existingSecret: ""

# The volume for SQLite. It must be a disk, not a network file system. Helm and Argo CD never delete it.
persistence:
  # With existingClaim, set this to the size of that claim.
  size: 20Gi
  storageClass: ""
  existingClaim: ""
  # Sets retention.maxDatabaseSize to this share of the volume. The rest is for the write-ahead log and migrations.
  # The limit removes only classes that config.retention does not keep forever, and alerts if that is not enough.
  maxDatabasePercent: 75

serviceAccount:
  create: true
  name: ""
  annotations: {}

# Permissions. All except podLogNamespaces apply only to the apiserver source.
rbac:
  create: true
  # Secret values are never stored. If this is false, changes to Secrets are not recorded either.
  readSecrets: true
  # The API groups of your custom resources. Needed only if readSecrets is false.
  extraApiGroups: []
  # Binds this ClusterRole, such as `view`, instead of creating roles.
  existingClusterRole: ""
  # Allows reading the log of every Pod in these namespaces, such as [kube-system] for etcd's log.
  podLogNamespaces: []

service:
  type: ClusterIP
  # The default is 80, or 443 with `tls`.
  port: null
  annotations: {}

tls:
  # A kubernetes.io/tls Secret. The Pod then serves only HTTPS.
  existingSecret: ""

# Sets externalUrl, unless `config` does. Also set config.trustedProxies to the Pod network of the ingress controller.
ingress:
  enabled: false
  className: ""
  annotations: {}
  host: ""
  # A sub-path needs an image that was built with the same ETCDSCOPE_BASE_PATH.
  path: /
  # A kubernetes.io/tls Secret for the host.
  tlsSecret: ""

# A route of the Gateway API. Like `ingress`, it sets externalUrl and needs config.trustedProxies.
# With `tls`, the gateway also needs a BackendTLSPolicy, which can go in extraObjects.
httpRoute:
  enabled: false
  annotations: {}
  # For example, [{ name: public, namespace: gateways }].
  parentRefs: []
  host: ""
  path: /
  # The protocol of the Gateway's listener: https or http.
  scheme: https
  # Envoy ends a response after 15 seconds by default, which would cut off live updates and exports.
  # Set this to null if the gateway does not support timeouts, as on GKE.
  timeouts:
    request: 0s

# An HTTP proxy for notifications, OIDC and other clusters' API servers. Set a URL that has a password in `env` instead.
proxy:
  httpsProxy: ""
  httpProxy: ""
  # In addition to loopback, Services and the API server of this cluster.
  noProxy: []

serviceMonitor:
  enabled: false
  labels: {}
  interval: ""
  # A Secret with an API token under the key `token`. Not used if config.access.openMetrics is true.
  tokenSecret: etcdscope-metrics
  # How Prometheus verifies the certificate in `tls`.
  tlsConfig: {}

networkPolicy:
  enabled: true
  # Clients besides Pods in this namespace and in namespaces with the label etcdscope/client=true.
  # A cloud's load balancer is not a Pod, so it needs an ipBlock. See docs/operations/kubernetes.md.
  extraClients: []
  # TCP ports that etcdscope may connect to, besides DNS. A policy applies to the port of a Pod, not of its Service.
  egressPorts:
    # API servers, notification receivers and identity providers. Dex listens on 5556.
    - 80
    - 443
    - 5556
    - 6443
    - 8080
    - 8443
    # etcd and its metrics.
    - 2379
    - 2381
    # SMTP.
    - 25
    - 465
    - 587
    # PostgreSQL and PgBouncer.
    - 5432
    - 6432
    # Alertmanager.
    - 9093
    # OTLP.
    - 4317
    - 4318
    # Squid and Tinyproxy.
    - 3128
    - 8888
  # Additional egress rules. `[{}]` allows all traffic.
  extraEgress: []

# Lets OpenShift assign the user and group IDs, and allows its DNS port.
openshift: false

# How long a start may take. A migration that the kubelet interrupts is rolled back, and begins again at the next start.
startupTimeoutSeconds: 21600

resources:
  requests:
    cpu: 100m
    memory: 512Mi
  limits:
    memory: 2Gi

podSecurityContext:
  runAsNonRoot: true
  # Makes the volumes accessible to the user that the image runs as.
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# See docs/reference/environment.md for the variables.
env: []
envFrom: []
# For example, to read rules and Argo CD's health checks from the ConfigMap `checks`:
#   extraVolumes: [{ name: checks, configMap: { name: checks } }]
#   extraVolumeMounts: [{ name: checks, mountPath: /checks }]
#   config: { alerts: { ruleFiles: [/checks/rules.yaml] }, argoHealthChecks: /checks/argocd-cm.yaml }
extraVolumes: []
extraVolumeMounts: []
# Containers share the NetworkPolicy, so add their ports to it, such as 3307 for Cloud SQL's proxy.
extraContainers: []
# A database proxy belongs here with `restartPolicy: Always`, so that it starts before etcdscope and stops after it.
extraInitContainers: []
# Manifests to install with the release. An object is copied unchanged, and a string is rendered as a template.
extraObjects: []
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
