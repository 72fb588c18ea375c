import type { InputOf, LeaderChange, ResponseOf } from '../../contract'
import { classificationOf } from '../../contract/clusters/leaderTransition'
import type { LeaderChangeInput } from '../../store/store'
import { parseRange, timeOf } from '../common/instant'
import { clusterOf, type Scope } from '../common/scope'
import { causesOf } from '../leaderCauses/causesOf'

/** Lists the leader changes in a time range, newest first. */
export async function leaderChanges(
  scope: Scope,
  input: InputOf<'leaderChanges'>,
): Promise<ResponseOf<'leaderChanges'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { fromMs, toMs } = parseRange(input, scope.nowMs)
  const rows = await scope.reader.leaderChanges(cluster, fromMs, toMs)
  const items: LeaderChange[] = []
  for (const row of rows) {
    scope.signal?.throwIfAborted()
    const causes = await causesOf(scope.reader, cluster, row, scope.nowMs)
    items.push({ ...leaderChangeItem(row), causes: [...causes] })
  }
  return { items: items.sort((a, b) => (a.at < b.at ? 1 : -1)), nextCursor: null }
}

export function leaderChangeItem(row: LeaderChangeInput): Omit<LeaderChange, 'causes'> {
  return {
    at: timeOf(row.atMs),
    term: String(row.term),
    fromMemberId: row.fromMemberId,
    fromName: row.fromName,
    toMemberId: row.toMemberId,
    toName: row.toName,
    // A planned handover has no leaderless time. Its stored value only reflects the polling interval.
    leaderlessMs: row.planned ? 0 : row.leaderlessMs,
    classification: classificationOf(row),
    planned: row.planned,
    elections: row.elections,
    revision: row.revision === null ? null : String(row.revision),
  }
}
