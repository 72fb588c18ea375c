import { type ClusterSnapshot, clusterSnapshot } from '../contract'
import { timeOf } from '../core/time/instant'
import type { ClusterRow } from '../store/store'

/** The latest status report that the collector stored for a cluster, after validation. It is not an etcd snapshot. */
export interface RecordedSnapshot {
  readonly document: ClusterSnapshot
  readonly atMs: number
  /** True if the snapshot was written within {@link staleAfterMs}, or the cluster is archived and cannot change. */
  readonly fresh: boolean
}

/** A snapshot older than this is stale. The collector writes every two seconds, so this allows for one slow write. */
export const staleAfterMs = 5_000
/** Replaces `staleAfterMs` if the collector has reported that it is overloaded. */
export const overloadedStaleAfterMs = 60_000

export function snapshotOf(row: ClusterRow, nowMs: number): RecordedSnapshot | null {
  const stored = storedSnapshot(row, nowMs)
  const { archivedMs = null } = row
  if (archivedMs === null) return stored
  // The cluster is archived, but a fresh snapshot is still valid. It comes either from an instance that still records
  // the cluster, or from an import, whose snapshot already has the state `archived`.
  if (stored?.fresh && stored.document.state !== 'stopped') return stored
  if (stored !== null && stored.atMs > archivedMs + rolloutMs) return stored
  return archivedSnapshot(stored?.document, stored?.atMs ?? row.epochs.at(-1)?.lastMs ?? archivedMs)
}

/**
 * How long a new configuration may take to reach all replicas. An instance that still records an archived cluster after
 * this time is assumed to do so intentionally. Its snapshot is then kept, so that its failures are shown.
 */
const rolloutMs = 15 * 60_000

/** A request or a rule evaluation uses one row many times. */
const validated = new WeakMap<object, ReturnType<typeof clusterSnapshot.safeParse>>()

function storedSnapshot(row: ClusterRow, nowMs: number): RecordedSnapshot | null {
  if (!row.snapshot) return null
  const parsed = validated.get(row.snapshot) ?? clusterSnapshot.safeParse(row.snapshot.document)
  validated.set(row.snapshot, parsed)
  if (!parsed.success) return null
  const { state, overloaded, intervalFactor = 1 } = parsed.data
  const limitMs = overloaded && state !== 'stopped' ? overloadedStaleAfterMs : staleAfterMs * intervalFactor
  const fresh = state === 'archived' || nowMs - row.snapshot.atMs <= limitMs
  return { document: parsed.data, atMs: row.snapshot.atMs, fresh }
}

/** Builds an archived cluster's snapshot. It keeps the identity and last revision, and leaves the health unknown. */
function archivedSnapshot(last: ClusterSnapshot | undefined, atMs: number): RecordedSnapshot {
  const { version = null, clusterId = null, storedRevision = null, labels = {} } = last ?? {}
  const document: ClusterSnapshot = {
    state: 'archived',
    since: timeOf(atMs),
    version,
    clusterId,
    storedRevision,
    revision: storedRevision,
    labels,
    error: null,
    leader: null,
    raftTerm: null,
    compactRevision: null,
    lagMs: null,
    eventsPerSecond: null,
    healthy: null,
    members: [],
    alarms: [],
    alarmsKnown: false,
    endpoint: null,
    restrictions: [],
    lastSeen: last?.lastSeen,
    automation: last?.automation,
    corrections: last?.corrections,
    peopleClients: last?.peopleClients,
  }
  return { document, atMs, fresh: true }
}
