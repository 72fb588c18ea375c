import {
  clockOffsetMetric,
  hostMetrics,
  memberExitsMetric,
  readFailuresMetric,
  readLatencyMetric,
  readProbesMetric,
  scrapeDurationMetric,
  stallMetric,
  storageFailureMetric,
} from '../../contract'
import { groupBy } from '../../core/groupBy'

/** Signals are the metrics that detectors read. A gauge gives its level, a counter its rate and a histogram its mean. */

type Labels = Readonly<Record<string, string>>

export interface SignalSource {
  readonly metric: string
  readonly label: string
  /** A unit of `formatMetric`. */
  readonly unit: string
  /** Selects series. The selected series of a member are added up. */
  readonly where?: (labels: Labels) => boolean
  /** The label that names the other end of a link. */
  readonly peer?: 'to' | 'from'
  /** Splits the signal into named parts. Detectors read a part as they read a peer. */
  readonly partOf?: (labels: Labels) => string | undefined
  /**
   * How to read a histogram: `count` is observations per second, `sum` is their sum per second, and `slowShare` is the
   * share above 16 ms. `last` takes a gauge's last value instead of its mean, as for a process start time.
   */
  readonly as?: 'count' | 'sum' | 'slowShare' | 'last'
}

const signal = (metric: string, label: string, unit: string, options: Partial<SignalSource> = {}): SignalSource => ({
  metric,
  label,
  unit,
  ...options,
})

const fsync = 'etcd_disk_wal_fsync_duration_seconds'
const calls = 'grpc_server_handled_total'
const method = (name: string) => ({ where: (labels: Labels) => labels.grpc_method === name })
/** Other codes, such as NotFound and Canceled, are normal results. */
const serverErrors = new Set(['Unavailable', 'DeadlineExceeded', 'ResourceExhausted', 'Internal', 'DataLoss'])

/** Every stream ends with one of these codes when its client disconnects. */
const streamEnds = new Set(['Canceled', 'Unavailable', 'Unknown'])
/** etcd 3.7 can send a list as a stream. It is still one request, which ends by itself. */
const isRequest = (labels: Labels) => labels.grpc_type === 'unary' || labels.grpc_method === 'RangeStream'
/** Most of these calls come from etcdscope. */
const isOwnCall = (labels: Labels) =>
  labels.grpc_service === 'etcdserverpb.Maintenance' || labels.grpc_method === 'MemberList'
function isClientError(labels: Labels): boolean {
  const { grpc_code: code = 'OK' } = labels
  return code !== 'OK' && !isOwnCall(labels) && (isRequest(labels) || !streamEnds.has(code))
}

