import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ArgType,
  type ColumnType,
  ColumnTypeEnum,
  type SqlDriverAdapter,
  type SqlQuery,
  type SqlQueryable,
} from '@prisma/driver-adapter-utils'
import type { Cell, Database } from '../sql/engine/database'
import { databaseErrorKindOf } from '../sql/engine/databaseError'
import { openForReading } from '../sql/engine/openDatabase'
import { openSqlite } from '../sql/engine/sqlite'

const lockRetryMs = 10

/**
 * Connects Prisma to our SQLite driver, for which no official adapter exists (ADR 0015). Each transaction has its own
 * connection, so other reads neither see its uncommitted rows nor wait for it.
 */
export function connectSqlite(path: string, lockTimeoutMs: number): SqlDriverAdapter {
  const reader = openForReading(path)
  return {
    ...queryable(reader),
    executeScript: () => Promise.reject(new TypeError('Prisma does not run the migrations.')),
    async startTransaction() {
      const untilMs = performance.now() + lockTimeoutMs
      const db = openSqlite(path, { busyTimeoutMs: 0 })
      try {
        while (!begin(db, performance.now() < untilMs)) await sleep(lockRetryMs)
      } catch (error) {
        db.close()
        throw error
      }
      // Prisma sends COMMIT or ROLLBACK itself, so `commit` and `rollback` only have to close the connection.
      const close = async () => db.close()
      return { ...queryable(db), options: { usePhantomQuery: false }, commit: close, rollback: close }
    },
    dispose: async () => reader.close(),
  }
}

/**
 * Starts a write transaction. Returns false if the database is busy and `mayRetry` is set.
 * The caller retries asynchronously, because SQLite's own busy timeout would block the thread.
 */
function begin(db: Database, mayRetry: boolean): boolean {
  try {
    db.exec('PRAGMA synchronous = FULL; BEGIN IMMEDIATE')
    return true
  } catch (error) {
    if (mayRetry && databaseErrorKindOf(error) === 'busy') return false
    throw error
  }
}

function queryable(db: Database): SqlQueryable {
  const valuesOf = ({ args, argTypes }: SqlQuery) => args.map((value, at) => parameterOf(value, argTypes[at]))
  const run = (query: SqlQuery) => Number(db.prepare(query.sql).run(...valuesOf(query)).changes)
  function read(query: SqlQuery) {
    const statement = db.prepare(query.sql, true)
    const columns = statement.columns?.() ?? []
    return {
      rows: statement.all(...valuesOf(query)).map((row) => row.map(resultOf)),
      columnNames: columns.map(({ name }) => name),
      columnTypes: columns.map(({ type }) => columnTypeOf(type)),
    }
  }
  return {
    provider: 'sqlite',
    adapterName: 'etcdscope',
    queryRaw: (query) => Promise.try(read, query).catch(withKind),
    executeRaw: (query) => Promise.try(run, query).catch(withKind),
  }
}

/** Prisma replaces an error of the driver, and keeps only its message, its code and `meta`. */
function withKind(error: unknown): never {
  throw error instanceof Error
    ? Object.assign(error, { meta: { databaseErrorKind: databaseErrorKindOf(error) } })
    : error
}

/** Prisma passes large integers as text, and bytes as base64. */
function parameterOf(value: unknown, type: ArgType | undefined): unknown {
  if (typeof value === 'boolean') return value ? 1 : 0
  if (typeof value !== 'string') return value
  if (type?.scalarType === 'bytes') return Buffer.from(value, 'base64')
  return type?.scalarType === 'int' || type?.scalarType === 'bigint' ? BigInt(value) : value
}

const columnTypes: Readonly<Record<string, ColumnType>> = {
  INTEGER: ColumnTypeEnum.Int32,
  BIGINT: ColumnTypeEnum.Int64,
  BOOLEAN: ColumnTypeEnum.Boolean,
  REAL: ColumnTypeEnum.Double,
  TEXT: ColumnTypeEnum.Text,
  BLOB: ColumnTypeEnum.Bytes,
}

/** An expression has no declared type. The only expressions that Prisma selects here are counts. */
function columnTypeOf(declared: string | null): ColumnType {
  const type = declared === null ? ColumnTypeEnum.Int64 : columnTypes[declared.toUpperCase()]
  if (type === undefined) throw new TypeError(`The Prisma adapter does not support the column type ${declared}.`)
  return type
}

/** Returns an integer as text if a double cannot hold it. Prisma accepts both forms. */
function resultOf(cell: Cell): unknown {
  if (typeof cell !== 'bigint') return cell
  const number = Number(cell)
  return Number.isSafeInteger(number) ? number : String(cell)
}
