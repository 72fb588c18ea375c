/** Enum values and constants shared by the schemas and the UI. This file has no schemas, so the browser can load it. */

/** The web server adds this header to page requests. It holds the newest event ID of the live update stream. */
export const streamPositionHeader = 'etcdscope-stream-position'

/** The steps of a connection check. Each step depends on the previous one. */
export const connectionSteps = ['name', 'tcp', 'tls', 'sign-in', 'permission', 'cluster', 'version'] as const
export const apiServerSteps = ['credentials', 'tcp', 'tls', 'sign-in', 'permission', 'metrics', 'version'] as const
export const prometheusSteps = ['query', 'members', 'hosts'] as const
export type ConnectionStep = (typeof connectionSteps | typeof apiServerSteps | typeof prometheusSteps)[number]

export const severities = ['info', 'warning', 'critical'] as const
export const comparisons = ['>', '>=', '<', '<=', '==', '!='] as const

export const changeGroupNames = ['resource', 'namespace', 'name', 'manager', 'key'] as const

/** States are values that etcdscope computes for alert rules to measure. Each has one value per set of labels. */
export const alertStates = [
  'leader-changes', // leader changes within the window
  'unplanned-leader-changes', // leader changes that no request or member restart explains
  'recent-leader-changes', // unplanned leader changes in the last 15 minutes; has a PromQL equivalent
  'application-leader-changes', // labels: application, root
  'unplanned-application-leader-changes', // labels: application, root
  'application-failovers', // labels: application, root
  'application-no-primary-seconds', // labels: application, root
  'application-unconverged-seconds', // labels: application, root
  'incident-severity', // 0 (info), 1 (warning) or 2 (critical) for each open incident; labels: incident
  'voting-members', // current voting members
  'members-down', // voting members that are down or have no leader
  'quorum-lost', // 1 while quorum is lost
  'cluster-id-mismatch', // 1 for each endpoint that belongs to another cluster; labels: endpoint
  'backup-age-hours', // hours since etcd last served a snapshot
  'failures-tolerated', // further member failures until quorum is lost
  'applied-lag', // entries behind the most advanced member; labels: member
  'alarm', // 1 for each raised alarm; labels: type, and member unless it is cluster-wide
  'hash-divergence', // 1 for a member that differs from the majority, by revision or hash; labels: member
  'quota-hours-left', // hours until the first member's database reaches its quota
  'certificate-days-left', // labels: endpoint
  'writer-share', // fraction of all bytes written within the window; labels: manager
  'recording-lag-seconds', // age of the oldest revision that is not yet stored
  'gap-revisions', // revisions lost in the gaps that were detected within the window
  'source-reachable', // 1 while the cluster is recorded, 0 while it is unreachable or denies reads
  'workload-unconverged-seconds', // labels: kind, namespace, name
  'rollout-failed', // 1 while a rollout has failed; labels: kind, namespace, name
  'deletion-hangs-seconds', // age of a pending deletion; labels: resource, namespace, name
  'writers-fight', // times a field returned to an earlier value in the window; labels: resource, namespace, name
  'node-not-ready', // 1 while a Node is not ready; labels: name
  // Each `problem-` state is the age of a problem of one type. Labels: object_kind, namespace, name.
  'problem-service-seconds',
  'problem-webhook-seconds',
  'problem-drain-seconds',
  'problem-release-seconds',
  'problem-runaway-seconds',
  'problem-route-seconds',
  'problem-autoscaler-seconds',
  'problem-volume-seconds',
  'problem-client-seconds',
  'secret-age-days', // days since a Secret's content changed; labels: namespace, name
  'outside-writes', // writes to Kubernetes objects that bypassed the API server, within the window
  'rbac-widened', // changes within the window that granted more permissions; labels: kind, namespace, name
  'requests-refused', // denied requests in the audit log, within the window; labels: user
  'sessions-opened', // shells and tunnels into containers in the audit log, within the window; labels: user
  'secrets-read', // Secret reads in the audit log, except by Kubernetes components, within the window; labels: user
] as const

/** The member ID of a cluster-wide alarm. etcd uses it if it cannot determine which member has diverged. */
export const clusterWideMemberId = '0'

/** How long etcdscope itself was stalled. Members were not observed during that time. */
export const stallMetric = 'etcdscope_standstill_seconds'

/** The results of the linearizable reads that etcdscope sends through each member. */
export const readLatencyMetric = 'etcdscope_linearizable_read_seconds'
export const readProbesMetric = 'etcdscope_read_probes_total'
export const readFailuresMetric = 'etcdscope_read_probe_failures_total'

/** How far a member's clock is ahead of etcdscope's, according to the Date header of its metrics. */
export const clockOffsetMetric = 'etcdscope_member_clock_offset_seconds'

/** Metrics that etcdscope derives from each scrape: the revision as a counter, and the number of open gRPC streams. */
export const revisionsMetric = 'etcdscope_revisions_total'
export const activeStreamsMetric = 'etcdscope_grpc_active_streams'

/** The API server's metrics about its storage. Latency and errors are added up over all resources. */
export const storageLatencyMetric = 'etcd_request_duration_seconds'
export const storageErrorsMetric = 'etcd_request_errors_total'
export const storageObjectsMetric = 'apiserver_storage_objects'
/** An API server's metrics are megabytes of text, so they are read less often than those of etcd. */
export const apiServerScrapeMs = 30_000
/** The prefix of every message that explains why the API server's storage metrics are unavailable. */
export const storageMetricsMessage = 'Storage metrics are missing'

/** The functions that each kind of metric supports. The first is the default. */
export const aggregationsOf: Readonly<Record<'gauge' | 'counter' | 'histogram', readonly Aggregation[]>> = {
  gauge: ['max', 'avg', 'min', 'last', 'sum'],
  counter: ['rate', 'sum'],
  histogram: ['p99', 'p50', 'p90', 'rate', 'avg'],
}
type Aggregation = 'avg' | 'min' | 'max' | 'last' | 'sum' | 'rate' | 'p50' | 'p90' | 'p99'

const dayMs = 86_400_000
/** The retention policy that a new database starts with. */
export const recommendedRetention = {
  heartbeatsMs: 7 * dayMs,
  eventsMs: 30 * dayMs,
  statusMs: 90 * dayMs,
  configurationMs: null,
  maxDatabaseBytes: null,
}

/** Derived from the node_exporter on a member's host, if Prometheus has its metrics. */
export const hostMetrics = {
  diskBusy: 'etcdscope_host_disk_busy_ratio',
  cpuPressure: 'etcdscope_host_cpu_pressure_ratio',
  cpuSteal: 'etcdscope_host_cpu_steal_ratio',
  clockOffset: 'etcdscope_host_clock_offset_seconds',
} as const

/** The prefix of the message that is shown if members cannot be scraped. */
export const noMetricsMessage = 'Metrics are not recorded'

/** The collector lists this in a cluster's `restrictions`. The UI also warns of it, because the history lacks keys. */
export const v2InUseMessage =
  'Clients write through the v2 API, whose keys are not recorded. For Patroni, use etcd3 instead of etcd'
