import { limits } from '@/lib/core/cluster/limits'

export const memberMetrics = {
  fsync: 'etcd_disk_wal_fsync_duration_seconds',
  commit: 'etcd_disk_backend_commit_duration_seconds',
  roundTrip: 'etcd_network_peer_round_trip_time_seconds',
  pending: 'etcd_server_proposals_pending',
  cpu: 'process_cpu_seconds_total',
  dbSize: 'etcd_mvcc_db_total_size_in_bytes',
  dbInUse: 'etcd_mvcc_db_total_size_in_use_in_bytes',
  defrag: 'etcd_disk_backend_defrag_duration_seconds',
} as const

/** The window for "current" values in tables. It spans minutes, so that one missed scrape leaves no blank. */
export const recentRange = { from: '-5m', to: 'now' } as const

/** etcd's rafthttp prober measures peer round trips twice a minute, regardless of the scrape interval. */
export const ROUND_TRIP_EVERY_MS = 30_000
/** Round trip samples up to this far apart are joined by a line. */
export const ROUND_TRIP_MAX_GAP_MS = 2.5 * ROUND_TRIP_EVERY_MS

/** The p99 values at which etcd's own alerts warn. */
export const warnThresholdSeconds = {
  fsync: limits.fsyncSeconds.warning,
  commit: limits.commitSeconds.warning,
  roundTrip: limits.roundTripSeconds.warning,
} as const
