import { fromCode } from '../../codes'
import type { Cell, Row } from './database'

/**
 * Declares the result of a query: the name, SQL expression and decoder of each field. The row type is inferred. For
 * example, `{ expiresMs: int, seq: int('max(seq)') }` selects `expires_ms, max(seq)`. Placeholders in expressions are
 * bound in field order, before those of the FROM clause.
 */

/** Reads one value from one or more adjacent cells. */
export interface SqlColumn<T> {
  /** The SQL expression of each cell. Null selects the column that is named after the field. */
  readonly expressions: readonly (string | null)[]
  /** Whether the statement must return integers as bigint, which is slower. */
  readonly isBig: boolean
  read(row: Row, at: number): T
}

/** One column for a scalar, or named fields, which can be nested. */
export type RowShape = SqlColumn<unknown> | { readonly [field: string]: RowShape }
export type RowOf<S> = S extends SqlColumn<infer T> ? T : { -readonly [Field in keyof S]: RowOf<S[Field]> }

/** A column that is named after its field. Call it to read another SQL expression. */
export type ColumnType<T> = SqlColumn<T> & ((sql: string) => SqlColumn<T>)

export function columnType<T>(decode: (cell: Cell | undefined) => T, isBig = false): ColumnType<T> {
  const read = (row: Row, at: number) => decode(row[at])
  return Object.assign((sql: string) => ({ expressions: [sql], isBig, read }), { expressions: [null], isBig, read })
}

function withNullable<T>(decode: (cell: Cell | undefined) => T, isBig = false) {
  const orNull = columnType((cell) => (cell === null ? null : decode(cell)), isBig)
  return Object.assign(columnType(decode, isBig), { orNull })
}

export const int = withNullable(numberOf)
export const real = withNullable(numberOf)
export const int64 = withNullable(bigOf, true)
export const text = withNullable(textOf)
export const blob = withNullable(bytesOf)
/** NULL reads as false. */
export const flag = columnType((cell) => cell !== null && numberOf(cell) === 1)
export const json = columnType((cell): unknown => JSON.parse(textOf(cell)))
/** Reads a cell without checking its type, for code that must tolerate corruption, such as verification. */
export const unchecked = columnType((cell) => cell ?? null)
/** An enumeration that is stored as an index into `values`. */
export const code = <T extends string>(values: readonly T[]) => columnType((cell) => fromCode(values, numberOf(cell)))

const isColumn = (shape: RowShape): shape is SqlColumn<unknown> => Array.isArray(shape.expressions)
const snakeCase = (field: string) => field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
const selectLists = new WeakMap<RowShape, string>()
const records = new WeakMap<RowShape, SqlColumn<unknown>>()

type Read = SqlColumn<unknown>['read']
const readers = new Map<string, (reads: Read[]) => Read>()

/**
 * Compiles a row reader, because an object literal is several times faster than assigning each field.
 * `new Function` is safe here, because the field names come from our own code.
 */
function compiled(literal: string): (reads: Read[]) => Read {
  const reader =
    readers.get(literal) ?? (new Function('reads', `return (row, at) => ({ ${literal} })`) as (reads: Read[]) => Read)
  readers.set(literal, reader)
  return reader
}

/** Flattens a shape into one column. The result is cached for shapes that are reused. */
export function columnOf<S extends RowShape>(shape: S): SqlColumn<RowOf<S>>
export function columnOf(shape: RowShape): SqlColumn<unknown> {
  if (isColumn(shape)) return shape
  const known = records.get(shape)
  if (known !== undefined) return known
  const expressions: string[] = []
  const fields = Object.entries(shape).map(([name, field]) => {
    const { expressions: own, isBig, read } = columnOf(field)
    const offset = expressions.length
    expressions.push(...own.map((sql) => sql ?? snakeCase(name)))
    return { name, offset, isBig, read }
  })
  const literal = fields
    .map(({ name, offset }, at) => `${JSON.stringify(name)}: reads[${at}](row, at + ${offset})`)
    .join()
  const read = compiled(literal)(fields.map((field) => field.read))
  const column = { expressions, isBig: fields.some(({ isBig }) => isBig), read }
  records.set(shape, column)
  return column
}

/** The SQL between SELECT and FROM. */
export function sqlOf(shape: RowShape): string {
  const known = selectLists.get(shape)
  if (known !== undefined) return known
  const { expressions } = columnOf(shape)
  if (expressions.includes(null)) throw new TypeError('a column outside a record needs an SQL expression')
  const sql = expressions.join(', ')
  selectLists.set(shape, sql)
  return sql
}

/** Qualifies the fields that have no expression of their own with a table alias. */
export function ofTable<S extends Record<string, SqlColumn<unknown>>>(alias: string, columns: S) {
  const fields = Object.entries(columns).map(([name, { expressions, isBig, read }]) => [
    name,
    { expressions: expressions.map((sql) => sql ?? `${alias}.${snakeCase(name)}`), isBig, read },
  ])
  return Object.fromEntries(fields) as { [Field in keyof S]: SqlColumn<RowOf<S[Field]>> }
}

export function mapped<S extends RowShape, T>(shape: S, convert: (value: RowOf<S>) => T): SqlColumn<T> {
  const { expressions, isBig, read } = columnOf(shape)
  return { expressions, isBig, read: (row, at) => convert(read(row, at)) }
}

/** The fields of an outer join: null if the first of them is NULL. */
export function optional<S extends RowShape>(shape: S): SqlColumn<RowOf<S> | null> {
  const { expressions, isBig, read } = columnOf(shape)
  return { expressions, isBig, read: (row, at) => (row[at] === null ? null : read(row, at)) }
}

/** Decodes a row only when it is used. Skipped rows then cost nothing, and a corrupt row does not fail the query. */
export function lazy<S extends RowShape>(shape: S): SqlColumn<() => RowOf<S>> {
  const { expressions, isBig, read } = columnOf(shape)
  return { expressions, isBig, read: (row, at) => () => read(row, at) }
}

/** Parses a JSON cell that may have been tampered with. Returns null if it does not match the schema. */
export function parseStored<T>(schema: { parse(value: unknown): T }, cell: Cell | undefined): T | null {
  try {
    return schema.parse(JSON.parse(textOf(cell)))
  } catch {
    return null
  }
}

/** Checked conversions of cells. A mismatch means a wrong statement or a corrupt row, so they throw. */
export function numberOf(cell: Cell | undefined): number {
  if (typeof cell === 'number') return cell
  if (typeof cell === 'bigint') return Number(cell)
  throw new TypeError(`expected a number, got ${typeof cell}`)
}

export function numberOrNull(cell: Cell | undefined): number | null {
  return cell === null ? null : numberOf(cell)
}

export function bigOf(cell: Cell | undefined): bigint {
  if (typeof cell === 'bigint') return cell
  throw new TypeError(`expected a bigint, got ${typeof cell}`)
}

export function textOf(cell: Cell | undefined): string {
  if (typeof cell === 'string') return cell
  throw new TypeError(`expected text, got ${typeof cell}`)
}

export function textOrNull(cell: Cell | undefined): string | null {
  return cell === null ? null : textOf(cell)
}

export function bytesOf(cell: Cell | undefined): Buffer {
  if (cell instanceof Uint8Array) return Buffer.from(cell.buffer, cell.byteOffset, cell.byteLength)
  throw new TypeError(`expected bytes, got ${typeof cell}`)
}
