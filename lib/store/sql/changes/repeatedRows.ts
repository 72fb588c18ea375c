import { maxBigInt, minBigInt } from '@/lib/core/int64'
import type { EpochBounds } from '../clusters/epochReader'
import type { Statements } from '../engine/statements'
import type { RevisionRange } from './read/commitOrder'

/**
 * An epoch that continues another begins with a first read, because each epoch must have the whole state. A row of that
 * read is a repetition if an epoch that it continues, directly or not, has the same write. It is state, but not a
 * change (ADR 0011).
 */

/** Selects the original `p` of the row `c`. The parameter is the ID of the epoch of `c`. */
const originalOf = (c: string) => `change AS p WHERE p.key_id = ${c}.key_id AND p.revision = ${c}.revision
  AND p.epoch_id IN (WITH RECURSIVE line AS (
      SELECT id, cluster_id, continues, 0 AS depth FROM epoch WHERE id = ?
      UNION ALL SELECT e.id, e.cluster_id, e.continues, line.depth + 1 FROM line
        JOIN epoch AS e ON e.cluster_id = line.cluster_id AND e.epoch = line.continues)
    SELECT id FROM line WHERE depth > 0)`

/** Only the revisions that the continued epoch has get the condition, so the others can still be counted from blocks. */
export function withoutRepeatedRows(range: RevisionRange, { id, resumesAfter }: EpochBounds): RevisionRange[] {
  if (resumesAfter === null) return [range]
  const { sql = '', values = [] } = range.only ?? {}
  const only = { sql: `${sql} AND NOT EXISTS (SELECT 1 FROM ${originalOf('c')})`, values: [...values, id] }
  return [
    { from: range.from, to: minBigInt(range.to, resumesAfter), only },
    { ...range, from: maxBigInt(range.from, resumesAfter + 1n) },
  ]
}

/** Gives the staged repetitions the times of their originals, in place of estimates. */
export function copyOriginalTimes(statements: Statements, epochId: number): void {
  const original = `SELECT p.at_ms FROM ${originalOf('change')} ORDER BY p.epoch_id LIMIT 1`
  statements.run(`UPDATE change SET at_ms = coalesce((${original}), at_ms) WHERE epoch_id = ?`).run(epochId, epochId)
}
