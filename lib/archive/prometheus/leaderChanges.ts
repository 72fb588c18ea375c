import type { Scrape } from '../../collector/members/metrics/scrape'
import type { LeaderChangeInput } from '../../store'
import type { ImportedMember } from '../metrics/targetScrapes'

/** Derives leader changes from what each member reported about itself. No metric contains the Raft term. */

const isLeaderMetric = 'etcd_server_is_leader'
const changesSeenMetric = 'etcd_server_leader_changes_seen_total'
export const leaderMetrics = [isLeaderMetric, changesSeenMetric]

export interface RoleReport {
  readonly member: ImportedMember
  readonly atMs: number
  readonly isLeader: boolean
  /** The number of leader changes that the member has seen since its process started. NaN if unknown. */
  readonly changesSeen: number
}

export function roleReportOf({ atMs, series }: Scrape, member: ImportedMember): RoleReport[] {
  const numberOf = (name: string) => [...series.values()].find(({ metric }) => metric === name)?.value
  const isLeader = numberOf(isLeaderMetric)
  if (isLeader === undefined) return []
  return [{ member, atMs, isLeader: isLeader === 1, changesSeen: numberOf(changesSeenMetric) ?? Number.NaN }]
}

/**
 * A member was elected if it starts to report itself as leader, or if its leader change counter moves while it leads.
 * Merely continuing to report itself as leader does not count, because a deposed leader can be slow to notice.
 */
export function leaderChangesOf(reports: readonly RoleReport[]): LeaderChangeInput[] {
  const changes: LeaderChangeInput[] = []
  const previous = new Map<string, RoleReport>()
  let leader: RoleReport | undefined
  for (const report of reports.toSorted((a, b) => a.atMs - b.atMs)) {
    const { member, atMs } = report
    const before = previous.get(member.id)
    previous.set(member.id, report)
    if (!report.isLeader) continue
    // A restart resets the member's counter, so this difference can be zero or negative.
    const counted = report.changesSeen - (before?.changesSeen ?? Number.NaN)
    const isSameLeader = leader === undefined || leader.member.id === member.id
    const isElected = before === undefined ? !isSameLeader : !before.isLeader || counted > 0 || counted < 0
    if (isElected) {
      changes.push({
        atMs,
        term: 0n,
        fromMemberId: leader?.member.id ?? null,
        fromName: leader?.member.name ?? null,
        toMemberId: member.id,
        toName: member.name,
        leaderlessMs: atMs - Math.min(leader?.atMs ?? atMs, before?.atMs ?? atMs),
        planned: false,
        transition: 'prometheus',
        elections: Math.max(1, counted || 0),
        revision: null,
      })
    }
    if (isElected || isSameLeader) leader = report
  }
  return changes
}
