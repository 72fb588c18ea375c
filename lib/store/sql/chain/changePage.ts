import type { Integer } from '../../value/integer'
import { blob, flag, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { fetchedBytes } from '../values/valueReader'
import { type ChainPosition, isNotLate } from './chainRows'
import type { EpochFacts } from './historyHead'

/**
 * Reads changes and their encoded values as one text of numbers and two strings of bytes for each page. The driver takes
 * several times as long to return the same cells as rows.
 */

const changesPerPage = 2_048

/** `isRegular` is false if `sql` hides something about the cell that a reader of rows would reject. */
interface Field {
  readonly sql: string
  readonly isRegular: string
}

const asInteger = (column: string) => `CAST(${column} AS BIGINT)`
const computed = (sql: string): Field => ({ sql, isRegular: 'true' })
const required = (column: string): Field => ({
  sql: `coalesce(${asInteger(column)}, 0)`,
  isRegular: `${column} = ${asInteger(column)}`,
})
/** NULL is read as 0. */
const optional = (column: string): Field => ({
  sql: required(column).sql,
  isRegular: `(${column} IS NULL OR ${required(column).isRegular} AND ${column} <> 0)`,
})
const ofValue = ({ sql, isRegular }: Field): Field => ({ sql, isRegular: `(v.id IS NULL OR ${isRegular})` })

const lengthOf = (column: string) => computed(`CASE WHEN ${column} IS NULL THEN -1 ELSE length(${column}) END`)
const includedBytes = (column: string) =>
  `CASE WHEN ${column} IS NOT NULL AND length(${column}) <= ${fetchedBytes} THEN ${column} END`

const fields = {
  revision: required('c.revision'),
  ordinal: required('c.ordinal'),
  keyId: required('c.key_id'),
  // These four are bits of `kind`, so they are integers whatever it contains.
  op: computed(asInteger('c.op')),
  significance: computed(asInteger('c.significance')),
  origin: computed(asInteger('c.origin')),
  atSource: computed('c.kind >> 6'),
  atMs: required('c.at_ms'),
  createRevision: required('c.create_revision'),
  version: required('c.version'),
  valueBytes: required('c.value_bytes'),
  leaseId: optional('c.lease_id'),
  managerId: optional('c.manager_id'),
  summaryId: optional('c.summary_id'),
  // The first test runs once per page, and saves a lookup per row in most histories.
  isLate: computed(`CASE WHEN NOT EXISTS (SELECT 1 FROM late_change) OR ${isNotLate} THEN 0 ELSE 1 END`),
  fingerprintBytes: lengthOf('c.fingerprint'),
  valueId: optional('c.value_id'),
  valueHash: ofValue(required('v.hash')),
  encoding: ofValue(required('v.encoding')),
  baseId: optional('v.base_id'),
  aidId: optional('v.aid_id'),
  encodedBytes: lengthOf('v.bytes'),
}

/** The place of each field within a row. */
export const field = Object.fromEntries(Object.keys(fields).map((name, at) => [name, at])) as {
  readonly [Name in keyof typeof fields]: number
}
const width = Object.keys(fields).length

/** Only SQLite can store a cell of another type than its column's. */
const sqliteTypes = [
  `(c.fingerprint IS NULL OR typeof(c.fingerprint) = 'blob')`,
  `(v.id IS NULL OR typeof(v.bytes) = 'blob')`,
  `(c.marks IS NULL OR typeof(c.marks) = 'integer')`,
  `(c.holders IS NULL OR typeof(c.holders) = 'text')`,
]

const comma = 0x2c
const minus = 0x2d
const zero = 0x30

/** One page of an epoch's changes in the order of their positions, including late ones. It is reused for each page. */
export class ChangePage {
  rows = 0
  /** Whether every cell has the type of its column. The numbers of other cells are only approximate. */
  isRegular = true
  /** The encoded values, one after the other. */
  values: Uint8Array = new Uint8Array(0)
  fingerprints: Uint8Array = new Uint8Array(0)
  readonly #numbers = new Float64Array(changesPerPage * width)
  /** The cells that a double cannot hold exactly, by their index. */
  readonly #wide = new Map<number, bigint>()
  readonly #select

  constructor(statements: Statements) {
    const all = Object.values(fields)
    const isRegular = [...all.map((one) => one.isRegular), ...(statements.isRemote ? [] : sqliteTypes)].join(' AND ')
    const joined = (column: string) =>
      blob.orNull(statements.isRemote ? `string_agg(${column}, '')` : `CAST(string_agg(${column}, '') AS BLOB)`)
    this.#select = statements
      .select({
        numbers: text.orNull(`string_agg(line, ',')`),
        values: joined('encoded'),
        fingerprints: joined('fingerprint'),
        isIrregular: flag('max(irregular)'),
      })
      .from(`(SELECT concat_ws(',', ${all.map(({ sql }) => sql).join(', ')}) AS line,
          ${includedBytes('v.bytes')} AS encoded,
          ${includedBytes('c.fingerprint')} AS fingerprint,
          CASE WHEN ${isRegular} THEN 0 ELSE 1 END AS irregular
        FROM change AS c ${statements.dialect.leftLookupJoin('value', 'v', 'v.id = c.value_id')}
        WHERE c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?) AND c.revision <= ?
        ORDER BY c.revision, c.ordinal LIMIT ${changesPerPage}) AS page`)
  }

  get isLast(): boolean {
    return this.rows < changesPerPage
  }

  /** Loads the changes that follow a position, up to the epoch's cursor. */
  load({ id, cursor }: EpochFacts, after: ChainPosition): void {
    const found = this.#select.get(id, after.revision, after.ordinal, cursor)
    this.isRegular = !found?.isIrregular
    this.values = new Uint8Array(found?.values ?? [])
    this.fingerprints = found?.fingerprints ?? Buffer.alloc(0)
    this.#wide.clear()
    this.rows = found?.numbers ? this.#parse(Buffer.from(`${found.numbers},`, 'latin1')) / width : 0
  }

  /** Rounds like `Number(bigint)`. */
  number(row: number, place: number): number {
    return this.#numbers[row * width + place] ?? 0
  }

  /** It is exact, and has the form of `compactInteger`. */
  integer(row: number, place: number): Integer {
    const number = this.number(row, place)
    return Math.abs(number) <= Number.MAX_SAFE_INTEGER ? number : (this.#wide.get(row * width + place) ?? number)
  }

  /** The length of a value or a fingerprint. It is -1 if there is none, or if it is too large to be included. */
  includedBytes(row: number, place: number): number {
    const length = this.number(row, place)
    return length <= fetchedBytes ? length : -1
  }

  positionOf(row: number): ChainPosition {
    return { revision: BigInt(this.integer(row, field.revision)), ordinal: this.number(row, field.ordinal) }
  }

  /** Parses integers that each end with a comma, and returns their count. */
  #parse(list: Buffer): number {
    const numbers = this.#numbers
    let count = 0
    for (let at = 0; at < list.length; at++) {
      const start = at
      const isNegative = list[at] === minus
      if (isNegative) at++
      let value = 0
      for (let byte = list[at] ?? comma; byte !== comma; byte = list[++at] ?? comma) value = value * 10 + (byte - zero)
      if (value > Number.MAX_SAFE_INTEGER) {
        const wide = BigInt(list.toString('latin1', start, at))
        this.#wide.set(count, wide)
        numbers[count++] = Number(wide)
      } else numbers[count++] = isNegative ? -value : value
    }
    return count
  }
}
