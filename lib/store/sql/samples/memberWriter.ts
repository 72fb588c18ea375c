import type { LeaderChangeInput, MemberStateInput } from '../../store'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int, int64, ofTable, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const stateColumns = ofTable('s', { id: int, memberId: text, state: text, term: int64.orNull, name: text, toMs: int })

/** Writes member state intervals and leader changes, in the caller's transaction. */
export function createMemberWriter(statements: Statements, counters: ChangeCounterWriter) {
  const { jsonItems, lookupJoin, inIntegers } = statements.dialect
  const isNewest = `s.id = (SELECT id FROM member_state WHERE cluster_id = ? AND member_id = m.value
    ORDER BY from_ms DESC, id DESC LIMIT 1)`
  const open = statements.select(stateColumns).from(`${jsonItems} AS m ${lookupJoin('member_state', 's', isNewest)}`)
  const extend = statements.run(`UPDATE member_state SET to_ms = max(to_ms, ?) WHERE id ${inIntegers}`)
  const begin = statements.insert('member_state', 'cluster_id, member_id, name, state, term, from_ms, to_ms')
  const insertChange = statements.insert(
    'leader_change',
    'cluster_id, at_ms, term, from_member_id, from_name, to_member_id, to_name, leaderless_ms, planned, elections, revision, transition',
    'ON CONFLICT DO NOTHING',
  )
  const newestChange = statements
    .select({ term: int64, memberId: text('to_member_id'), lastSeenMs: int('at_ms') })
    .from('leader_change WHERE cluster_id = ? AND term >= 0 ORDER BY term DESC, id DESC LIMIT 1')
  const newestSeen = statements.select({ term: int64, memberId: text, lastSeenMs: int('to_ms') }).from(`member_state
     WHERE cluster_id = ? AND state = 'leader' AND term IS NOT NULL ORDER BY term DESC, to_ms DESC LIMIT 1`)

  return {
    /** Extends each member's newest interval, or starts a new one. */
    observe(clusterId: number, members: readonly MemberStateInput[], atMs: number, pausedAfterMs: number): void {
      const newest = open.all(JSON.stringify(members.map(({ memberId }) => memberId)), clusterId)
      const unchanged: number[] = []
      for (const { memberId, name, state, term } of members) {
        const row = newest.find((one) => one.memberId === memberId)
        const isSame = row?.state === state && row.term === term && row.name === name
        if (isSame && atMs - row.toMs <= pausedAfterMs) unchanged.push(row.id)
        else begin.run(clusterId, memberId, name, state, term, atMs, atMs)
      }
      if (unchanged.length > 0) extend.run(atMs, JSON.stringify(unchanged))
      if (unchanged.length < members.length) counters.bump(clusterId, 'members')
    },
    recordLeaderChange(clusterId: number, c: LeaderChangeInput): void {
      const { planned, transition = null } = c
      // Leader changes are unique by term and leader. An imported one has no term, so `-atMs` is stored as its term.
      const term = transition === 'prometheus' || transition === 'metrics' ? -c.atMs : c.term
      const { changes } = insertChange.save({ ...c, clusterId, term, planned: Number(planned), transition })
      if (changes > 0) counters.bump(clusterId, 'leader')
    },
    newestLeader(clusterId: number): { term: bigint; memberId: string; lastSeenMs: number } | null {
      const leaders = [newestChange.get(clusterId), newestSeen.get(clusterId)].filter((row) => row !== undefined)
      return leaders.reduce<(typeof leaders)[number] | null>(
        (best, one) =>
          best === null || one.term > best.term || (one.term === best.term && one.lastSeenMs > best.lastSeenMs)
            ? one
            : best,
        null,
      )
    },
  }
}
