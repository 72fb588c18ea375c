import type { AnswerOf, InputOf } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges } from '../../history/changes/findChanges'
import { changeItem } from '../../history/common/changeItem'
import { clusterOf, type Scope } from '../../history/common/scope'
import { readsChanges } from '../caveats/readsChanges'
import { readsChart } from '../caveats/unobservedCaveats'
import { timeGrid } from '../common/timeGrid'
import { spreadCounts } from './spreadCounts'

const maxChanges = 1_000

/** Lists the matches of a filter with only what a histogram needs. If there are many, it counts them per step. */
export async function changeTimes(scope: Scope, input: InputOf<'changeTimes'>): Promise<AnswerOf<'changeTimes'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const filter = await changeFilter(scope, cluster, input)
  const range = { fromMs: filter.fromMs ?? cluster.epochs[0]?.firstMs ?? scope.nowMs, toMs: filter.toMs ?? scope.nowMs }
  const { stepMs } = timeGrid(range, input.step, { points: 1, minStepMs: 1_000 })
  await readsChanges(scope, cluster, filter)
  await readsChart(scope, cluster, filter, { ...range, stepMs })
  const { rows, unsearched } = await findChanges(scope, cluster, filter, {
    order: 'desc',
    limit: maxChanges + 1,
    after: null,
    withoutSummaries: filter.text === undefined,
  })
  // A search reads summaries and values, which the database cannot count.
  if (rows.length <= maxChanges || filter.text !== undefined) {
    const items = rows.slice(0, maxChanges).map((row) => {
      const { at, writtenBetween, op, significance } = changeItem(row)
      return { at, ...(writtenBetween && { writtenBetween }), op, significance }
    })
    return { items, truncated: rows.length > maxChanges || unsearched !== undefined }
  }
  const counts = await spreadCounts(scope, cluster, filter, { ...range, stepMs })
  const newestFirst = counts.sort((a, b) => b.atMs - a.atMs)
  return { items: newestFirst.map(({ atMs, ...count }) => ({ at: timeOf(atMs), ...count })), truncated: false }
}