export const signals = {
  readLatency: signal(readLatencyMetric, 'Read latency', 'seconds'),
  readProbes: signal(readProbesMetric, 'Read probes', '1/s'),
  readFailures: signal(readFailuresMetric, 'Failed read probes', '1/s'),
  statusLatency: signal('etcdscope_status_latency_seconds', 'Status call latency', 'seconds'),
  scrapeDuration: signal(scrapeDurationMetric, 'Scrape duration', 'seconds'),
  ownStall: signal(stallMetric, 'Stall of etcdscope', 'seconds'),
  ownOverload: signal('etcdscope_collector_overloaded', 'Overload of etcdscope', 'ratio'),
  ownLag: signal('etcdscope_recording_lag_seconds', 'Recording lag of etcdscope', 'seconds'),
  ownReads: signal('etcdscope_source_reachable', 'Recording of etcdscope can read', 'ratio'),
  storageFailure: signal(storageFailureMetric, "Failure of the API server's storage", 'seconds', { as: 'last' }),
  failedCalls: signal(calls, 'Failed client requests', '1/s', {
    where: (labels) =>
      isRequest(labels) && labels.grpc_method !== 'MemberList' && serverErrors.has(labels.grpc_code ?? ''),
  }),
  errors: signal(calls, 'Client errors', '1/s', {
    where: isClientError,
    partOf: (labels) => `${labels.grpc_method} ${labels.grpc_code}`,
  }),
  connectError: signal('etcdscope_member_connect_error', 'Connection error', 'count', {
    partOf: ({ reason }) => reason,
  }),
  ownAddressError: signal('etcdscope_member_connect_error', 'Connection error at the advertised address', 'count', {
    where: ({ address }) => address === 'advertised',
    partOf: ({ reason }) => reason,
  }),
  exits: signal(memberExitsMetric, 'Exits', '1/s', { partOf: ({ exit }) => exit }),
  foreignEndpoint: signal('etcdscope_foreign_endpoint', 'Endpoint of another cluster', 'count', {
    partOf: ({ endpoint }) => endpoint,
  }),
  foreignOwner: signal('etcdscope_foreign_endpoint', 'Member at whose address another cluster responds', 'count', {
    where: ({ owner }) => owner !== undefined,
    partOf: ({ endpoint, owner }) => `${endpoint} ${owner}`,
  }),
  slowReadIndexes: signal('etcd_server_slow_read_indexes_total', 'Slow read index requests', '1/s'),
  failedProposals: signal('etcd_server_proposals_failed_total', 'Failed proposals', '1/s'),
  pendingProposals: signal('etcd_server_proposals_pending', 'Pending proposals', 'count'),
  healthFailures: signal('etcd_server_health_failures', 'Failed health checks', '1/s'),
  /** A readiness check restarts nothing, and also fails during an election. */
  livenessFailures: signal('etcd_server_healthchecks_total', 'Failed liveness checks', '1/s', {
    where: ({ type, status }) => type === 'livez' && status === 'error',
  }),
  slowApplies: signal('etcd_server_slow_apply_total', 'Slow applies', '1/s'),
  lateHeartbeats: signal('etcd_server_heartbeat_send_failures_total', 'Late heartbeats', '1/s'),

  fsync: signal(fsync, 'WAL fsync', 'seconds'),
  fsyncRate: signal(fsync, 'Completed WAL fsyncs', '1/s', { as: 'count' }),
  fsyncTime: signal(fsync, 'Share of the time in WAL fsyncs', 'ratio', { as: 'sum' }),
  slowFsyncShare: signal(fsync, 'Share of WAL fsyncs above 16 ms', 'ratio', { as: 'slowShare' }),
  commit: signal('etcd_disk_backend_commit_duration_seconds', 'Backend commit', 'seconds'),

  cpu: signal('process_cpu_seconds_total', 'CPU use', 'ratio'),
  memory: signal('process_resident_memory_bytes', 'Resident memory', 'bytes'),
  openFiles: signal('process_open_fds', 'Open file descriptors', 'count'),
  maxFiles: signal('process_max_fds', 'File descriptor limit', 'count', { as: 'last' }),
  clockOffset: signal(clockOffsetMetric, 'Clock offset', 'seconds'),

  hostDiskBusy: signal(hostMetrics.diskBusy, "Utilization of the host's busiest disk", 'ratio'),
  hostCpuPressure: signal(hostMetrics.cpuPressure, 'Host CPU pressure', 'ratio'),
  hostCpuSteal: signal(hostMetrics.cpuSteal, 'Host CPU steal', 'ratio'),
  hostClockOffset: signal(hostMetrics.clockOffset, "Offset of the host's clock from its time source", 'seconds'),

  roundTrip: signal('etcd_network_peer_round_trip_time_seconds', 'Peer round trip', 'seconds', { peer: 'to' }),
  peerBytes: signal('etcd_network_peer_received_bytes_total', 'Peer traffic in', 'bytes/s', { peer: 'from' }),
  peerBytesOut: signal('etcd_network_peer_sent_bytes_total', 'Peer traffic out', 'bytes/s', { peer: 'to' }),
  disconnects: signal('etcd_network_disconnected_peers_total', 'Lost peer connections', '1/s', { peer: 'to' }),
  sendFailures: signal('etcd_network_peer_sent_failures_total', 'Failed peer messages', '1/s', { peer: 'to' }),
  activePeers: signal('etcd_network_active_peers', 'Peer connections', 'count', { peer: 'to' }),
  sendingSnapshot: signal('etcd_network_snapshot_send_inflights_total', 'Snapshots in flight', 'count', { peer: 'to' }),
  sentSnapshots: signal('etcd_network_snapshot_send_success', 'Sent snapshots', '1/s', { peer: 'to' }),
  failedSnapshots: signal('etcd_network_snapshot_send_failures', 'Failed snapshots', '1/s', { peer: 'to' }),
  backupMessages: signal('grpc_server_msg_sent_total', 'Backup messages', '1/s', method('Snapshot')),
  backupTime: signal('etcd_disk_backend_snapshot_duration_seconds', 'Snapshot duration', 'seconds'),

  bytesOut: signal('etcd_network_client_grpc_sent_bytes_total', 'Client traffic out', 'bytes/s'),
  bytesIn: signal('etcd_network_client_grpc_received_bytes_total', 'Client traffic in', 'bytes/s'),
  ranges: signal('etcd_mvcc_range_total', 'Range reads', '1/s'),
  streamedRanges: signal(calls, 'Streamed range reads', '1/s', method('RangeStream')),
  puts: signal('etcd_mvcc_put_total', 'Puts', '1/s'),
  deletes: signal('etcd_mvcc_delete_total', 'Deleted keys', '1/s'),
  proposals: signal('etcd_server_proposals_committed_total', 'Committed proposals', '1/s'),
  applied: signal('etcd_server_proposals_applied_total', 'Applied proposals', '1/s'),
  authEnabled: signal(calls, 'AuthEnable calls', '1/s', {
    where: (labels) => labels.grpc_method === 'AuthEnable' && labels.grpc_code === 'OK',
  }),
  endedWatches: signal(calls, 'Ended watch streams', '1/s', method('Watch')),
  logins: signal(calls, 'Logins', '1/s', method('Authenticate')),

  watchers: signal('etcd_debugging_mvcc_watcher_total', 'Watchers', 'count'),
  watchStreams: signal('etcd_debugging_mvcc_watch_stream_total', 'Watch streams', 'count'),
  slowWatchers: signal('etcd_debugging_mvcc_slow_watcher_total', 'Slow watchers', 'count'),
  watchEvents: signal('etcd_debugging_mvcc_events_total', 'Watch events', '1/s'),

  expiredLeases: signal('etcd_debugging_server_lease_expired_total', 'Expired leases', '1/s'),
  endedLeases: signal('etcd_debugging_lease_revoked_total', 'Ended leases', '1/s'),
  revokeCalls: signal(calls, 'LeaseRevoke calls', '1/s', method('LeaseRevoke')),

  dbSize: signal('etcd_mvcc_db_total_size_in_bytes', 'Database size', 'bytes'),
  dbInUse: signal('etcd_mvcc_db_total_size_in_use_in_bytes', 'Database size in use', 'bytes'),
  quota: signal('etcd_server_quota_backend_bytes', 'Quota', 'bytes', { as: 'last' }),
  noSpaceAlarm: signal('etcdscope_alarm', 'NOSPACE alarm', 'count', { where: ({ type }) => type === 'NOSPACE' }),
  corruptAlarm: signal('etcdscope_alarm', 'CORRUPT alarm', 'count', { where: ({ type }) => type === 'CORRUPT' }),
  hashAgrees: signal('etcdscope_hash_agrees', 'Data agrees with the majority', 'count'),
  onlyRevisionDiffers: signal('etcdscope_only_revision_differs', 'Only the revision differs', 'count'),
  compactedRevision: signal('etcd_debugging_mvcc_compact_revision', 'Compacted revision', 'count', { as: 'last' }),
  compactedKeys: signal('etcd_debugging_mvcc_db_compaction_keys_total', 'Compacted revisions', '1/s'),
  /** Milliseconds per second for which compaction blocked writes. */
  compactionPause: signal('etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds', 'Compaction pause', '', {
    as: 'sum',
  }),
  defragmenting: signal('etcd_disk_defrag_inflight', 'Defragmentation in progress', 'count'),
  defragmentationTime: signal('etcd_disk_backend_defrag_duration_seconds', 'Defragmentation duration', 'seconds'),

  processStart: signal('process_start_time_seconds', 'Process start time', 'seconds', { as: 'last' }),
  /** A leader whose Raft loop is blocked keeps reporting 1 after it was replaced. */
  claimsLeadership: signal('etcd_server_is_leader', 'Reports itself as the leader', 'count'),
  certificateExpiry: signal('etcdscope_certificate_expiry_time_seconds', 'Certificate expiry', 'seconds', {
    partOf: ({ endpoint }) => endpoint,
    as: 'last',
  }),
  voting: signal('etcdscope_member_voting', 'Voting member', 'count'),
  /** A member has no name until it has started for the first time. */
  unstarted: signal('etcdscope_member_voting', 'Unstarted member', 'count', {
    where: (labels) => labels.member === labels.member_id,
  }),
  version: signal('etcd_server_version', 'Version', 'count', { partOf: (labels) => labels.server_version }),
  authRevision: signal('etcd_debugging_auth_revision', 'Revision of users and roles', 'count', { as: 'last' }),
} as const

export type Signal = keyof typeof signals

const byMetric = groupBy(Object.keys(signals) as Signal[], (name) => signals[name].metric)

export function signalsOf({ metric, labels }: { readonly metric: string; readonly labels: Labels }): Signal[] {
  return byMetric.get(metric)?.filter((name) => signals[name].where?.(labels) !== false) ?? []
}
