import type { LeaderChange } from '../../contract'
import { classified } from '../../contract/clusters/leaderTransition'
import { timeOf } from '../../core/time/instant'
import type { LeaderChangeInput } from '../../store/store'

export function leaderChangeItem(row: LeaderChangeInput): Omit<LeaderChange, 'causes'> {
  return {
    at: timeOf(row.atMs),
    ...(row.earliestMs !== undefined && { earliestAt: timeOf(row.earliestMs) }),
    term: String(row.term),
    ...((row.transition === 'prometheus' || row.transition === 'metrics') && {
      imported: { source: row.transition, earliestAt: timeOf(row.atMs - row.leaderlessMs) },
    }),
    fromMemberId: row.fromMemberId,
    fromName: row.fromName,
    toMemberId: row.toMemberId,
    toName: row.toName,
    // A planned handover has no leaderless time. Its stored value only reflects the polling interval.
    leaderlessMs: row.planned ? 0 : row.leaderlessMs,
    ...classified(row),
    planned: row.planned,
    elections: row.elections,
    revision: row.revision === null ? null : String(row.revision),
  }
}
