import type { LeaderChangeInput } from '../store'
import { minGapMs } from './missedChanges'
import type { Response } from './observations'

export interface RoleReport extends Pick<Response, 'atMs' | 'state' | 'changesSeen'> {
  readonly member: { readonly id: string; readonly name: string }
  readonly processStart?: number | null
}

/**
 * Derives leader changes from what each member reported about itself. No metric contains the Raft term.
 *
 * A member was elected if it starts to report itself as leader, or if its leader change counter moves while it leads.
 * Merely continuing to report itself as leader does not count, because a deposed leader can be slow to notice.
 */
export function scrapedChanges(reports: readonly RoleReport[], transition: 'metrics' | 'prometheus') {
  const changes: LeaderChangeInput[] = []
  const previous = new Map<string, RoleReport>()
  let leader: RoleReport | undefined
  const sorted = reports.toSorted((a, b) => a.atMs - b.atMs)
  for (const [index, report] of sorted.entries()) {
    const { member, atMs } = report
    const before = previous.get(member.id)
    previous.set(member.id, report)
    if (report.state !== 'leader') continue
    // A restart resets the member's counter, so this difference can be zero or negative.
    const counted = report.changesSeen - (before?.changesSeen ?? Number.NaN)
    const isSameLeader = leader === undefined || leader.member.id === member.id
    // etcd reads its metrics one by one. A leader that steps down meanwhile can report its old role with the new count.
    if (before?.state === 'leader' && counted === 1) {
      const next = sorted.slice(index + 1).find((one) => one.member.id === member.id)
      const isDeposed = next?.state === 'follower' && next.changesSeen === report.changesSeen
      if (!isSameLeader || isDeposed) previous.set(member.id, { ...report, state: 'follower' })
      // Only the next report tells that from a re-election, and a stored change cannot be taken back.
      if (!isSameLeader || isDeposed || next === undefined) continue
    }
    const isElected =
      before === undefined
        ? !isSameLeader
        : before.state !== 'leader' || counted > 0 || counted < 0 || (previous.size > 1 && hasRestarted(before, report))
    if (isElected) {
      const earliestMs = before?.atMs ?? leader?.atMs ?? atMs
      changes.push({
        atMs,
        ...(atMs - earliestMs > minGapMs && { earliestMs }),
        term: 0n,
        fromMemberId: leader?.member.id ?? null,
        fromName: leader?.member.name ?? null,
        toMemberId: member.id,
        toName: member.name,
        leaderlessMs: atMs - Math.min(leader?.atMs ?? atMs, before?.atMs ?? atMs),
        planned: false,
        transition,
        elections: Math.max(1, counted || 0),
        revision: null,
      })
    }
    if (isElected || isSameLeader) leader = report
  }
  return { changes, leader }
}

/** The reported start of one process can vary by this much. */
const startJitterSeconds = 2

/** A leader that has restarted was elected again, even if its new counter has the old value. */
function hasRestarted(before: RoleReport, { processStart }: RoleReport): boolean {
  if (processStart == null || before.processStart == null) return false
  return processStart > Math.max(before.processStart + startJitterSeconds, before.atMs / 1000)
}
