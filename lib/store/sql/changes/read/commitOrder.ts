import type { ChangeFilter, CommitMark } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import { int, int64, optional, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { SqlCondition } from '../blocks/buildBlock'

/** Translates the order of commits to revisions. The two orders differ only by the rows of `late_change`. */

/** This is one statement, so that the cursor and the late changes are from the same instant. */
export function readCommitMark(statements: Statements, clusterId: number): CommitMark {
  const mark = statements
    .select({
      epoch: int('e.epoch'),
      revision: text('CAST(e.cursor_revision AS TEXT)'),
      lateSeq: int('coalesce((SELECT max(seq) FROM late_change WHERE epoch_id = e.id), 0)'),
    })
    .from('epoch AS e WHERE e.cluster_id = ? ORDER BY e.epoch DESC LIMIT 1')
    .get(clusterId)
  return mark ?? { epoch: 0, revision: '0', lateSeq: 0 }
}

export interface RevisionRange {
  readonly from: bigint
  readonly to: bigint
  /** A condition on `change c`, if not every change in the range is meant. */
  readonly only?: SqlCondition
}

/** Returns the parts of an epoch that were committed between the marks, in revision order. */
export function committedRanges(
  statements: Statements,
  epoch: EpochBounds,
  committed: ChangeFilter['committed'],
): RevisionRange[] {
  if (committed === undefined) return [{ from: 0n, to: epoch.cursor }]
  const { after, through } = committed
  if (epoch.epoch < (after?.epoch ?? 0) || epoch.epoch > through.epoch) return []
  const start = after?.epoch === epoch.epoch ? after : null
  const end = through.epoch === epoch.epoch ? through : { revision: epoch.cursor, lateSeq: Number.MAX_SAFE_INTEGER }
  const appended = {
    from: start === null ? 0n : BigInt(start.revision) + 1n,
    to: BigInt(end.revision),
    only: {
      sql: `AND NOT EXISTS (SELECT 1 FROM late_change AS l
        WHERE l.epoch_id = c.epoch_id AND l.revision = c.revision AND l.ordinal = c.ordinal AND l.seq > ?)`,
      values: [end.lateSeq],
    },
  }
  if (start === null || start.lateSeq >= end.lateSeq) return [appended]
  const rows = 'late_change WHERE epoch_id = ? AND seq > ? AND seq <= ? AND revision < ?'
  const values = [epoch.id, start.lateSeq, end.lateSeq, appended.from]
  const late = statements
    .select(optional({ from: int64('min(revision)'), to: int64('max(revision)') }))
    .from(rows)
    .get(...values)
  const only = { sql: `AND (c.revision, c.ordinal) IN (SELECT revision, ordinal FROM ${rows})`, values }
  return late ? [{ ...late, only }, appended] : [appended]
}
