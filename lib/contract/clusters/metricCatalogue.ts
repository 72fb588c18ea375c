import {
  activeStreamsMetric,
  clockOffsetMetric,
  hostMetrics,
  loadMetrics,
  memberExitsMetric,
  quotaGuessedMetric,
  readFailuresMetric,
  readLatencyMetric,
  readProbesMetric,
  revisionsMetric,
  scrapeDurationMetric,
  stallMetric,
  storageErrorsMetric,
  storageLatencyMetric,
  storageObjectsMetric,
} from '../api/constants'
import type { Metric } from './series'

/**
 * The unit, kind and help text of the known metrics of etcd 3.4 to 3.7. The unit is that of the default aggregation,
 * which is the rate for counters and the quantile for histograms.
 */
type Row = readonly [name: string, unit: Metric['unit'], kind: Metric['kind'], help: string]

const rows: readonly Row[] = [
  [
    'up',
    'ratio',
    'gauge',
    '1 if the member responds and 0 if it does not. If it cannot be polled, the connections of its peers decide. No value while that is unknown.',
  ],
  // measured by etcdscope itself
  [
    'etcdscope_status_latency_seconds',
    'seconds',
    'gauge',
    'Round trip of one Status call from etcdscope to the member.',
  ],
  [
    readLatencyMetric,
    'seconds',
    'gauge',
    'Mean latency of the linearizable reads that etcdscope sends through this member. A read that times out counts as 3 s.',
  ],
  [readProbesMetric, '1/s', 'counter', 'Linearizable reads that etcdscope sent through this member.'],
  [readFailuresMetric, '1/s', 'counter', 'Linearizable reads through this member that failed or timed out.'],
  [
    memberExitsMetric,
    '1/s',
    'counter',
    'Times that the member closed its connection or stopped responding. The label exit is "announced" for a clean shutdown, "unannounced" or "unknown".',
  ],
  [scrapeDurationMetric, 'seconds', 'gauge', 'Duration of a scrape of a member that is found through the API server.'],
  [
    clockOffsetMetric,
    'seconds',
    'gauge',
    "How far the member's clock is at least ahead of etcdscope's. Offsets below 1 s can appear as 0.",
  ],
  [
    stallMetric,
    'seconds',
    'gauge',
    'How long etcdscope was stalled before this sample. Members were not observed during that time.',
  ],
  [
    hostMetrics.diskBusy,
    'ratio',
    'gauge',
    "Share of the time in which the host's busiest disk had requests. From node_exporter.",
  ],
  [
    hostMetrics.cpuPressure,
    'ratio',
    'gauge',
    'Share of the time in which tasks on the host waited for a CPU. From node_exporter.',
  ],
  [
    hostMetrics.cpuSteal,
    'ratio',
    'gauge',
    "Share of the host's CPU time that the hypervisor withheld. From node_exporter.",
  ],
  [hostMetrics.clockOffset, 'seconds', 'gauge', "Offset of the host's clock from its time source. From node_exporter."],
  ['etcdscope_raft_term', 'count', 'gauge', 'Raft term of the member.'],
  [
    'etcdscope_raft_lag_entries',
    'count',
    'gauge',
    'Raft entries that the most advanced member has and this member has not applied yet.',
  ],
  [revisionsMetric, '1/s', 'counter', 'Revisions that the member has applied.'],
  [activeStreamsMetric, 'count', 'gauge', 'Open watch and lease keep-alive streams, by gRPC service.'],
  ['etcdscope_revision', 'count', 'gauge', 'Latest revision reported by the Status call.'],
  [
    'etcdscope_alarm',
    'count',
    'gauge',
    'Whether the alarm of this type is raised, by the member or for the whole cluster: 1 or 0.',
  ],
  [
    'etcdscope_hash_agrees',
    'ratio',
    'gauge',
    'Whether the member matches a majority of the voters by revision and hash: 1 or 0. It is 0 without a member if they differ and no majority decides.',
  ],
  [
    'etcdscope_only_revision_differs',
    'count',
    'gauge',
    '1 while the revision of the member differs from that of the majority, but no hash shows that its data does.',
  ],
  ['etcdscope_members', 'count', 'gauge', 'Current voting members.'],
  ['etcdscope_members_unhealthy', 'count', 'gauge', 'Voting members that are down or have no leader.'],
  ['etcdscope_member_voting', 'ratio', 'gauge', '1 for each current voting member, 0 for each learner.'],
  ['etcdscope_has_quorum', 'ratio', 'gauge', '1 if the cluster has quorum, 0 if it is lost. Absent while unknown.'],
  [
    'etcdscope_member_connect_error',
    'count',
    'gauge',
    '1 while etcdscope cannot use a member for a known reason: refused, dns, tls or auth. The label address is "advertised" if the member advertises the failing endpoint.',
  ],
  ['etcdscope_foreign_endpoint', 'count', 'gauge', '1 for each endpoint that responds with a different cluster ID.'],
  ['etcdscope_failures_tolerated', 'count', 'gauge', 'Additional member failures that quorum can survive.'],
  ['etcdscope_recording_lag_seconds', 'seconds', 'gauge', 'Age of the oldest revision that is not yet recorded.'],
  [
    'etcdscope_kubernetes_silence_seconds',
    'seconds',
    'gauge',
    'How long Kubernetes has written nothing, although it used to renew Leases. Absent otherwise.',
  ],
  ['etcdscope_collector_overloaded', 'ratio', 'gauge', '1 while the collector is overloaded. Absent otherwise.'],
  ['etcdscope_members_unobserved', 'count', 'gauge', 'Members that were observed and no longer are. Absent otherwise.'],
  ['etcdscope_resource_unreadable', 'ratio', 'gauge', '1 for each resource that the API server fails to serve.'],
  [
    'etcdscope_source_reachable',
    'ratio',
    'gauge',
    'Whether the collector can connect to the cluster and read from it: 1 or 0.',
  ],
  [
    'etcdscope_storage_failure_seconds',
    'seconds',
    'gauge',
    'How long no read has succeeded, after the API server reported that etcd fails. Absent otherwise.',
  ],
  [
    'etcdscope_certificate_expiry_time_seconds',
    'seconds',
    'gauge',
    'Expiry time of the certificate at this endpoint, in Unix seconds.',
  ],
  // server
  ['etcd_server_has_leader', 'ratio', 'gauge', 'Whether the member sees a leader: 1 or 0.'],
  ['etcd_server_is_leader', 'ratio', 'gauge', 'Whether the member is the leader: 1 or 0.'],
  ['etcd_server_is_learner', 'ratio', 'gauge', 'Whether the member is a learner: 1 or 0.'],
  [
    'etcd_server_leader_changes_seen_total',
    '1/s',
    'counter',
    'Leader changes that this process has seen since it started.',
  ],
  ['etcd_server_proposals_committed_total', '1/s', 'counter', 'Raft proposals committed.'],
  ['etcd_server_proposals_applied_total', '1/s', 'counter', 'Raft proposals applied.'],
  ['etcd_server_proposals_pending', 'count', 'gauge', 'Proposals waiting to be committed.'],
  [
    'etcd_server_proposals_failed_total',
    '1/s',
    'counter',
    'Proposals that failed because of a missing leader or a timeout.',
  ],
  [
    'etcd_server_heartbeat_send_failures_total',
    '1/s',
    'counter',
    'Leader heartbeats sent late, mostly because of a slow disk.',
  ],
  ['etcd_server_slow_apply_total', '1/s', 'counter', 'Applies slower than 100 ms.'],
  ['etcd_server_slow_read_indexes_total', '1/s', 'counter', 'Linearizable reads whose read index came late.'],
  ['etcd_server_read_indexes_failed_total', '1/s', 'counter', 'Linearizable reads whose read index failed.'],
  [
    'etcd_server_quota_backend_bytes',
    'bytes',
    'gauge',
    'Backend quota: at this database size the member raises NOSPACE.',
  ],
  ['etcd_server_client_requests_total', '1/s', 'counter', 'Client requests by type and API version.'],
  ['etcd_server_apply_duration_seconds', 'seconds', 'histogram', 'Time to apply a request to the backend.'],
  ['etcd_debugging_auth_revision', 'count', 'gauge', 'Revision of the users and roles.'],
  ['etcd_server_health_success', '1/s', 'counter', 'Successful health checks.'],
  ['etcd_server_health_failures', '1/s', 'counter', 'Failed health checks.'],
  ['etcd_server_healthchecks_total', '1/s', 'counter', 'Checks of /livez and /readyz, by name and status.'],
  ['etcd_server_version', 'count', 'gauge', 'Server version, as a label.'],
  [
    'etcd_server_snapshot_apply_in_progress_total',
    'count',
    'gauge',
    '1 while the member applies a snapshot from the leader.',
  ],
  // disk
  [
    'etcd_disk_wal_fsync_duration_seconds',
    'seconds',
    'histogram',
    'Write-ahead log fsync latency. The p99 should stay below 10 ms.',
  ],
  [
    'etcd_disk_backend_commit_duration_seconds',
    'seconds',
    'histogram',
    'Backend commit latency. The p99 should stay below 25 ms.',
  ],
  ['etcd_disk_backend_snapshot_duration_seconds', 'seconds', 'histogram', 'Duration of backend snapshots.'],
  ['etcd_disk_backend_defrag_duration_seconds', 'seconds', 'histogram', 'Duration of defragmentation.'],
  ['etcd_disk_defrag_inflight', 'ratio', 'gauge', '1 while the member is being defragmented.'],
  ['etcd_disk_wal_write_bytes_total', 'bytes/s', 'counter', 'Bytes written to the write-ahead log.'],
  // network
  [
    'etcd_network_peer_round_trip_time_seconds',
    'seconds',
    'histogram',
    'Round-trip time between members, by destination.',
  ],
  ['etcd_network_peer_sent_failures_total', '1/s', 'counter', 'Messages to a peer that could not be sent.'],
  ['etcd_network_peer_received_failures_total', '1/s', 'counter', 'Failures while receiving from a peer.'],
  ['etcd_network_peer_sent_bytes_total', 'bytes/s', 'counter', 'Bytes sent to peers.'],
  ['etcd_network_peer_received_bytes_total', 'bytes/s', 'counter', 'Bytes received from peers.'],
  ['etcd_network_active_peers', 'count', 'gauge', 'Peers with a live connection.'],
  ['etcd_network_known_peers', 'count', 'gauge', 'Peers known.'],
  ['etcd_network_disconnected_peers_total', '1/s', 'counter', 'Peer connections lost.'],
  ['etcd_network_snapshot_send_inflights_total', 'count', 'gauge', 'Snapshots that are being sent, by destination.'],
  ['etcd_network_snapshot_receive_inflights_total', 'count', 'gauge', 'Snapshots that are being received, by sender.'],
  ['etcd_network_snapshot_send_success', '1/s', 'counter', 'Snapshots sent to a peer.'],
  ['etcd_network_snapshot_send_failures', '1/s', 'counter', 'Snapshots that could not be sent to a peer.'],
  ['etcd_network_snapshot_receive_success', '1/s', 'counter', 'Snapshots received from a peer.'],
  ['etcd_network_snapshot_receive_failures', '1/s', 'counter', 'Snapshots that could not be received from a peer.'],
  ['etcd_network_client_grpc_sent_bytes_total', 'bytes/s', 'counter', 'Bytes sent to clients.'],
  ['etcd_network_client_grpc_received_bytes_total', 'bytes/s', 'counter', 'Bytes received from clients.'],
  // mvcc
  ['etcd_mvcc_db_total_size_in_bytes', 'bytes', 'gauge', 'Size of the backend database file; the quota applies to it.'],
  [
    'etcd_mvcc_db_total_size_in_use_in_bytes',
    'bytes',
    'gauge',
    'Database size in use. Defragmentation reclaims the remainder.',
  ],
  ['etcd_mvcc_put_total', '1/s', 'counter', 'Puts.'],
  ['etcd_debugging_mvcc_total_put_size_in_bytes', 'bytes/s', 'counter', 'Bytes of keys and values that were put.'],
  ['etcd_mvcc_delete_total', '1/s', 'counter', 'Deletes.'],
  ['etcd_mvcc_range_total', '1/s', 'counter', 'Range reads.'],
  ['etcd_mvcc_txn_total', '1/s', 'counter', 'Transactions.'],
  ['etcd_mvcc_db_open_read_transactions', 'count', 'gauge', 'Open read transactions of the backend.'],
  ['etcd_debugging_mvcc_keys_total', 'count', 'gauge', 'Keys in the keyspace.'],
  ['etcd_debugging_mvcc_watcher_total', 'count', 'gauge', 'Watchers.'],
  ['etcd_debugging_mvcc_watch_stream_total', 'count', 'gauge', 'Watch streams.'],
  ['etcd_debugging_mvcc_slow_watcher_total', 'count', 'gauge', 'Watchers that cannot keep up.'],
  ['etcd_debugging_mvcc_pending_events_total', 'count', 'gauge', 'Events waiting to be sent to watchers.'],
  ['etcd_debugging_mvcc_events_total', '1/s', 'counter', 'Events sent to watchers.'],
  ['etcd_debugging_mvcc_current_revision', 'count', 'gauge', 'Newest revision of the member.'],
  ['etcd_debugging_mvcc_compact_revision', 'count', 'gauge', 'Revision up to which the member has compacted.'],
  ['etcd_debugging_mvcc_db_compaction_keys_total', '1/s', 'counter', 'Keys dropped by compaction.'],
  [
    'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
    'count',
    'histogram',
    'Duration of compactions, in milliseconds.',
  ],
  [
    'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
    'count',
    'histogram',
    'Time for which each batch of a compaction blocks writes, in milliseconds.',
  ],
  // leases
  ['etcd_debugging_lease_granted_total', '1/s', 'counter', 'Leases granted.'],
  ['etcd_debugging_server_lease_expired_total', '1/s', 'counter', 'Leases that expired. Only the leader counts them.'],
  ['etcd_debugging_lease_revoked_total', '1/s', 'counter', 'Leases revoked.'],
  ['etcd_debugging_lease_renewed_total', '1/s', 'counter', 'Lease renewals, as the leader sees them.'],
  // gRPC
  ['grpc_server_handled_total', '1/s', 'counter', 'gRPC calls completed, by service, method and code.'],
  ['grpc_server_started_total', '1/s', 'counter', 'gRPC calls started, by service and method.'],
  ['grpc_server_msg_received_total', '1/s', 'counter', 'Messages received on gRPC streams, by service and method.'],
  ['grpc_server_msg_sent_total', '1/s', 'counter', 'Messages sent on gRPC streams, by service and method.'],
  ['grpc_server_handling_seconds', 'seconds', 'histogram', 'Duration of gRPC calls. Requires --metrics=extensive.'],
  // process
  ['process_cpu_seconds_total', 'ratio', 'counter', 'CPU time. A rate of 1 is one fully used core.'],
  ['process_resident_memory_bytes', 'bytes', 'gauge', 'Resident memory.'],
  ['process_virtual_memory_bytes', 'bytes', 'gauge', 'Virtual memory.'],
  ['process_open_fds', 'count', 'gauge', 'Open file descriptors.'],
  ['process_max_fds', 'count', 'gauge', 'Limit of open file descriptors.'],
  ['process_start_time_seconds', 'seconds', 'gauge', 'Process start time, in Unix seconds.'],
  ['process_network_receive_bytes_total', 'bytes/s', 'counter', 'Bytes that the process received.'],
  ['process_network_transmit_bytes_total', 'bytes/s', 'counter', 'Bytes that the process sent.'],
  ['go_goroutines', 'count', 'gauge', 'Goroutines.'],
  ['go_threads', 'count', 'gauge', 'Threads.'],
  ['go_memstats_alloc_bytes', 'bytes', 'gauge', 'Heap in use by live objects.'],
  ['go_memstats_heap_inuse_bytes', 'bytes', 'gauge', 'Heap spans in use.'],
  ['go_memstats_heap_sys_bytes', 'bytes', 'gauge', 'Heap obtained from the system.'],
  ['go_gc_duration_seconds', 'seconds', 'gauge', 'Garbage collection pauses.'],
  ['go_info', 'count', 'gauge', 'Go version, as a label.'],
  // reported by the API server, if it is the source
  [storageLatencyMetric, 'seconds', 'histogram', "Latency of an API server's requests to etcd, by operation."],
  [storageErrorsMetric, '1/s', 'counter', "An API server's requests to etcd that failed, by operation."],
  [storageObjectsMetric, 'count', 'gauge', 'Stored objects of the 30 resources that have the most.'],
  [loadMetrics.time, 'ratio', 'counter', 'Time that an API server waited for etcd, for the top ten resources.'],
  [loadMetrics.listed, '1/s', 'counter', 'Objects that lists read from etcd, for the top ten resources.'],
  [loadMetrics.bytes, 'bytes', 'gauge', 'Estimated size of the stored objects, for the top ten resources.'],
  [loadMetrics.rejected, '1/s', 'counter', 'Requests that flow control rejected, for the top ten flow schemas.'],
  [quotaGuessedMetric, 'ratio', 'gauge', "1 while the quota is only a guess from etcd's defaults."],
  // added in etcd 3.6
  ['etcd_debugging_server_alarms', 'count', 'gauge', 'Alarms raised, by type.'],
  ['etcd_server_feature_enabled', 'ratio', 'gauge', 'Feature gates: 1 when enabled.'],
]

export const metricCatalogue: ReadonlyMap<string, Metric> = new Map(
  rows.map(([name, unit, kind, help]) => [name, { name, unit, kind, help }]),
)

/** Returns the catalogue entry for a metric. For an unknown metric, the unit is inferred from its name. */
export function describeMetric(name: string, kind: Metric['kind']): Metric {
  const known = metricCatalogue.get(name)
  if (known) return { ...known, kind }
  return { name, unit: unitOfName(name, kind), kind, help: '' }
}

function unitOfName(name: string, kind: Metric['kind']): Metric['unit'] {
  if (/_bytes(_total)?$/.test(name)) return kind === 'counter' ? 'bytes/s' : 'bytes'
  if (kind === 'counter') return /_seconds_total$/.test(name) ? 'ratio' : '1/s'
  return /_seconds$/.test(name) ? 'seconds' : 'count'
}
