import type { InputOf, ResponseOf } from '../../contract'
import { parseRange, timeOf, timeOrNull } from '../../core/time/instant'
import { overlaps } from '../../core/time/timeSpan'
import { analysisOf, clampAnalysisRange } from '../../incidents/analysisCache'
import { clusterOf, type Scope } from '../common/scope'

const maxOperations = 2_000

/** Lists the compactions, defragmentations, restarts, snapshots and mass lease expiries in a range, newest first. */
export async function operations(scope: Scope, input: InputOf<'operations'>): Promise<ResponseOf<'operations'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { range, truncatedBeforeMs } = await clampAnalysisRange(scope, cluster, parseRange(input, scope.nowMs))
  const found = (await analysisOf(scope, cluster, range)).operations
    .filter((one) => overlaps(one, range))
    .sort((a, b) => b.fromMs - a.fromMs)
  const items = found.slice(0, maxOperations).map(({ kind, members, fromMs, toMs, summary }) => {
    return { kind, members: [...members], from: timeOf(fromMs), to: timeOf(toMs), summary }
  })
  return { items, nextCursor: null, truncatedBefore: timeOrNull(found[maxOperations]?.toMs ?? truncatedBeforeMs) }
}
