import { firstIndex } from '@/lib/core/firstIndex'
import { int, int64 } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { isEditSql } from '../../retention/horizons'

/**
 * Whatever adds, alters or removes a change below the cursor, or its author, calls one of these in the same transaction.
 * The indexer then builds the blocks again.
 */

/** Deletes the blocks that have any of these revisions. */
export function forgetBlocks(statements: Statements, epochId: number, revisions: readonly bigint[]): void {
  if (revisions.length === 0) return
  const sorted = BigInt64Array.from(revisions).sort()
  const ends = statements
    .select({ after: int64('after_revision'), through: int64 })
    .from('change_block WHERE epoch_id = ? AND through >= ? AND after_revision < ?')
    .all(epochId, sorted[0], sorted.at(-1))
    .flatMap(({ after, through }) => {
      const next = sorted[firstIndex(0, sorted.length, (at) => (sorted[at] ?? 0n) > after)]
      return next !== undefined && next <= through ? [through] : []
    })
  if (ends.length === 0) return
  statements
    .run(`DELETE FROM change_block WHERE epoch_id = ? AND through ${statements.dialect.inIntegers}`)
    .run(epochId, `[${ends.join()}]`)
}

export interface KeyAtRevision {
  readonly keyId: number
  readonly revision: bigint
}

/**
 * For a version that is added, altered or removed. The next edit of its key has the words of the lines that it removed
 * from that version, so the block of that edit is deleted too.
 */
export function forgetBlocksOfVersions(statements: Statements, epochId: number, versions: readonly KeyAtRevision[]) {
  const next = statements.select(int64('revision')).from(`(SELECT revision, significance
    FROM change ${statements.dialect.indexedBy('change_key')} WHERE key_id = ? AND epoch_id = ? AND revision > ?
    ORDER BY revision LIMIT 1) AS c WHERE ${isEditSql('c')}`)
  const edits = statements.each(versions, ({ keyId, revision }) => [next, keyId, epochId, revision]).flat()
  forgetBlocks(statements, epochId, [...versions.map(({ revision }) => revision), ...edits])
}

/** Deletes the blocks from the first to the last of some rows. `rows` is a FROM clause with `epoch_id` and `revision`. */
export function forgetBlocksAround(statements: Statements, rows: string, ...values: unknown[]): void {
  const spans = statements
    .select({ epochId: int, first: int64('min(revision)'), last: int64('max(revision)') })
    .from(`${rows} GROUP BY epoch_id`)
  const remove = statements.run('DELETE FROM change_block WHERE epoch_id = ? AND through >= ? AND after_revision < ?')
  for (const { epochId, first, last } of spans.all(...values)) remove.run(epochId, first, last)
}
