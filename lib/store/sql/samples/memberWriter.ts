import type { LeaderChangeInput, StoreWriter } from '../../store'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int, int64, ofTable, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const stateColumns = ofTable('s', {
  id: int,
  clusterId: int,
  memberId: text,
  state: text,
  term: int64.orNull,
  name: text,
  toMs: int,
})

/** Writes member state intervals and leader changes, in the caller's transaction. */
export function createMemberWriter(statements: Statements, counters: ChangeCounterWriter) {
  const { jsonItems, jsonField, lookupJoin } = statements.dialect
  const field = (name: string) => `CAST(${jsonField('m.value', name)} AS BIGINT)`
  const isNewest = `s.id = (SELECT id FROM member_state WHERE cluster_id = ${field('id')}
    AND member_id = ${jsonField('m.value', 'memberId')} ORDER BY from_ms DESC, id DESC LIMIT 1)`
  const open = statements.select(stateColumns).from(`${jsonItems} AS m ${lookupJoin('member_state', 's', isNewest)}`)
  const extend = statements.run(`UPDATE member_state SET to_ms = max(to_ms, ${field('atMs')})
    FROM ${jsonItems} AS m WHERE member_state.id = ${field('id')}`)
  const begin = statements.insert('member_state', 'cluster_id, member_id, name, state, term, from_ms, to_ms')
  const insertChange = statements.insert(
    'leader_change',
    'cluster_id, at_ms, term, from_member_id, from_name, to_member_id, to_name, leaderless_ms, planned, elections, revision, transition, earliest_ms',
    // Later evidence can show that a change was a handover, or may have been one.
    `ON CONFLICT (cluster_id, term, to_member_id) DO UPDATE
     SET planned = excluded.planned, transition = excluded.transition
     WHERE leader_change.at_ms = excluded.at_ms AND (leader_change.planned < excluded.planned
       OR (leader_change.planned = excluded.planned AND excluded.transition = 'possible-transfer'))`,
  )
  const removeChange = statements.run(
    'DELETE FROM leader_change WHERE cluster_id = ? AND at_ms = ? AND to_member_id = ?',
  )
  const newestChange = statements
    .select({ term: int64, memberId: text('to_member_id'), lastSeenMs: int('at_ms') })
    .from('leader_change WHERE cluster_id = ? AND term >= 0 ORDER BY term DESC, id DESC LIMIT 1')
  const newestSeen = statements.select({ term: int64, memberId: text, lastSeenMs: int('to_ms') }).from(`member_state
     WHERE cluster_id = ? AND state = 'leader' AND term IS NOT NULL ORDER BY term DESC, to_ms DESC LIMIT 1`)

  /** Extends each member's newest interval, or starts a new one. */
  function observe(polls: readonly Parameters<StoreWriter['observeMembers']>[]): undefined {
    // A cluster's second poll must see the rows of its first.
    if (new Set(polls.map(([{ id }]) => id)).size < polls.length) return void polls.map((poll) => observe([poll]))
    const wanted = polls.flatMap(([{ id }, members]) => members.map(({ memberId }) => ({ id, memberId })))
    const newest = new Map(open.all(JSON.stringify(wanted)).map((row) => [`${row.clusterId} ${row.memberId}`, row]))
    const [unchanged, changed] = [[] as { id: number; atMs: number }[], new Set<number>()]
    for (const [cluster, members, atMs, pausedAfterMs] of polls) {
      for (const { memberId, name, state, term } of members) {
        const row = newest.get(`${cluster.id} ${memberId}`)
        const isSame = row?.state === state && row.term === term && row.name === name
        if (isSame && atMs - row.toMs <= pausedAfterMs) unchanged.push({ id: row.id, atMs })
        else {
          begin.run(cluster.id, memberId, name, state, term, atMs, atMs)
          changed.add(cluster.id)
        }
      }
    }
    if (unchanged.length > 0) extend.run(JSON.stringify(unchanged))
    for (const id of changed) counters.bump(id, 'members')
  }

  return {
    observe,
    recordLeaderChange(clusterId: number, c: LeaderChangeInput, replacedMs?: number): void {
      if (replacedMs !== undefined) removeChange.run(clusterId, replacedMs, c.toMemberId)
      const { planned, transition = null, earliestMs = null } = c
      // Leader changes are unique by term and leader. An imported one has no term, so `-atMs` is stored as its term.
      const term = transition === 'prometheus' || transition === 'metrics' ? -c.atMs : c.term
      const { changes } = insertChange.save({ ...c, clusterId, term, planned: Number(planned), transition, earliestMs })
      if (changes > 0 || replacedMs !== undefined) counters.bump(clusterId, 'leader')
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
