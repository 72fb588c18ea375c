import { maxBigInt, minBigInt } from '@/lib/core/int64'
import { bitsOfPart, gramTypes, testedGrams } from '../../../block/grams'
import { int, int64 } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { type Block, type BlockHead, type BlockRange, changesPerBlock, type PartName, type WordsName } from './block'
import { headColumns, openStored } from './blockTable'
import { type BlockContent, buildBlock } from './buildBlock'

/** Provides the blocks of a range of revisions. Where none is stored, it builds them. */

export type Order = 'asc' | 'desc'

export interface BlockQuery {
  readonly epochId: number
  readonly from: bigint
  readonly to: bigint
  readonly order: Order
  /** Whether the reader is likely to stop early, so that the first batches should be small. */
  readonly isBrief: boolean
  readonly content: BlockContent
  /** Stored blocks are not used, because they have more than `content`. */
  readonly isExact: boolean
}

const maxHeads = 256
const firstWindow = 256n
/** A range that is shorter than this is built, because that costs less than opening a stored block. */
const minStoredRange = 32n

/** Yields the heads in batches, in the order of the query. The first and the last can reach beyond its range. */
export function* headsOf(statements: Statements, query: BlockQuery): Generator<BlockHead[]> {
  const { epochId, order } = query
  const isDescending = order === 'desc'
  let { from, to } = query
  const built = createBuilder(statements, query)
  if (query.isExact || to - from < minStoredRange) return yield* built(from, to)
  const select = statements.select(headColumns).from(`change_block
    WHERE epoch_id = @epochId AND through >= @from AND after_revision < @to
      AND through <= coalesce((SELECT min(through) FROM change_block WHERE epoch_id = @epochId AND through >= @to), @to)
    ORDER BY through ${order} LIMIT @limit`)
  for (let limit = query.isBrief ? 4 : maxHeads; from <= to; limit = Math.min(maxHeads, 4 * limit)) {
    const heads = select.all({ epochId, from, to, limit })
    const batch: BlockHead[] = []
    for (const head of heads) {
      // A merge since the last statement can have joined this block with one that was already yielded.
      if (isDescending ? to < query.to && head.through > to : from > query.from && head.after + 1n < from) continue
      if (isDescending ? head.through < to : head.after >= from) {
        yield batch.splice(0)
        yield* isDescending ? built(head.through + 1n, to) : built(from, head.after)
      }
      batch.push(head)
      if (isDescending) to = head.after
      else from = head.through + 1n
    }
    yield batch
    if (heads.length < limit) return yield* built(from, to)
  }
}

function createBuilder(statements: Statements, { epochId, order, isBrief, content }: BlockQuery) {
  const maxWindow = BigInt(changesPerBlock)
  let window = isBrief && content.only.sql.trim() === '' ? firstWindow : maxWindow / 4n
  return function* built(low: bigint, high: bigint): Generator<BlockHead[]> {
    for (let [from, to] = [low, high]; from <= to; window = minBigInt(maxWindow, 4n * window)) {
      const after = order === 'desc' ? maxBigInt(from - 1n, to - window) : from - 1n
      const through = order === 'desc' ? to : minBigInt(to, after + window)
      const block = buildBlock(statements, { epochId, after, through }, content)
      yield block.changes > 0 ? [block] : []
      if (order === 'desc') to = after
      else from = through + 1n
      if (block.changes > 0 || from > to) continue
      // A restore can skip a billion revisions.
      const next = statements
        .select(int64('revision'))
        .from(`change WHERE epoch_id = ? AND revision >= ? AND revision <= ? ORDER BY revision ${order} LIMIT 1`)
        .get(epochId, from, to)
      if (next === undefined) return
      if (order === 'desc') to = next
      else from = next
    }
  }
}

const isBuilt = (head: BlockHead): head is Block => head.stamp === null

/** Reads these parts in one statement. A block that was deleted meanwhile is built, and can have other kinds than its head. */
export function openBlocks(
  statements: Statements,
  heads: readonly BlockHead[],
  names: readonly PartName[],
  content: BlockContent,
): Block[] {
  const stored = openStored(
    statements,
    heads.filter((head) => !isBuilt(head)),
    names,
  )
  return heads.map((head) => (isBuilt(head) ? head : (stored.get(head.stamp) ?? buildBlock(statements, head, content))))
}

const allTypes = -1
/** For each bit of a byte, the bytes that have it. Both engines can search bytes, but only one can test their bits. */
const bytesWithBit = Array.from({ length: 8 }, (_, bit) =>
  Uint8Array.from({ length: 256 }, (_, byte) => byte).filter((byte) => byte & (1 << bit)),
)

/** Returns, for each block, a bit for each type of change that can have a word with this part. */
export function typesWith(statements: Statements, heads: readonly BlockHead[], words: WordsName, part: Buffer) {
  const stored: readonly BlockRange[] = heads.filter((head) => !isBuilt(head))
  const bits = gramTypes.flatMap((type) => bitsOfPart(part, type) ?? [])
  if (stored[0] === undefined || bits.length === 0) return heads.map(() => allTypes)
  const filter = words === 'words' ? 'grams' : 'line_grams'
  const hasBits = Array(testedGrams).fill(`instr(?, substr(${filter}, ? % length(${filter}) + 1, 1)) > 0`).join(' AND ')
  const types = gramTypes.map((type) => `CASE WHEN ${hasBits} THEN ${1 << type} ELSE 0 END`)
  // The filters are large, so the database tests them.
  const rows = statements
    .select({ stamp: int, types: int(types.join(' + ')) })
    .from(`change_block WHERE epoch_id = ? AND through ${statements.dialect.inIntegers}`)
    .all(
      ...bits.flatMap((bit) => [bytesWithBit[bit & 7], bit >> 3]),
      stored[0].epochId,
      `[${stored.map(({ through }) => through).join()}]`,
    )
  const found = new Map<number | null, number>(rows.map((row) => [row.stamp, row.types]))
  return heads.map(({ stamp }) => found.get(stamp) ?? allTypes)
}
