import { dayMs } from '../../core/time/lengths'

/** Enum values and constants shared by the schemas and the UI. This file has no schemas, so the browser can load it. */

/** The web server adds this header to page requests. It holds the newest event ID of the live update stream. */
export const streamPositionHeader = 'etcdscope-stream-position'
/** A response header with the time at which the server received the request, in epoch milliseconds. */
export const serverTimeHeader = 'etcdscope-time'
/** A header that identifies the build of the web UI. The web server adds it to responses and to page requests. */
export const buildHeader = 'etcdscope-build'
/** The major version of the server. The full one would tell anyone which faults it has. */
export const majorVersionHeader = 'etcdscope-major-version'
/** A query parameter of every endpoint. With a cookie, it identifies a browser that has opened the owner's link. */
export const browserKeyParameter = 'browserKey'

/** The steps of a connection check. Each step depends on the previous one. */
export const connectionSteps = ['name', 'tcp', 'tls', 'sign-in', 'permission', 'cluster', 'version'] as const
export const apiServerSteps = ['credentials', 'tcp', 'tls', 'sign-in', 'permission', 'metrics', 'version'] as const
export const prometheusSteps = ['query', 'members', 'metrics', 'hosts'] as const
export type ConnectionStep = (typeof connectionSteps | typeof apiServerSteps | typeof prometheusSteps)[number]

export const severities = ['info', 'warning', 'critical'] as const
export const comparisons = ['>', '>=', '<', '<=', '==', '!='] as const

export const changeGroupNames = ['resource', 'namespace', 'name', 'manager', 'key', 'author', 'revision'] as const

/** The member ID of a cluster-wide alarm. etcd uses it if it cannot determine which member has diverged. */
export const clusterWideMemberId = '0'

/** How long etcdscope itself was stalled. Members were not observed during that time. */
export const stallMetric = 'etcdscope_standstill_seconds'
/** Counts how often a polled member went away. Its label `exit` is a `MemberExit`. */
export const memberExitsMetric = 'etcdscope_member_exits_total'
/** Whether a member announced a shutdown. It is `unknown` if etcdscope could not have seen an announcement. */
export type MemberExit = 'announced' | 'unannounced' | 'unknown'

/** The results of the linearizable reads that etcdscope sends through each member. */
export const readLatencyMetric = 'etcdscope_linearizable_read_seconds'
export const readProbesMetric = 'etcdscope_read_probes_total'
export const readFailuresMetric = 'etcdscope_read_probe_failures_total'

/** How far a member's clock is ahead of etcdscope's, according to the Date header of its metrics. */
export const clockOffsetMetric = 'etcdscope_member_clock_offset_seconds'

/** Recorded for members that are scraped without a connection to etcd. A healthy one needs far less than the limit. */
export const scrapeDurationMetric = 'etcdscope_scrape_duration_seconds'
export const slowScrapeSeconds = 2

/** Metrics that etcdscope derives from each scrape: the revision as a counter, and the number of open gRPC streams. */
export const revisionsMetric = 'etcdscope_revisions_total'
export const activeStreamsMetric = 'etcdscope_grpc_active_streams'

/** The API server's metrics about its storage. Latency and errors are added up over all resources. */
export const storageLatencyMetric = 'etcd_request_duration_seconds'
export const storageErrorsMetric = 'etcd_request_errors_total'
export const storageObjectsMetric = 'apiserver_storage_objects'
/** What loads etcd, by resource, and the requests that flow control rejects, by flow schema. */
export const loadMetrics = {
  time: 'etcdscope_storage_request_seconds_total',
  listed: 'etcdscope_storage_listed_objects_total',
  bytes: 'etcdscope_storage_estimated_bytes',
  rejected: 'etcdscope_flowcontrol_rejected_requests_total',
} as const
/** Each scrape stores only this many series of a load metric. */
export const maxLoadSeries = 10
/** 1 while the stored quota is only a guess from etcd's defaults. */
export const quotaGuessedMetric = 'etcdscope_quota_guessed'
/** An API server's metrics are megabytes of text, so they are read less often than those of etcd. */
export const apiServerScrapeMs = 30_000
/** The prefix of every message that explains why the API server's storage metrics are unavailable. */
export const storageMetricsMessage = 'Storage metrics are missing'
export const storageFailureTitle = 'The API server cannot read from etcd'
/** A cluster's `error` from when its API server reports that etcd fails until a read succeeds. */
export const storageFailureMessage = `${storageFailureTitle}: its health check of etcd failed, and no read has succeeded since.`
export const storageFailureMetric = 'etcdscope_storage_failure_seconds'

/** The functions that each kind of metric supports. The first is the default. */
export const aggregationsOf: Readonly<Record<'gauge' | 'counter' | 'histogram', readonly Aggregation[]>> = {
  gauge: ['max', 'avg', 'min', 'last', 'sum'],
  counter: ['rate', 'sum'],
  histogram: ['p99', 'p50', 'p90', 'rate', 'avg'],
}
type Aggregation = 'avg' | 'min' | 'max' | 'last' | 'sum' | 'rate' | 'p50' | 'p90' | 'p99'

/** The classes of changes that expire by default. */
export const routineClasses = ['heartbeats', 'events', 'status'] as const
export type RoutineClass = (typeof routineClasses)[number]

/** The retention policy that a new database starts with. */
export const recommendedRetention = {
  heartbeatsMs: 7 * dayMs,
  eventsMs: 30 * dayMs,
  statusMs: 90 * dayMs,
  configurationMs: null,
  maxDatabaseBytes: null,
}

/** The settings that name the default periods, such as `events: 30d, status: 90d`. */
export const defaultPeriodsText = (classes: readonly RoutineClass[]): string =>
  classes.map((name) => `${name}: ${recommendedRetention[`${name}Ms`] / dayMs}d`).join(', ')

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

/** With this Cache-Control header, a request accepts the answer that an equal request has just received. */
export const recentAnswer = 'max-age=1'

/** Every screen needs these, so a page lets the browser fetch them while its scripts are still loading. */
export const preloadedRoutes = ['clusters', 'session'] as const

/** A write that is repeated with the same value of this header has no second effect. */
export const idempotencyHeader = 'idempotency-key'
