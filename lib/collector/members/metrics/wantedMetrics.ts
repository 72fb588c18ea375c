import { clockOffsetMetric } from '../../../contract'

/**
 * The metric families that are stored, by their etcd names. The kind is defined here, because etcd declares several
 * counters as gauges, such as `etcd_disk_wal_write_bytes_total` and `etcd_server_proposals_committed_total`.
 */
export interface WantedMetric {
  readonly kind: 'gauge' | 'counter' | 'histogram'
  /** The metric is a Raft index, which is 0 until a restarted member has caught up. */
  readonly zeroIsUnset?: true
  /** The family has hundreds of mostly unused label sets. Series that are still 0 are omitted. */
  readonly sparse?: true
  /** The series of unary calls are omitted. Each such call has one message, so they would repeat the call count. */
  readonly streamsOnly?: true
}

const gauge: WantedMetric = { kind: 'gauge' }
const counter: WantedMetric = { kind: 'counter' }
const index: WantedMetric = { kind: 'counter', zeroIsUnset: true }
const histogram: WantedMetric = { kind: 'histogram' }
const sparseCounter: WantedMetric = { kind: 'counter', sparse: true }
const streamCounter: WantedMetric = { ...sparseCounter, streamsOnly: true }
const sparseHistogram: WantedMetric = { kind: 'histogram', sparse: true }

const table: Readonly<Record<string, WantedMetric>> = {
  etcd_server_version: gauge,
  etcd_server_has_leader: gauge,
  etcd_server_is_leader: gauge,
  etcd_server_is_learner: gauge,
  etcd_server_leader_changes_seen_total: counter,
  etcd_server_proposals_committed_total: index,
  etcd_server_proposals_applied_total: index,
  etcd_server_proposals_pending: gauge,
  etcd_server_proposals_failed_total: counter,
  etcd_server_heartbeat_send_failures_total: counter,
  etcd_server_slow_apply_total: counter,
  etcd_server_slow_read_indexes_total: counter,
  etcd_server_read_indexes_failed_total: counter,
  etcd_server_quota_backend_bytes: gauge,
  etcd_server_client_requests_total: counter,
  etcd_server_apply_duration_seconds: sparseHistogram,
  etcd_debugging_auth_revision: gauge,
  etcd_server_health_success: counter,
  etcd_server_health_failures: counter,
  etcd_server_healthchecks_total: sparseCounter,
  etcd_server_snapshot_apply_in_progress_total: gauge,
  etcd_disk_wal_fsync_duration_seconds: histogram,
  etcd_disk_backend_commit_duration_seconds: histogram,
  etcd_disk_backend_snapshot_duration_seconds: histogram,
  etcd_disk_backend_defrag_duration_seconds: histogram,
  etcd_disk_defrag_inflight: gauge,
  etcd_disk_wal_write_bytes_total: counter,
  etcd_network_peer_round_trip_time_seconds: histogram,
  etcd_network_peer_sent_failures_total: counter,
  etcd_network_peer_received_failures_total: counter,
  etcd_network_peer_sent_bytes_total: counter,
  etcd_network_peer_received_bytes_total: counter,
  etcd_network_active_peers: gauge,
  etcd_network_disconnected_peers_total: counter,
  etcd_network_known_peers: gauge,
  etcd_network_snapshot_send_inflights_total: gauge,
  etcd_network_snapshot_receive_inflights_total: gauge,
  etcd_network_snapshot_send_success: counter,
  etcd_network_snapshot_send_failures: counter,
  etcd_network_snapshot_receive_success: counter,
  etcd_network_snapshot_receive_failures: counter,
  etcd_network_client_grpc_sent_bytes_total: counter,
  etcd_network_client_grpc_received_bytes_total: counter,
  etcd_mvcc_db_total_size_in_bytes: gauge,
  etcd_mvcc_db_total_size_in_use_in_bytes: gauge,
  etcd_mvcc_db_open_read_transactions: gauge,
  etcd_mvcc_put_total: counter,
  etcd_debugging_mvcc_total_put_size_in_bytes: counter,
  etcd_mvcc_delete_total: counter,
  etcd_mvcc_range_total: counter,
  etcd_mvcc_txn_total: counter,
  etcd_debugging_mvcc_keys_total: gauge,
  etcd_debugging_mvcc_watcher_total: gauge,
  etcd_debugging_mvcc_watch_stream_total: gauge,
  etcd_debugging_mvcc_slow_watcher_total: gauge,
  etcd_debugging_mvcc_pending_events_total: gauge,
  etcd_debugging_mvcc_events_total: counter,
  etcd_debugging_mvcc_current_revision: gauge,
  etcd_debugging_mvcc_compact_revision: gauge,
  etcd_debugging_mvcc_db_compaction_keys_total: counter,
  etcd_debugging_mvcc_db_compaction_total_duration_milliseconds: histogram,
  etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds: histogram,
  etcd_debugging_lease_granted_total: counter,
  etcd_debugging_lease_renewed_total: counter,
  etcd_debugging_server_lease_expired_total: counter,
  etcd_debugging_lease_revoked_total: counter,
  etcd_debugging_server_alarms: gauge,
  etcd_server_feature_enabled: gauge,
  grpc_server_started_total: sparseCounter,
  grpc_server_handled_total: sparseCounter,
  grpc_server_msg_received_total: streamCounter,
  grpc_server_msg_sent_total: streamCounter,
  grpc_server_handling_seconds: sparseHistogram,
  [clockOffsetMetric]: gauge,
  process_cpu_seconds_total: counter,
  process_start_time_seconds: gauge,
  process_resident_memory_bytes: gauge,
  process_open_fds: gauge,
  process_max_fds: gauge,
  process_network_receive_bytes_total: counter,
  process_network_transmit_bytes_total: counter,
  go_goroutines: gauge,
  go_threads: gauge,
  go_memstats_alloc_bytes: gauge,
  go_memstats_heap_inuse_bytes: gauge,
}

/** Identifies the process, to detect restarts. It is also stored as a series. */
export const processStartMetric = 'process_start_time_seconds'
/** Identifies the member. It is not stored. */
export const serverIdMetric = 'etcd_server_id'
export const alarmsMetric = 'etcd_debugging_server_alarms'

export function wantedMetric(name: string): WantedMetric | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** All families that the parser must keep. */
export const wantedFamilies: ReadonlySet<string> = new Set([...Object.keys(table), serverIdMetric])

/** The families whose series the parser can skip while they are 0. */
export const sparseFamilies: ReadonlySet<string> = new Set(
  Object.keys(table).filter((name) => table[name]?.kind === 'counter' && table[name].sparse === true),
)
