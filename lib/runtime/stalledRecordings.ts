import { snapshotOf } from '../history/common/recordedSnapshot'
import type { ClusterRow } from '../store'

/**
 * A writable disk does not show that recording has resumed. This returns the clusters that keep the alert about a failure
 * at `failedMs` open. One has resumed if it has stored a change since, or has reported that none is waiting.
 */
export function trackStalledRecordings(failedMs: number) {
  const firstPositions = new Map<number, string>()
  const resumed = new Set<number>()
  return (clusters: readonly ClusterRow[], nowMs: number): ClusterRow[] => {
    const stalled = clusters.flatMap((cluster) => {
      const { epoch, storedRevision = 0n } = cluster.epochs.at(-1) ?? {}
      const position = `${epoch}:${storedRevision}`
      const snapshot = snapshotOf(cluster, nowMs)
      // Null if the cluster is unreachable, and undefined if its collector is silent.
      const head = snapshot !== null && snapshot.atMs > failedMs ? snapshot.document.revision : undefined
      const isComplete = head != null && BigInt(head) <= storedRevision
      if (isComplete || firstPositions.getOrInsert(cluster.id, position) !== position) resumed.add(cluster.id)
      return resumed.has(cluster.id) ? [] : [{ cluster, isUnreachable: head === null }]
    })
    // An unreachable cluster has nothing to store. It counts only while no other shows that the database works.
    return stalled.filter(({ isUnreachable }) => !isUnreachable || resumed.size === 0).map(({ cluster }) => cluster)
  }
}
