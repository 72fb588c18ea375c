import type { AnswerOf, InputOf } from '../../contract'
import { addCaveat } from '../../history/common/caveats'
import { mapInBatches } from '../../history/common/mapInBatches'
import { prunedAt } from '../../history/common/pruned'
import { isArchived } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { episodesAt } from '../../history/problems/read/problemOutline'
import { examiningText, unexaminedText } from '../../history/problems/read/problemsWithin'
import { problemItem } from '../../history/problems/read/problemWords'
import { openProblems, pastProblems } from '../../history/problems/read/storedProblems'
import { resolveTimedPoint } from '../../history/workloads/span'
import type { ClusterRow } from '../../store/store'
import { readsState } from '../caveats/reads'

export async function problems(scope: Scope, input: InputOf<'problems'>): Promise<AnswerOf<'problems'>> {
  const cluster = await clusterOf(scope, input.cluster)
  if (input.at !== 'now' || isArchived(cluster, scope.nowMs)) return problemsAt(scope, cluster, input.at)
  const { records, truncated } = await presentProblems(scope, cluster)
  return { items: await mapInBatches(records, (record) => problemItem({ scope, cluster }, record)), truncated }
}

/** Returns the open incidents of Kubernetes objects, and adds the caveats of that list. */
export async function presentProblems(scope: Scope, cluster: ClusterRow) {
  const { records, isTruncated, isUnfinished } = await openProblems(scope, cluster)
  await readsState(scope, cluster, {})
  if (isUnfinished) addCaveat(scope, 'unfinished', examiningText)
  else if (isTruncated) addCaveat(scope, 'limit', unexaminedText)
  return { records, truncated: isTruncated || isUnfinished }
}

async function problemsAt(scope: Scope, cluster: ClusterRow, at: string): Promise<AnswerOf<'problems'>> {
  const point = await resolveTimedPoint(scope, cluster, at, {})
  await readsState(scope, cluster, {}, { point: { ...point, at } })
  const { records, isTruncated, isStored } = await pastProblems(scope, cluster, {
    fromMs: point.atMs,
    toMs: point.atMs,
  })
  // A search finds a problem from the status of its objects.
  const isPruned = !isStored && (await prunedAt(scope, cluster, [point])).some((horizon) => horizon.class === 'status')
  if (isTruncated || isPruned) addCaveat(scope, 'limit', unexaminedText)
  const lasting = records.filter((record) => episodesAt(record, point.atMs).length > 0)
  const items = await mapInBatches(lasting, (record) => problemItem({ scope, cluster, point }, record))
  return { items, truncated: isTruncated || isPruned }
}
