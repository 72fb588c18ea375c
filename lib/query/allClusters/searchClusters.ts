import type { AnswerOf, ClusterSearchResult, InputOf } from '../../contract'
import { ofCluster } from '../../history/common/caveats'
import { isArchived } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'
import { search } from '../changes/search'
import { isExpected, selectReadableClusters } from '../common/selectClusters'
import { workloads } from '../workloads/list'

/** A single letter would match almost every workload. */
const minWorkloadQueryLength = 2

/** Searches each selected cluster. Clusters without a match are omitted. */
export async function searchClusters(
  scope: Scope,
  input: InputOf<'searchClusters'>,
): Promise<AnswerOf<'searchClusters'>> {
  const clusters = await selectReadableClusters(scope, input)
  const items: ClusterSearchResult[] = []
  for (const cluster of clusters.toSorted(watchedFirst(scope.nowMs))) {
    scope.signal?.throwIfAborted()
    const own = isExpected(cluster, input) ? scope : { ...scope, caveats: undefined }
    const found = await ofCluster(own, cluster.name, (one) => searchCluster(one, cluster, input))
    if (Object.values(found).some((some) => some.length > 0)) items.push({ cluster: cluster.name, ...found })
  }
  return { items }
}

async function searchCluster(
  scope: Scope,
  { name: cluster, epochs }: ClusterRow,
  { q, limit }: { q: string; limit: number },
) {
  const found = await search(scope, { cluster, q, limit })
  // A cluster that was never reached has no workloads to query.
  const hasHistory = (epochs.at(-1)?.storedRevision ?? 0n) > 0n
  if (q.length < minWorkloadQueryLength || !hasHistory) return { ...found, workloads: [] }
  return { ...found, workloads: (await workloads(scope, { cluster, q, limit, at: 'now', runs: 'all' })).items }
}

const watchedFirst = (nowMs: number) => (a: ClusterRow, b: ClusterRow) =>
  Number(isArchived(a, nowMs)) - Number(isArchived(b, nowMs))
