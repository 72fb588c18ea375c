import type { Cluster } from './cluster'
import { EtcdError } from './etcdError'

/**
 * Simulates `--auto-compaction-mode=periodic`, which keeps at most twice `keptMs` of history. History from an earlier
 * run is compacted soon after the start, so that many short runs do not accumulate.
 */
export async function compactPeriodically(cluster: Cluster, keptMs: number, signal: AbortSignal): Promise<void> {
  const head = () => cluster.leader?.state.keyspace.revision ?? 0n
  let due = head()
  for (let waitMs = keptMs / 10; ; waitMs = keptMs) {
    await cluster.clock.sleep(waitMs, signal)
    const { leader } = cluster
    if (signal.aborted) return
    // Without a leader, the compaction is postponed to the next interval.
    if (leader === null) continue
    const revision = due
    due = head()
    // An etcd that was never written to is at revision 1.
    if (revision <= 1n || revision <= leader.state.keyspace.compactRevision) continue
    await compact(cluster, revision)
  }
}

async function compact(cluster: Cluster, revision: bigint): Promise<void> {
  const { leader } = cluster
  if (leader === null) return
  try {
    await cluster.propose(leader, ({ keyspace }) => {
      keyspace.compact(revision)
      return { commit: null, response: null }
    })
  } catch (error) {
    // A client compacted at the same time, or the leader was lost.
    if (!(error instanceof EtcdError)) throw error
  }
}
