import type { Cell, Database, Query, Row, Statement } from './database'

export type { Cell, Insert, Query, Row } from './database'

/**
 * Prepared once, used for as long as the connection lives. Rows come as arrays; integers as bigint where `big` is
 * asked for (revisions, ids), because a double would lose the upper bits.
 */
export interface Statements {
  /** Each statement is a way to a server and back: fewer and greater ones are quicker. */
  readonly isRemote: boolean
  readonly inTurn: Database['inTurn']
  readonly inserter: Database['inserter']
  readonly reading: Database['reading']
  readonly together: Database['together']
  /** The rows of a query for each item, with one way to a server and one lock of a file. */
  each<T>(items: readonly T[], queryOf: (item: T) => Query): Row[][]
  /** For reading rows whose integers are small. */
  raw(sql: string): Statement
  /** The same with every integer as bigint. */
  big(sql: string): Statement
  /** For writing. */
  run(sql: string): Statement
}

/** Reads build their SQL from filters: the shapes are few, the bound is for safety. */
const keptStatements = 500

export function createStatements(db: Database): Statements {
  const [small, big] = [new Map<string, Statement>(), new Map<string, Statement>()]
  const remember = (sql: string, bigIntegers: boolean) => {
    const kept = bigIntegers ? big : small
    const known = kept.get(sql)
    if (known !== undefined) return known
    if (kept.size >= keptStatements) kept.clear()
    const made = db.prepare(sql, bigIntegers)
    kept.set(sql, made)
    return made
  }
  return {
    isRemote: db.engine === 'postgresql',
    inTurn: db.inTurn,
    inserter: db.inserter,
    reading: db.reading,
    together: db.together,
    each: (items, queryOf) => db.reading(() => [...db.together(items.map(queryOf))]),
    raw: (sql) => remember(sql, false),
    big: (sql) => remember(sql, true),
    run: (sql) => remember(sql, false),
  }
}

/** Casts of cells, each with its check: a mismatch is a bug in a statement, so it is loud. */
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

export function bytesOrNull(cell: Cell | undefined): Buffer | null {
  return cell === null ? null : bytesOf(cell)
}
