import type { AnswerOf, InputOf, LeaderChange } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { clusterOf, type Scope } from '../../history/common/scope'
import { leaderChangeItem } from '../../incidents/elections/leaderChangeItem'
import { readsMembers } from '../caveats/readsMembers'

/** Lists the leader changes in a time range, newest first. */
export async function leaderChanges(scope: Scope, input: InputOf<'leaderChanges'>): Promise<AnswerOf<'leaderChanges'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { fromMs, toMs } = parseRange(input, scope.nowMs)
  await readsMembers(scope, cluster, { fromMs, toMs })
  const rows = await scope.reader.leaderChanges(cluster, fromMs, toMs, { orUnobserved: true })
  if (rows.length === 0) return { items: [], nextCursor: null }
  // Every screen asks for the leader changes, and most ranges have none. Loading the analysis would delay the first page.
  const [{ Analyzer }, { causesOf }] = await Promise.all([
    import('../../incidents/analyzer'),
    import('../../incidents/elections/causesOf'),
  ])
  const items: LeaderChange[] = []
  const analyzer = new Analyzer(scope.reader, cluster)
  for (const row of input.limit === undefined ? rows : rows.slice(-input.limit)) {
    scope.signal?.throwIfAborted()
    const causes = await causesOf(scope.reader, cluster, row, scope.nowMs, analyzer)
    items.push({ ...leaderChangeItem(row), causes: [...causes] })
  }
  return { items: items.sort((a, b) => (a.at < b.at ? 1 : -1)), nextCursor: null }
}
