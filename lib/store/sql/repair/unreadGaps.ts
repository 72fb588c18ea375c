import { maxInt64 } from '@/lib/core/int64'
import type { RevisionRange } from '../../interfaces/repair'
import { int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Until the keys of a repair's gap are read from the cluster, any later state can be outdated. */
export const isUnreadSql = `stale_through = ${maxInt64}`

export const unreadGaps = (statements: Statements, epochId: number): RevisionRange[] =>
  statements
    .select({ fromRevision: int64, toRevision: int64 })
    .from(`gap WHERE epoch_id = ? AND ${isUnreadSql} ORDER BY from_revision`)
    .all(epochId)

export function markGapsRead(statements: Statements, epochId: number, revision: bigint): void {
  statements.run(`UPDATE gap SET stale_through = ? WHERE epoch_id = ? AND ${isUnreadSql}`).run(revision, epochId)
}
