import { DatabaseSync, type DatabaseSyncInstance, type StatementSyncInstance } from '@photostructure/sqlite'
import { nativeCall } from '@/lib/core/system/nativeCalls'
import { traced } from '@/lib/core/tracing'
import type { Cell, Database, Insert, OpenOptions, Row, Statement } from './database'
import { nextTurn, throwIfCancelled } from './readTurns'
import { createRowBuffer } from './rowBuffer'

/** Implements `Database` on SQLite. No other file imports the driver (see docs/adr/0015-postgresql.md). */

/** Bulk inserts use one prepared statement for each power of two up to this number of rows. */
const rowsPerStatement = 64

export function openSqlite(path: string, { readOnly = false, busyTimeoutMs }: OpenOptions): Database {
  const db = nativeCall(() => new DatabaseSync(path, { readOnly, timeout: busyTimeoutMs }))
  const exec = (sql: string) => nativeCall(() => db.exec(sql))
  const isInTransaction = () => nativeCall(() => db.isTransaction)
  const number = (sql: string) => Number(new PreparedStatement(db, sql, false).get()?.[0])
  const buffer = createRowBuffer(rowsPerStatement, createRowStore(db))
  return {
    engine: 'sqlite',
    get open() {
      return nativeCall(() => db.isOpen)
    },
    prepare: (sql, bigIntegers = false) => new PreparedStatement(db, sql, bigIntegers, buffer.flush),
    inserter: buffer.inserter,
    exec(sql) {
      buffer.flush()
      exec(sql)
    },
    *batch(queries) {
      for (const [statement, ...values] of queries) yield statement.all(...values)
    },
    writeTransaction: (work) =>
      traced('store transaction', { attributes: { 'db.system.name': 'sqlite' } }, () => {
        exec('BEGIN IMMEDIATE')
        try {
          const result = work()
          buffer.flush()
          exec('COMMIT')
          return result
        } catch (error) {
          buffer.drop()
          // Some errors, such as a full disk, have already rolled the transaction back.
          if (isInTransaction()) exec('ROLLBACK')
          throw error
        }
      }),
    readTransaction(work) {
      if (isInTransaction()) return work()
      exec('BEGIN')
      try {
        return work()
      } finally {
        if (isInTransaction()) exec('COMMIT')
      }
    },
    lock: () => undefined,
    hasTable: (name) =>
      new PreparedStatement(db, `SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?`, false).get(name) !==
      undefined,
    tables: () =>
      new PreparedStatement(db, "SELECT name FROM sqlite_master WHERE type = 'table'", false).all().map(([table]) => {
        // Hidden columns are generated and cannot be written.
        const columns = new PreparedStatement(
          db,
          'SELECT name, pk FROM pragma_table_xinfo(?) WHERE hidden = 0 ORDER BY cid',
          false,
        ).all(table)
        const keys = columns.filter(([, position]) => position !== 0).sort((a, b) => Number(a[1]) - Number(b[1]))
        return {
          table: String(table),
          columns: columns.map(([name]) => String(name)),
          primaryKey: keys.map(([name]) => String(name)),
        }
      }),
    syncSequences: () => undefined,
    clusterId: null,
    ofCluster() {
      throw new TypeError('SQLite has no schemas.')
    },
    onFailover: () => undefined,
    // Freed pages stay in the file and are reused by later writes.
    usage() {
      const pages = number('PRAGMA page_count')
      const free = number('PRAGMA freelist_count')
      const bytes = number('PRAGMA page_size')
      return { databaseBytes: pages * bytes, usedBytes: (pages - free) * bytes }
    },
    tableBytes: (signal) => tableBytes(openSqlite(path, { readOnly: true, busyTimeoutMs }), signal),
    serverMs: () => null,
    close: () => nativeCall(() => void (db.isOpen && db.close())),
  }
}

const pagesPerTurn = 1_000

/** Reads every page, and closes `db`. It needs its own connection, because it keeps a snapshot between its turns. */
async function tableBytes(db: Database, signal?: AbortSignal): Promise<Map<string, number>> {
  const sizes = new Map<string, number>()
  let pages = 0
  try {
    const select = db.prepare(
      'SELECT m.tbl_name, s.pgsize FROM sqlite_master AS m CROSS JOIN dbstat AS s ON s.name = m.name',
    )
    for (const [table, bytes] of select.iterate()) {
      if (signal?.aborted) break
      sizes.set(String(table), (sizes.get(String(table)) ?? 0) + Number(bytes))
      if (++pages % pagesPerTurn === 0) await nextTurn()
    }
    return sizes
  } finally {
    db.close()
  }
}

