import { minBigInt } from '@/lib/core/int64'
import { codeOf, opCodes } from '../../../codes'
import { flag, int, int64, type RowOf } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { isEditSql } from '../../retention/horizons'
import { type BlockRange, changesPerBlock, maxRevisionsPerBlock } from './block'

/** Decides which revisions get a block, and which blocks are merged. */

/** The newest changes get a small block once they are this many. Until then, each read builds it. */
const minChanges = 2_048
/** Or once a search would have to compare this many values. A large value counts once for every `bytesPerEdit`. */
const minEdits = 200
const bytesPerEdit = 16 * 1024
/** The newest blocks wait until they are this many, or fill one. Otherwise, each would be written again and again. */
const minNewestMerged = 16
/** A block ends early if its edits can have this many bytes of words, because they are indexed in one step. */
const maxEditedBytes = 4 * 1024 * 1024
/** An update that has more is rare, or is not indexed. */
const maxUpdateBytes = 4 * 1024
/** A search unpacks all words of a block. */
const maxMergedWordBytes = 1024 * 1024

const outlineColumns = {
  after: int64('after_revision'),
  through: int64,
  stamp: int,
  changes: int,
  hasLines: flag('unindexed_kinds IS NOT NULL'),
  wordBytes: int('length(words) + coalesce(length(line_words), 0)'),
}
export type BlockOutline = RowOf<typeof outlineColumns>

export const outlinesOf = (statements: Statements, epochId: number): BlockOutline[] =>
  statements.select(outlineColumns).from('change_block WHERE epoch_id = ? ORDER BY through').all(epochId)

/** The ranges that have no block, in order. The last one ends at `limit`, and can be empty. */
export function gapsOf(epochId: number, blocks: readonly BlockOutline[], limit: bigint): BlockRange[] {
  return [...blocks, null].flatMap((next, at) => {
    const after = blocks[at - 1]?.through ?? -1n
    return next === null || next.after > after ? { epochId, after, through: next?.after ?? limit } : []
  })
}

/** The part of a gap that its first block covers. */
export function firstBlockIn(statements: Statements, { epochId, after, through }: BlockRange): BlockRange {
  const revisionAt = (offset: number) =>
    statements
      .select(int64('revision'))
      .from('change WHERE epoch_id = ? AND revision > ? AND revision <= ? ORDER BY revision LIMIT 1 OFFSET ?')
      .get(epochId, after, through, offset)
  const first = revisionAt(0)
  // An empty block can have any length.
  if (first === undefined || first - after > maxRevisionsPerBlock)
    return { epochId, after, through: first === undefined ? through : first - 1n }
  const end = minBigInt(revisionAt(changesPerBlock - 1) ?? through, after + maxRevisionsPerBlock)
  const wordBytes = `CASE WHEN op = ${codeOf(opCodes, 'create')} THEN value_bytes ELSE min(value_bytes, ${maxUpdateBytes}) END`
  const full = statements
    .select(int64('revision'))
    .from(`(SELECT revision, sum(${wordBytes}) OVER (ORDER BY revision) AS so_far
      FROM change AS c ${statements.dialect.indexedBy('change_meant')}
      WHERE epoch_id = ? AND revision > ? AND revision <= ? AND ${isEditSql('c')}) AS edits
      WHERE so_far >= ${maxEditedBytes} ORDER BY revision LIMIT 1`)
    .get(epochId, after, end)
  return { epochId, after, through: full ?? end }
}

/** Whether the changes after the last block are enough for a new one. */
export function isDue(statements: Statements, { epochId, after, through }: BlockRange): boolean {
  const edits = `sum(CASE WHEN ${isEditSql('c')} THEN 1 + value_bytes / ${bytesPerEdit} ELSE 0 END)`
  return (
    statements
      .select(flag(`count(*) >= ${minChanges} OR ${edits} >= ${minEdits}`))
      .from(`(SELECT significance, value_bytes FROM change WHERE epoch_id = ? AND revision > ? AND revision <= ?
        LIMIT ${minChanges}) AS c`)
      .get(epochId, after, through) === true
  )
}

/** The first run of small blocks that should become one. */
export function nextMerge(blocks: readonly BlockOutline[]): readonly BlockOutline[] | null {
  let run: BlockOutline[] = []
  let changes = 0
  let wordBytes = 0
  for (const block of blocks) {
    changes += block.changes
    wordBytes += block.wordBytes
    const fits =
      changes <= changesPerBlock &&
      wordBytes <= maxMergedWordBytes &&
      block.after === run.at(-1)?.through &&
      block.through - (run[0]?.after ?? 0n) <= maxRevisionsPerBlock
    if (fits) run.push(block)
    else if (run.length > 1) return run
    else {
      run = [block]
      changes = block.changes
      wordBytes = block.wordBytes
    }
  }
  return run.length >= minNewestMerged ? run : null
}
