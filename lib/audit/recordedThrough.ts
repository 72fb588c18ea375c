import { clusterSnapshot } from '../contract'
import type { ClusterRow } from '../store'

/** A write that is more recent than this may not be stored yet, even if recording is live. */
const settleMs = 2_000

/** Returns the time up to which the history is complete, or null if nothing is recorded. */
export function recordedThrough({ snapshot, epochs }: ClusterRow): number | null {
  const parsed = snapshot === null ? null : clusterSnapshot.safeParse(snapshot.document)
  const newestMs = epochs.at(-1)?.lastMs ?? null
  if (snapshot === null || parsed?.success !== true) return newestMs
  const { state, lagMs } = parsed.data
  if (state === 'archived') return Number.POSITIVE_INFINITY
  return state === 'live' && lagMs === 0 ? snapshot.atMs - settleMs : newestMs
}
