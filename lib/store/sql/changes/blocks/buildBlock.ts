import type { ColumnName, Numbers } from '../../../block/columns'
import { codeBits, collectKinds, markBits } from '../../../block/kinds'
import { encodeWords, type Postings } from '../../../block/words'
import { text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { Block, BlockRange } from './block'
import { headingsOf } from './headings'

/** `AND …` terms on `change c` and `key k`. */
export interface SqlCondition {
  readonly sql: string
  readonly values: readonly unknown[]
}

export const noCondition: SqlCondition = { sql: '', values: [] }

export const allOf = (...conditions: readonly (SqlCondition | undefined)[]): SqlCondition => ({
  sql: conditions.map((one) => one?.sql ?? '').join(' '),
  values: conditions.flatMap((one) => one?.values ?? []),
})

/** What a block that is built for one read can leave out. */
export interface BlockContent {
  readonly only: SqlCondition
  /** The index that finds those changes. */
  readonly index?: string | undefined
  readonly withAuthors: boolean
}

const everything: BlockContent = { only: noCondition, withAuthors: true }

const numberSql = {
  offset: 'c.revision - ?',
  ordinal: 'c.ordinal',
  keyId: 'c.key_id',
  atMs: 'c.at_ms',
  size: 'c.value_bytes',
  summaryId: 'coalesce(c.summary_id, 0)',
  resourceId: 'coalesce(k.resource_id, 0)',
  namespaceId: 'coalesce(k.namespace_id, 0)',
  managerId: 'coalesce(c.manager_id, 0)',
  code: `c.kind & ${codeBits}`,
  marks: `coalesce(c.marks, 0) & ${markBits}`,
  whoId: 'coalesce(m.who_id, 0)',
}
type Field = keyof typeof numberSql
const fields = Object.keys(numberSql) as Field[]

/** Reads the changes as one cell of numbers, because an object for each would take most of the time. */
function readColumns(statements: Statements, range: BlockRange, { only, index, withAuthors }: BlockContent) {
  const { lookupJoin, leftLookupJoin, indexedBy } = statements.dialect
  const expressions = Object.values(withAuthors ? numberSql : { ...numberSql, whoId: '0' })
  const authors = leftLookupJoin('audit_match', 'm', 'm.epoch_id = c.epoch_id AND m.revision = c.revision')
  // With a limit, neither engine drops the order of the subquery.
  const list = statements
    .select(text.orNull("string_agg(line, ',')"))
    .from(`(SELECT concat_ws(',', ${expressions.join(', ')}) AS line
      FROM change AS c ${index ? indexedBy(index) : ''} ${lookupJoin('key', 'k', 'k.id = c.key_id')} ${withAuthors ? authors : ''}
      WHERE c.epoch_id = ? AND c.revision > ? AND c.revision <= ? ${only.sql}
      ORDER BY c.revision, c.ordinal LIMIT ${2 ** 31 - 1}) AS found`)
    .get(range.after, range.epochId, range.after, range.through, ...only.values)
  const numbers: number[] = JSON.parse(`[${list ?? ''}]`)
  const changes = numbers.length / fields.length
  const columns = fields.map((field, start) => {
    const column = new Float64Array(changes)
    for (let row = 0; row < changes; row++) column[row] = numbers[row * fields.length + start] ?? 0
    return [field, column] as const
  })
  return Object.fromEntries(columns) as Record<Field, Float64Array>
}

export interface BuiltBlock extends Block {
  /** The words of its keys and summaries. */
  postings(): Postings
}

/** The indexer stores the result, `verify` compares it, and a reader uses it where no block is stored. */
export function buildBlock(statements: Statements, range: BlockRange, content = everything): BuiltBlock {
  const rows = readColumns(statements, range, content)
  const changes = rows.offset.length
  const { kinds, kindOfRow } = collectKinds(rows, changes)
  const firstMs = rows.atMs[0] ?? 0
  const keys = once(() => distinct(rows.keyId))
  const headings = once(() => headingsOf(statements, range, keys().values, rows))
  const columns: Record<ColumnName, () => Numbers> = {
    kindOfRow: () => kindOfRow,
    keyIds: () => keys().values,
    keyOfRow: () => keys().indexes,
    offsets: () => rows.offset,
    ordinals: () => rows.ordinal,
    times: once(() => rows.atMs.map((atMs) => atMs - firstMs)),
    sizes: () => rows.size,
    summaryOfRow: () => headings().summaryOfRow,
  }
  const words = { words: once(() => encodeWords(headings().postings)), lineWords: () => encodeWords(new Map()) }
  return {
    epochId: range.epochId,
    after: range.after,
    through: range.through,
    stamp: null,
    firstMs,
    lastMs: rows.atMs.at(-1) ?? 0,
    changes,
    kinds,
    unindexedKinds: null,
    column: (name) => columns[name](),
    words: (name) => words[name](),
    postings: () => headings().postings,
  }
}

/** The distinct numbers in ascending order, and the index of each number among them. */
function distinct(numbers: Float64Array) {
  const values = Float64Array.from(new Set(numbers)).sort()
  const indexOf = new Map<number, number>()
  for (const [index, value] of values.entries()) indexOf.set(value, index)
  return { values, indexes: numbers.map((value) => indexOf.get(value) ?? 0) }
}

function once<T extends object>(create: () => T): () => T {
  let value: T | undefined
  return () => {
    value ??= create()
    return value
  }
}
