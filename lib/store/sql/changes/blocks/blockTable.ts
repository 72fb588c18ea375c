import { randomInt } from 'node:crypto'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { type ColumnName, columnCodecs, type Numbers } from '../../../block/columns'
import { gramFilterOf, gramTypeOf } from '../../../block/grams'
import { Kinds } from '../../../block/kinds'
import { encodeWords, type Postings } from '../../../block/words'
import { readVarint, readVarints, varintsOf } from '../../../value/varint'
import { blob, int, int64, mapped } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { type Block, type BlockHead, indexedWord, type PartName } from './block'
import type { BuiltBlock } from './buildBlock'

/** Converts blocks to rows of `change_block`, and back. */

export const columnNames = Object.keys(columnCodecs) as ColumnName[]

/** The size comes first, so that unpacking needs one buffer. */
const pack = (bytes: Uint8Array) => Buffer.concat([varintsOf([bytes.length]), zstdCompressSync(bytes)])

function unpack(packed: Uint8Array): Uint8Array {
  const { value: size, end } = readVarint(packed, 0)
  return zstdDecompressSync(packed.subarray(end), { chunkSize: size + 64, maxOutputLength: size + 1 })
}

export const headColumns = {
  epochId: int,
  after: int64('after_revision'),
  through: int64,
  stamp: int,
  firstMs: int,
  lastMs: int,
  changes: int,
  kinds: mapped(blob('kinds'), Kinds.decode),
  unindexedKinds: mapped(blob.orNull('unindexed_kinds'), (bytes) => bytes && [...readVarints(bytes)]),
}

/** Returns the blocks with these parts. It leaves out those that have been deleted or replaced since their heads were read. */
export function openStored(statements: Statements, heads: readonly BlockHead[], names: readonly PartName[]) {
  const opened = new Map<number | null, Block>()
  if (heads[0] === undefined) return opened
  const byStamp = new Map(heads.map((head) => [head.stamp, head]))
  const parts: Partial<Record<PartName, typeof blob.orNull>> = Object.fromEntries(
    names.map((one) => [one, blob.orNull]),
  )
  const rows = statements
    .select({ stamp: int, packed: parts })
    .from(`change_block WHERE epoch_id = ? AND through ${statements.dialect.inIntegers}`)
    .all(heads[0].epochId, `[${heads.map(({ through }) => through).join()}]`)
  for (const { stamp, packed } of rows) {
    const head = byStamp.get(stamp)
    if (head !== undefined) opened.set(stamp, withParts(head, packed))
  }
  return opened
}

function withParts(head: BlockHead, packed: Partial<Record<PartName, Uint8Array | null>>): Block {
  const parts = new Map<PartName, Uint8Array>()
  const columns = new Map<ColumnName, Numbers>()
  const partOf = (name: PartName) =>
    parts.getOrInsertComputed(name, () => {
      const bytes = packed[name]
      if (bytes === undefined) throw new TypeError(`the block was opened without its part ${name}`)
      return bytes === null ? encodeWords(new Map()) : unpack(bytes)
    })
  return {
    ...head,
    column: (name) => columns.getOrInsertComputed(name, () => columnCodecs[name].decode(partOf(name))),
    words: partOf,
  }
}

/** A bit for the type of each change. */
function typesOfRows(block: Block): (row: number) => number {
  const types = block.kinds.map(({ code }) => 1 << gramTypeOf(code))
  const kindOfRow = block.column('kindOfRow')
  return (row) => types[kindOfRow[row] ?? 0] ?? 0
}

export function rowOfBlock(block: BuiltBlock) {
  const keys = block.column('keyIds').length
  const keyOfRow = block.column('keyOfRow')
  const summaryOfRow = block.column('summaryOfRow')
  const typeOf = typesOfRows(block)
  const typesOfTexts = new Uint8Array(keys + block.changes)
  const add = (text: number, row: number) => {
    typesOfTexts[text] = (typesOfTexts[text] ?? 0) | typeOf(row)
  }
  for (let row = 0; row < block.changes; row++) {
    add(keyOfRow[row] ?? 0, row)
    add(keys + (summaryOfRow[row] ?? 0), row)
  }
  const { epochId, after: afterRevision, through, firstMs, lastMs, changes } = block
  return {
    ...{ epochId, afterRevision, through, stamp: randomInt(2 ** 47), firstMs, lastMs, changes },
    kinds: block.kinds.encode(),
    ...Object.fromEntries(columnNames.map((name) => [name, pack(columnCodecs[name].encode(block.column(name)))])),
    words: pack(block.words('words')),
    grams: gramFilterOf(block.postings(), (text) => typesOfTexts[text] ?? 0),
  }
}

/** The columns with the words of edited lines. The texts of `postings` are the block's rows. */
export function rowOfLines(block: Block, postings: Postings) {
  const kindOfRow = block.column('kindOfRow')
  const left = block.kinds.map((_, index) => block.kinds.changesOf(index))
  for (const row of postings.get(indexedWord) ?? []) {
    const kind = kindOfRow[row] ?? 0
    left[kind] = (left[kind] ?? 0) - 1
  }
  return {
    unindexedKinds: varintsOf([...left.keys()].filter((kind) => left[kind] !== 0)),
    lineGrams: gramFilterOf(postings, typesOfRows(block)),
    lineWords: pack(encodeWords(postings)),
  }
}

type Lines = ReturnType<typeof rowOfLines>
const noLines: Record<keyof Lines, null> = { unindexedKinds: null, lineGrams: null, lineWords: null }

export function insertBlock(statements: Statements, row: ReturnType<typeof rowOfBlock>, lines?: Lines): void {
  statements
    .insert(
      'change_block',
      `epoch_id, through, after_revision, stamp, first_ms, last_ms, changes, unindexed_kinds, kinds, line_grams, grams,
       kind_of_row, key_ids, key_of_row, offsets, ordinals, times, sizes, summary_of_row, line_words, words`,
    )
    .save({ ...row, ...(lines ?? noLines) })
}

/** It changes nothing if the block has been deleted or replaced. */
export function updateLines(statements: Statements, { epochId, through, stamp }: BlockHead, lines: Lines): void {
  statements
    .run(`UPDATE change_block SET unindexed_kinds = ?, line_grams = ?, line_words = ?
      WHERE epoch_id = ? AND through = ? AND stamp = ?`)
    .run(lines.unindexedKinds, lines.lineGrams, lines.lineWords, epochId, through, stamp)
}
