import type { LeaderChangeInput, MemberStateInput } from '../../store'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int, int64, type RowOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const stateColumns = { id: int, state: text, term: int64.orNull, name: text, toMs: int }

/** Writes member state intervals and leader changes, in the caller's transaction. */
export function createMemberWriter(statements: Statements, counters: ChangeCounterWriter) {
  const open = statements
    .select(stateColumns)
    .from('member_state WHERE cluster_id = ? AND member_id = ? ORDER BY from_ms DESC, id DESC LIMIT 1')
  const extend = statements.run('UPDATE member_state SET to_ms = max(to_ms, ?) WHERE id = ?')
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

  /** Extends the member's newest interval, `row`, or starts a new one. Returns true if it started one. */
  function observeOne(
    clusterId: number,
    member: MemberStateInput,
    row: RowOf<typeof stateColumns> | undefined,
    atMs: number,
    pausedAfterMs: number,
  ): boolean {
    const same =
      row?.state === member.state &&
      row.term === member.term &&
      row.name === member.name &&
      atMs - row.toMs <= pausedAfterMs
    if (same) {
      extend.run(atMs, row.id)
      return false
    }
    begin.run(clusterId, member.memberId, member.name, member.state, member.term, atMs, atMs)
    return true
  }

  return {
    observe(clusterId: number, members: readonly MemberStateInput[], atMs: number, pausedAfterMs: number): void {
      let changed = false
      const newest = statements.each(members, ({ memberId }) => [open, clusterId, memberId])
      for (const [at, member] of members.entries()) {
        changed = observeOne(clusterId, member, newest[at]?.[0], atMs, pausedAfterMs) || changed
      }
      if (changed) counters.bump(clusterId, 'members')
    },
    recordLeaderChange(clusterId: number, c: LeaderChangeInput): void {
      const { planned, transition = null } = c
      // Leader changes are unique per term. An imported one has no term, so its negated time is stored as the term.
      const term = transition === 'prometheus' ? -c.atMs : c.term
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
