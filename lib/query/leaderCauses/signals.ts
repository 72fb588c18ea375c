import type { LeaderChangeInput, StoreReader } from '../../store/store'

/** The inputs for ranking a leader change's causes. Values are in etcd's units and times in epoch ms. */

type Agg = Parameters<StoreReader['series']>[1]['agg']

export interface SignalSource {
  readonly metric: string
  readonly agg: Agg
  /** True if the metric counts events, so that its samples are summed. Otherwise, the highest sample is used. */
  readonly counted?: true
}

/** Signals are the etcd metrics that the rules for ranking causes can read. */
export const signalNames = [
  'walFsync',
  'backendCommit',
  'peerRoundTrip',
  'heartbeatFailures',
  'sendFailures',
  'disconnects',
  'cpu',
  'slowApply',
  'defragmentation',
  'snapshot',
  'compactedKeys',
] as const
export type SignalName = (typeof signalNames)[number]

export const signalSources: Readonly<Record<SignalName, SignalSource>> = {
  walFsync: { metric: 'etcd_disk_wal_fsync_duration_seconds', agg: 'p99' },
  backendCommit: { metric: 'etcd_disk_backend_commit_duration_seconds', agg: 'p99' },
  peerRoundTrip: { metric: 'etcd_network_peer_round_trip_time_seconds', agg: 'p99' },
  heartbeatFailures: { metric: 'etcd_server_heartbeat_send_failures_total', agg: 'sum', counted: true },
  sendFailures: { metric: 'etcd_network_peer_sent_failures_total', agg: 'sum', counted: true },
  disconnects: { metric: 'etcd_network_disconnected_peers_total', agg: 'sum', counted: true },
  cpu: { metric: 'process_cpu_seconds_total', agg: 'rate' },
  slowApply: { metric: 'etcd_server_slow_apply_total', agg: 'sum', counted: true },
  defragmentation: { metric: 'etcd_disk_backend_defrag_duration_seconds', agg: 'avg' },
  snapshot: { metric: 'etcd_disk_backend_snapshot_duration_seconds', agg: 'avg' },
  compactedKeys: { metric: 'etcd_debugging_mvcc_db_compaction_keys_total', agg: 'sum', counted: true },
}

export interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** One series of one member. `to` is the peer, for metrics that are reported per peer. */
export interface Reading {
  readonly memberId: string
  readonly member: string
  readonly to: string | null
  /** The maximum over the preceding minute and the leaderless period. For counts, it is the total. */
  readonly before: number
  /** The median per minute over the preceding hour. Null if there are no samples. */
  readonly usual: number | null
}

export interface MemberSignals {
  readonly memberId: string
  readonly name: string
  /** The intervals in which the member did not respond. */
  readonly down: readonly Span[]
  /** The intervals in which the member responded but followed no leader, or wrongly believed that it still led. */
  readonly leaderless: readonly Span[]
  /** When the member was first seen responding at or after the change. Null if it was not. */
  readonly respondedMs: number | null
  /** True if the member was no longer in the member list at the time of the change. */
  readonly wasRemoved: boolean
  /** The member's processes around the change, oldest first. */
  readonly lifetimes: readonly ProcessLifetime[]
}

export interface ProcessLifetime {
  readonly startMs: number
  /** The times of the first and last scrape of this process. */
  readonly firstSeenMs: number
  readonly lastSeenMs: number
}

/** Write activity according to the recorded history. */
export interface WriteSignals {
  /** Changes per second in the busiest ten seconds. */
  readonly before: number
  readonly usual: number | null
  /** The busiest prefixes or resources, with their share of the changes. Empty unless there was a burst. */
  readonly busiest: readonly { readonly label: string; readonly share: number }[]
}

export interface Signals {
  readonly change: LeaderChangeInput
  /** The last time at which the old leader is known to have been the leader. */
  readonly lastLedMs: number
  readonly members: readonly MemberSignals[]
  readonly readings: ReadonlyMap<SignalName, readonly Reading[]>
  readonly writes: WriteSignals | null
}

export function leaderOf({ members, change }: Signals): MemberSignals | null {
  return members.find((one) => one.memberId === change.fromMemberId) ?? null
}