function createRowStore(db: DatabaseSyncInstance): (insert: Insert, cells: Cell[]) => void {
  const prepared = new WeakMap<Insert, Statement[]>()
  return (insert, cells) => {
    const byRows = prepared.get(insert) ?? []
    prepared.set(insert, byRows)
    const width = insert.columns.length
    for (let from = 0, rows = rowsPerStatement; from < cells.length; from += rows * width) {
      while (rows * width > cells.length - from) rows /= 2
      const statement = byRows[rows] ?? new PreparedStatement(db, insertSql(insert, rows), true)
      byRows[rows] = statement
      statement.run(...cells.slice(from, from + rows * width))
    }
  }
}

/** With OR FAIL, SQLite needs no statement journal. A failure rolls back the entire transaction anyway. */
function insertSql({ table, columns, update }: Insert, rows: number): string {
  const row = `(${columns.map(() => '?').join()})`
  const conflict = update === undefined ? '' : `ON CONFLICT DO UPDATE SET ${update}`
  return `INSERT OR FAIL INTO ${table} (${columns.join()}) VALUES ${Array(rows).fill(row).join()} ${conflict}`
}

/** Matches placeholders. It also matches literals and quoted names, so that their content is skipped. */
const placeholders = /'[^']*'|"[^"]*"|\?|@\w+/g

/** Keeps a reference to the connection, because the driver's statement needs it but does not keep it alive. */
class PreparedStatement implements Statement {
  readonly #db: DatabaseSyncInstance
  readonly #sql: string
  readonly #bigIntegers: boolean
  readonly #statement: StatementSyncInstance
  readonly #expected: number
  readonly #beforeUse: (() => void) | undefined

  constructor(db: DatabaseSyncInstance, sql: string, bigIntegers: boolean, beforeUse?: () => void) {
    this.#beforeUse = beforeUse
    this.#db = db
    this.#sql = sql
    this.#bigIntegers = bigIntegers
    this.#statement = this.#prepare(sql)
    const found = sql.match(placeholders) ?? []
    this.#expected = found.some((one) => one.startsWith('@')) ? 1 : found.filter((one) => one === '?').length
  }

  run(...values: unknown[]) {
    const statement = this.#statementFor(values)
    return nativeCall(() => statement.run(...values))
  }

  get(...values: unknown[]): Row | undefined {
    const statement = this.#statementFor(values)
    return nativeCall(() => statement.get(...values))
  }

  all(...values: unknown[]): Row[] {
    const statement = this.#statementFor(values)
    return nativeCall(() => statement.all(...values))
  }

  *iterate(...values: unknown[]): IterableIterator<Row> {
    const statement = this.#statementFor(values)
    const rows = nativeCall(() => statement.iterate(...values))
    try {
      for (let next = nativeCall(() => rows.next()); !next.done; next = nativeCall(() => rows.next())) yield next.value
    } finally {
      nativeCall(() => rows.return?.())
    }
  }

  columns() {
    return nativeCall(() => this.#statement.columns())
  }

  #prepare(sql: string): StatementSyncInstance {
    // SQLite recompiles a statement whenever a bare LIMIT parameter is bound. The `+` prevents that.
    const options = { returnArrays: true, readBigInts: this.#bigIntegers }
    return nativeCall(() => this.#db.prepare(sql.replaceAll('LIMIT ?', 'LIMIT +?'), options))
  }

  /**
   * Returns the driver's statement for these values, and works around two problems of the driver. The driver binds a
   * missing value as NULL, which would hide bugs, so this throws instead. The driver also truncates text at NUL, so
   * text with a NUL is bound as bytes and cast back.
   */
  #statementFor(values: unknown[]): StatementSyncInstance {
    throwIfCancelled()
    this.#beforeUse?.()
    let isMismatch = values.length !== this.#expected
    let asBytes: Set<number> | null = null
    for (let at = 0; at < values.length; at++) {
      const value = values[at]
      if (value === undefined) isMismatch = true
      if (typeof value !== 'string' || !value.includes('\0')) continue
      values[at] = Buffer.from(value)
      asBytes ??= new Set()
      asBytes.add(at)
    }
    if (isMismatch) throw new TypeError(`missing or extra SQL parameters, expected ${this.#expected}: ${this.#sql}`)
    return asBytes === null ? this.#statement : this.#prepare(withTextAt(this.#sql, asBytes))
  }
}

function withTextAt(sql: string, positions: ReadonlySet<number>): string {
  let at = 0
  return sql.replace(placeholders, (found) => (found === '?' && positions.has(at++) ? 'CAST(? AS TEXT)' : found))
}
