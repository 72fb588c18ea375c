import { snapshotOf } from '../history/common/recordedSnapshot'
import type { ClusterRow } from '../store'

/**
 * A writable disk does not show that recording has resumed. After a failure of the database, this tracks the clusters
 * that have neither stored a change since, nor reported that none is waiting.
 */
export function trackStalledRecordings() {
  /** The position of each cluster at the first look. Null once it has resumed. */
  const positions = new Map<number, string | null>()
  return (clusters: readonly ClusterRow[], nowMs: number): ClusterRow[] =>
    clusters.filter((cluster) => {
      const { epoch, storedRevision = 0n } = cluster.epochs.at(-1) ?? {}
      const position = `${epoch}:${storedRevision}`
      const snapshot = snapshotOf(cluster, nowMs)
      const isComplete = snapshot?.fresh === true && BigInt(snapshot.document.revision ?? 0) <= storedRevision
      const hasResumed = isComplete || (positions.has(cluster.id) && positions.get(cluster.id) !== position)
      positions.set(cluster.id, hasResumed ? null : position)
      return !hasResumed
    })
}
