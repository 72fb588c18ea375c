import type { ReleaseRevision } from '../../contract'
import { groupedChanges } from '../../history/changes/groupedChanges'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'

/** Adds to each Helm revision whether one of its rollouts has failed or is still running. */
export async function withRollouts(scope: Scope, cluster: ClusterRow, items: readonly ReleaseRevision[]) {
  const { reader } = scope
  const unsettled = await mapInBatches(cluster.epochs, async ({ epoch, storedRevision }) => {
    const oldest = items.findLast((item) => item.epoch === epoch && item.complete)
    const range = oldest && { from: BigInt(oldest.fromRevision), to: storedRevision }
    const rollouts = range ? await reader.rolloutsWithin(cluster, epoch, range) : []
    return rollouts.flatMap(({ outcome, failures, fromRevision: revision }) => {
      const hasFailed = outcome === 'failed' || (outcome !== 'converged' && failures.length > 0)
      return hasFailed || outcome === 'in-progress' ? { epoch, revision, hasFailed } : []
    })
  }).then((ofEpochs) => ofEpochs.flat())
  return mapInBatches(items, async (item) => {
    const { epoch, complete } = item
    const from = BigInt(item.fromRevision)
    const to = item.toRevision === null ? null : BigInt(item.toRevision)
    const during = unsettled.filter(
      (one) => complete && one.epoch === epoch && one.revision >= from && one.revision <= (to ?? one.revision),
    )
    for (const { revision, hasFailed } of during.toSorted((a, b) => Number(b.hasFailed) - Number(a.hasFailed))) {
      const filter = { epoch, fromRevision: revision, toRevision: revision }
      const rows = await reader.changes(cluster, filter, { order: 'asc', limit: 1, after: null })
      const [start] = await groupedChanges(scope, cluster, rows)
      const release = start?.grouping?.operation?.release
      if (release?.namespace === item.namespace && release.name === item.name)
        return { ...item, rollout: hasFailed ? ('failed' as const) : ('in-progress' as const) }
    }
    return item
  })
}
