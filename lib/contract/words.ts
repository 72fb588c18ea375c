/** The closed sets of words that schemas check and screens list. No schemas here, so that pages load none for them. */

/** Of a request for a page, set by our own server: the id of the stream's newest frame. */
export const streamPositionHeader = 'etcdscope-stream-position'

/** What must work before a cluster can be recorded, in the order in which one thing needs the other. */
export const connectionSteps = ['name', 'tcp', 'tls', 'sign-in', 'permission', 'cluster', 'version'] as const
export type ConnectionStep = (typeof connectionSteps)[number]

export const severities = ['info', 'warning', 'critical'] as const
export const comparisons = ['>', '>=', '<', '<=', '==', '!='] as const

/** What changes can be counted by: one value for each. */
export const changeGroupNames = ['resource', 'namespace', 'name', 'manager', 'key'] as const

/** States that the record holds beside metrics. Each gives one value a subject, with the labels named here. */
export const alertStates = [
  'leader-changes', // changes of leader within the window; labels: none
  'unplanned-leader-changes', // of these the ones that nobody asked for and no member restart explains
  'recent-leader-changes', // the same over a fixed 15 minutes, with an equivalent in PromQL
  'application-leader-changes', // labels: application, root
  'unplanned-application-leader-changes', // labels: application, root
  'application-failovers', // labels: application, root
  'application-no-primary-seconds', // labels: application, root
  'application-unconverged-seconds', // labels: application, root
  'voting-members', // current voting members
  'members-down', // voting members that are down or have no leader
  'quorum-lost', // 1 while quorum is lost
  'cluster-id-mismatch', // 1 for each endpoint that belongs to another cluster; labels: endpoint
  'backup-age-hours', // hours since etcd last served a snapshot
  'failures-tolerated', // further member failures until quorum is lost
  'applied-lag', // entries behind the furthest member; labels: member
  'alarm', // 1 for each raised alarm; labels: type, and member unless it is the cluster's
  'hash-divergence', // 1 for a member that differs from the majority, by revision or hash; labels: member
  'quota-hours-left', // hours until the database reaches its quota; labels: prefix
  'certificate-days-left', // labels: endpoint
  'writer-share', // 0 to 1, of all bytes written within the window; labels: manager
  'recording-lag-seconds', // age of the oldest revision that is not yet stored
  'gap-revisions', // revisions that gaps found within the window have lost
  'source-reachable', // 1 while the cluster is recorded, 0 while it does not answer or refuses to be read
  'workload-unconverged-seconds', // labels: kind, namespace, name
  'rollout-failed', // 1 while a rollout has failed; labels: kind, namespace, name
  'deletion-hangs-seconds', // since the deletion of an object was asked for that is still there; labels: resource, namespace, name
  'writers-fight', // times that one manager took a field back from another within the window; labels: resource, namespace, name
  'node-not-ready', // 1 while a Node is not ready; labels: name
  'secret-age-days', // since a Secret's content changed; labels: namespace, name
  'outside-writes', // writes to Kubernetes objects that did not come from the apiserver, within the window
  'rbac-widened', // changes within the window after which a subject may do more; labels: kind, namespace, name
  'requests-refused', // requests of one user that the apiserver refused, within the window; from the audit log; labels: user
  'sessions-opened', // shells and tunnels that one user opened into containers, within the window; from the audit log; labels: user
  'secrets-read', // reads of Secrets by one user, but by Kubernetes itself, within the window; from the audit log; labels: user
] as const

/** The member of an alarm that etcd raised for the whole cluster: it found a difference and cannot tell whose fault it is. */
export const wholeCluster = '0'

/** For how long etcdscope itself stood still: the members were not observed meanwhile. */
export const standstillMetric = 'etcdscope_standstill_seconds'

/** Derived from each scrape: the revision as a counter, and gRPC streams that have started and not ended. */
export const revisionsMetric = 'etcdscope_revisions_total'
export const activeStreamsMetric = 'etcdscope_grpc_active_streams'

/** The functions that each kind of metric supports. The first is the default. */
export const aggregationsOf: Readonly<Record<'gauge' | 'counter' | 'histogram', readonly Aggregation[]>> = {
  gauge: ['max', 'avg', 'min', 'last', 'sum'],
  counter: ['rate', 'sum'],
  histogram: ['p99', 'p50', 'p90', 'rate', 'avg'],
}
type Aggregation = 'avg' | 'min' | 'max' | 'last' | 'sum' | 'rate' | 'p50' | 'p90' | 'p99'

const dayMs = 86_400_000
/** The policy of a new database. */
export const recommendedRetention = {
  heartbeatsMs: 7 * dayMs,
  eventsMs: 30 * dayMs,
  statusMs: 90 * dayMs,
  configurationMs: null,
  maxDatabaseBytes: null,
}

/** A restriction that the overview also shows, because it limits what the history contains. */
export const v2InUse =
  'Clients write through the v2 API, whose keys are not recorded. For Patroni, use etcd3 instead of etcd'
