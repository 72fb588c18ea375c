import type { AnswerOf, InputOf } from '../../contract'
import { parseRange, timeOf } from '../../core/time/instant'
import { clusterOf, type Scope } from '../../history/common/scope'
import { presentMembers } from '../../history/members/presentMembers'
import { lostContacts, withoutOutages } from '../../members/lostContact'
import { readsInputs } from '../caveats/readsMembers'

/** The stored end of a state that still lasts is at most this old. */
const storedWithinMs = 60_000

/** Lists each member's state intervals, oldest first. A member was not observed between its intervals. */
export async function memberStates(scope: Scope, input: InputOf<'memberStates'>): Promise<AnswerOf<'memberStates'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { fromMs, toMs } = parseRange(input, scope.nowMs)
  await readsInputs(scope, cluster, ['members'], toMs)
  const rows = await scope.reader.memberStates(cluster, fromMs, toMs)
  // If all members fell silent together, only an election shows that the fault was theirs.
  const { isCutOff } = await presentMembers(scope, cluster)
  const lost = lostContacts(rows).filter(
    ({ hasSameTerm, memberIds, toMs: endMs }) =>
      hasSameTerm ?? (memberIds.length > 1 || (isCutOff && endMs > scope.nowMs - storedWithinMs)),
  )
  const items = withoutOutages(rows, lost)
    .sort((a, b) => (a.name === b.name ? a.fromMs - b.fromMs : a.name < b.name ? -1 : 1))
    .map((row) => ({
      memberId: row.memberId,
      name: row.name,
      state: row.state,
      term: row.term === null ? null : String(row.term),
      from: timeOf(row.fromMs),
      to: timeOf(row.toMs),
    }))
  return { items, nextCursor: null }
}
