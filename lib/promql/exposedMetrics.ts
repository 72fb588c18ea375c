import { type Metric, metricCatalogue } from '../contract'

/** Metrics of etcd 3.4 to 3.7 that are not in `metricCatalogue`. They are collected only if an alert rule uses them. */
const namesByKind: Readonly<Record<Metric['kind'], string>> = {
  gauge: `
    etcd_cluster_version etcd_server_go_version etcd_server_id etcd_server_healthcheck
    etcd_debugging_mvcc_db_compaction_last etcd_debugging_mvcc_db_total_size_in_bytes etcd_debugging_store_watchers
    os_fd_limit os_fd_used process_virtual_memory_max_bytes promhttp_metric_handler_requests_in_flight
    go_gc_gogc_percent go_gc_gomemlimit_bytes go_sched_gomaxprocs_threads
    go_memstats_buck_hash_sys_bytes go_memstats_gc_sys_bytes go_memstats_heap_alloc_bytes go_memstats_heap_idle_bytes
    go_memstats_heap_objects go_memstats_heap_released_bytes go_memstats_last_gc_time_seconds
    go_memstats_mcache_inuse_bytes go_memstats_mcache_sys_bytes go_memstats_mspan_inuse_bytes
    go_memstats_mspan_sys_bytes go_memstats_next_gc_bytes go_memstats_other_sys_bytes go_memstats_stack_inuse_bytes
    go_memstats_stack_sys_bytes go_memstats_sys_bytes`,
  counter: `
    etcd_server_healthchecks_total go_gc_duration_seconds_sum go_gc_duration_seconds_count
    etcd_debugging_store_reads_failed_total etcd_debugging_store_writes_failed_total
    etcd_server_learner_promote_successes etcd_server_learner_promote_failures
    etcd_network_server_stream_failures_total etcd_http_received_total etcd_http_failed_total
    etcd_debugging_mvcc_delete_total etcd_debugging_mvcc_put_total etcd_debugging_mvcc_range_total
    etcd_debugging_mvcc_txn_total etcd_debugging_store_expires_total etcd_debugging_store_reads_total
    etcd_debugging_store_watch_requests_total etcd_debugging_store_writes_total promhttp_metric_handler_requests_total
    go_memstats_alloc_bytes_total go_memstats_frees_total go_memstats_lookups_total go_memstats_mallocs_total`,
  histogram: `
    etcd_server_request_duration_seconds etcd_debugging_server_watch_send_loop_progress_duration_seconds
    etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds
    etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds
    etcd_debugging_server_watch_send_loop_control_stream_duration_seconds
    etcd_disk_wal_write_duration_seconds etcd_server_range_duration_seconds etcd_http_successful_duration_seconds
    etcd_mvcc_hash_duration_seconds etcd_mvcc_hash_rev_duration_seconds
    etcd_network_snapshot_send_total_duration_seconds etcd_network_snapshot_receive_total_duration_seconds
    etcd_snap_db_fsync_duration_seconds etcd_snap_db_save_total_duration_seconds etcd_snap_fsync_duration_seconds
    etcd_debugging_disk_backend_commit_rebalance_duration_seconds
    etcd_debugging_disk_backend_commit_spill_duration_seconds etcd_debugging_disk_backend_commit_write_duration_seconds
    etcd_debugging_lease_ttl_total etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds
    etcd_debugging_snap_save_marshalling_duration_seconds etcd_debugging_snap_save_total_duration_seconds`,
}

const kinds = new Map(
  (['gauge', 'counter', 'histogram'] as const).flatMap((kind) =>
    (namesByKind[kind].match(/\S+/g) ?? []).map((name) => [name, kind] as const),
  ),
)

/** Returns the kind of a metric that etcdscope collects or can collect. */
export function metricKind(name: string): Metric['kind'] | undefined {
  return metricCatalogue.get(name)?.kind ?? kinds.get(name)
}

/**
 * A counter is stored as increases. If a rule reads the counter's own value, that value is also stored, as a gauge
 * whose name has this suffix.
 */
export const totalSuffix = ':total'

/** Matches the metrics that come from a member's `/metrics`. */
export const scrapedMetrics = /^(etcd_(?!request)|grpc_|go_|os_|process_|promhttp_)/

/** These measure only the v2 API. A rule may read them, because etcd 3.4 and 3.5 can still serve that API. */
export const v2ApiMetrics = /^etcd_http_/

/** The labels that etcd puts on its own metrics. */
export const etcdLabels: ReadonlySet<string> = new Set([
  ...[
    'To',
    'From',
    'Local',
    'Remote',
    'Type',
    'API',
    'Reason',
    'le',
    'quantile',
    'type',
    'action',
    'op',
    'success',
    'status',
  ],
  ...['grpc_code', 'grpc_method', 'grpc_service', 'grpc_type', 'code', 'method', 'name', 'stage', 'alarm_type'],
  ...['version', 'client_api_version', 'cluster_version', 'server_version', 'server_go_version', 'server_id'],
])

/** Some Prometheus setups identify members by these labels. They stand for the member in groupings and templates. */
export const otherMemberLabels = /^((kubernetes_)?(pod|node)(_?name)?|host|hostname|member|member_id)$/
