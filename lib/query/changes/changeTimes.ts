import type { InputOf, ResponseOf } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { clusterOf, type Scope } from '../common/scope'
import { changeFilter } from './changes'
import { findChanges } from './findChanges'

const maxChanges = 1_000

/** Lists the newest matches of a filter with only what a histogram needs, which is an eighth of their size. */
export async function changeTimes(scope: Scope, input: InputOf<'changeTimes'>): Promise<ResponseOf<'changeTimes'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const filter = await changeFilter(scope, cluster, input)
  const { rows, unsearched } = await findChanges(scope, cluster, filter, {
    order: 'desc',
    limit: maxChanges + 1,
    after: null,
  })
  return {
    items: rows.slice(0, maxChanges).map(({ atMs, op, significance }) => ({ at: timeOf(atMs), op, significance })),
    truncated: rows.length > maxChanges || unsearched !== undefined,
  }
}
