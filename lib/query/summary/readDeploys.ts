import { groupBy } from '../../core/groupBy'
import { minuteMs } from '../../core/time/lengths'
import { chained, overlaps } from '../../core/time/timeSpan'
import { authorOf } from '../../format/author'
import { authorsOf } from '../../history/audit/auditItem'
import type { RolloutRow, StoredKeyName } from '../../store/interfaces/workloads'
import { readsDerived } from '../caveats/readsWorkloads'
import type { Source } from './happening'

export interface Rollout extends RolloutRow {
  readonly epoch: number
  readonly kind: string
  readonly object: StoredKeyName
  readonly user: string | null
}

/** One command starts its rollouts within this time. */
export const commandMs = minuteMs

/** Groups the rollouts that overlap the range by their user, namespace and time. */
export async function readDeploys(source: Source): Promise<Rollout[][]> {
  const ofEpochs = await Promise.all(source.cluster.epochs.map((epoch) => rolloutsOf(source, epoch)))
  const timed = ofEpochs.flat().map((rollout) => ({ rollout, fromMs: rollout.startedMs, toMs: rollout.startedMs }))
  return [...groupBy(timed, ({ rollout }) => `${rollout.object.namespace} ${rollout.user}`).values()]
    .flatMap((own) => chained(own, commandMs))
    .map((chain) => chain.map(({ rollout }) => rollout))
    .flatMap((rollouts) => [...groupBy(rollouts, ({ cause }) => cause === 'rollback').values()])
}

async function rolloutsOf({ scope, cluster, span }: Source, of: Source['cluster']['epochs'][number]) {
  const { reader } = scope
  const { epoch, storedRevision, firstMs, lastMs } = of
  if (firstMs === null || lastMs === null || firstMs > span.toMs) return []
  if (lastMs < span.fromMs && of !== cluster.epochs.at(-1)) return []
  const revisionAt = (ms: number) => reader.revisionAt(cluster, epoch, ms, 'workloads')
  const [before, last, derived] = await Promise.all([
    revisionAt(span.fromMs - 1),
    span.toMs >= lastMs ? storedRevision : revisionAt(span.toMs),
    reader.derivedThrough(cluster, epoch),
  ])
  const range = { from: before ?? 0n, to: last ?? storedRevision }
  const rows = await reader.rolloutsWithin(cluster, epoch, range)
  if (rows.length > 0) readsDerived(scope, derived ?? 0n, range.to)
  const listed = rows.filter(({ startedMs, endedMs }) =>
    overlaps(span, { fromMs: startedMs, toMs: endedMs ?? Infinity }),
  )
  if (listed.length === 0) return []
  const [names, byOf] = await Promise.all([
    reader.keyNames(cluster, [...new Set(listed.map(({ keyId }) => keyId))]),
    authorsOf(
      scope,
      cluster,
      listed.map(({ fromRevision }) => ({ epoch, revision: fromRevision })),
    ),
  ])
  return listed.flatMap((row): Rollout | [] => {
    const [object, by] = [names.get(row.keyId), byOf({ epoch, revision: row.fromRevision })]
    return object !== undefined ? { ...row, epoch, object, user: by === undefined ? null : authorOf(by) } : []
  })
}
