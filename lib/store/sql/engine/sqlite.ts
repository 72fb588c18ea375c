import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite'
import type { Cell, Database, Insert, OpenOptions, Row, Statement } from './database'
import { nextTurn, throwIfCancelled } from './readTurns'
import { createRowBuffer } from './rowBuffer'
import { createTransactionGuard, type TransactionGuard } from './transactionGuard'

/** Implements `Database` on SQLite. No other file imports the driver (see docs/adr/0015-postgresql.md). */

/** Bulk inserts use one prepared statement for each power of two up to this number of rows. */
const rowsPerStatement = 64

export function openSqlite(path: string, { readOnly = false, busyTimeoutMs }: OpenOptions): Database {
  const db = new DatabaseSync(path, { readOnly, timeout: busyTimeoutMs })
  const guard = createTransactionGuard('sqlite')
  const buffer = createRowBuffer(
    rowsPerStatement,
    createRowStore((sql) => new PreparedStatement(db, sql, true, guard)),
  )
  const prepare = guard.wrap(
    (sql: string, bigIntegers: boolean = false): Statement =>
      new PreparedStatement(db, sql, bigIntegers, guard, buffer.flush),
  )
  const number = (sql: string) => Number(prepare(sql).get()?.[0])
  const exec = guard.wrap((sql: string) => {
    buffer.flush()
    db.exec(sql)
  })
  return {
    engine: 'sqlite',
    get open() {
      return db.isOpen
    },
    prepare,
    inserter: (insert) => guard.wrap(buffer.inserter(insert)),
    exec,
    *batch(queries) {
      for (const [statement, ...values] of queries) yield statement.all(...values)
    },
    writeTransaction: (work) =>
      guard.transaction({
        begin: () => db.exec('BEGIN IMMEDIATE'),
        work,
        commit: () => exec('COMMIT'),
        rollBack() {
          buffer.drop()
          // Some errors, such as a full disk, have already rolled the transaction back.
          if (db.isTransaction) db.exec('ROLLBACK')
        },
      }),
    onRollback: guard.onRollback,
    readTransaction(work) {
      if (guard.isOpen || db.isTransaction) return work()
      db.exec('BEGIN')
      try {
        const result = work()
        db.exec('COMMIT')
        return result
      } finally {
        // A transaction that stayed open would keep its snapshot, and show no later commit.
        if (db.isTransaction) db.exec('ROLLBACK')
      }
    },
    lock: () => undefined,
    hasTable: (name) =>
      prepare(`SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?`).get(name) !== undefined,
    tables: () =>
      prepare("SELECT name FROM sqlite_master WHERE type = 'table'")
        .all()
        .map(([table]) => {
          // Hidden columns are generated and cannot be written.
          const columns = prepare('SELECT name, pk FROM pragma_table_xinfo(?) WHERE hidden = 0 ORDER BY cid').all(table)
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
    close: () => void (db.isOpen && db.close()),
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

function createRowStore(prepare: (sql: string) => Statement): (insert: Insert, cells: Cell[]) => void {
  const prepared = new WeakMap<Insert, Statement[]>()
  return (insert, cells) => {
    const byRows = prepared.get(insert) ?? []
    prepared.set(insert, byRows)
    const width = insert.columns.length
    for (let from = 0, rows = rowsPerStatement; from < cells.length; from += rows * width) {
      while (rows * width > cells.length - from) rows /= 2
      const statement = byRows[rows] ?? prepare(insertSql(insert, rows))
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

class PreparedStatement implements Statement {
  readonly #sql: string
  readonly #statement: StatementSync
  readonly #expected: number
  readonly #guard: TransactionGuard
  readonly #beforeUse: (() => void) | undefined

  constructor(db: DatabaseSync, sql: string, bigIntegers: boolean, guard: TransactionGuard, beforeUse?: () => void) {
    this.#guard = guard
    this.#beforeUse = beforeUse
    this.#sql = sql
    // SQLite recompiles a statement whenever a bare LIMIT parameter is bound. The `+` prevents that.
    this.#statement = db.prepare(sql.replaceAll('LIMIT ?', 'LIMIT +?'), {
      returnArrays: true,
      readBigInts: bigIntegers,
    })
    const found = sql.match(placeholders) ?? []
    this.#expected = found.some((one) => one.startsWith('@')) ? 1 : found.filter((one) => one === '?').length
  }

  run(...values: unknown[]) {
    const { changes, lastInsertRowid } = this.#guard.statement(() => this.#statement.run(...this.#checked(values)))
    return { changes: Number(changes), lastInsertRowid }
  }

  // The driver's types describe objects, also with `returnArrays`.
  get(...values: unknown[]) {
    return this.#guard.statement(() => this.#statement.get(...this.#checked(values))) as unknown as Row | undefined
  }

  all(...values: unknown[]) {
    return this.#guard.statement(() => this.#statement.all(...this.#checked(values))) as unknown as Row[]
  }

  *iterate(...values: unknown[]) {
    const rows = this.#guard.statement(() => this.#statement.iterate(...this.#checked(values)))
    const next = this.#guard.wrap(() => rows.next())
    try {
      for (let step = next(); !step.done; step = next()) yield step.value as unknown as Row
    } finally {
      rows.return?.()
    }
  }

  columns() {
    return this.#statement.columns()
  }

  /** The driver binds a missing value as NULL, which would hide bugs. It checks the types itself. */
  #checked(values: unknown[]): SQLInputValue[] {
    throwIfCancelled()
    this.#beforeUse?.()
    if (values.length !== this.#expected || values.includes(undefined))
      throw new TypeError(`missing or extra SQL parameters, expected ${this.#expected}: ${this.#sql}`)
    return values as SQLInputValue[]
  }
}
