import type { SqlDriverAdapter } from '@prisma/driver-adapter-utils'
import { AppError, badRequest } from '@/lib/core/errors'
import { traced } from '@/lib/core/tracing'
import type { Prisma, PrismaClient } from '../generated/sqlite/client'
import { METADATA_SCOPE } from '../sql/engine/database'
import { databaseErrorKindOf } from '../sql/engine/databaseError'
import { databasePath, engineOf, storeError } from '../sql/engine/openDatabase'
import { transactionPreamble } from '../sql/engine/postgresql/locks'
import { PostgresError } from '../sql/engine/postgresql/postgresError'
import { guardTransactions } from './guardTransactions'
import { connectSqlite } from './sqliteAdapter'

/** The Prisma clients for SQLite and PostgreSQL come from one schema, so this type fits both. */
export type Models = Prisma.TransactionClient

/** Prisma, for the small tables that users edit (ADR 0015). */
export interface MetadataClient {
  readonly engine: 'sqlite' | 'postgresql'
  read<T>(work: (db: Models) => Promise<T>): Promise<T>
  /** Transactions are serialized, also across processes. Rejects with UNREACHABLE if the database stays busy. */
  write<T>(work: (db: Models) => Promise<T>): Promise<T>
  close(): Promise<void>
}

/** The timeout is short because a user is waiting for the response. */
const lockTimeoutMs = 2_000
const transactionLimits = { maxWait: 15_000, timeout: 60_000 }

interface Connection {
  readonly prisma: PrismaClient
  readonly preamble: string | null
}

/** Prisma is loaded only with the first query, because it takes 30 MB and a collector never uses it. */
export function createMetadataClient(databaseUrl: string): MetadataClient {
  const path = databasePath(databaseUrl)
  const engine = engineOf(path)
  let connection: Promise<Connection> | null = null

  async function use<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    connection ??= (engine === 'sqlite' ? sqliteClient(path) : postgresClient(path)).catch((error: unknown) => {
      connection = null
      throw error
    })
    try {
      return await work(await connection)
    } catch (thrown) {
      const error = unwrapped(thrown, engine)
      if (databaseErrorKindOf(error) !== 'busy') throw storeError(path, error)
      throw new AppError('UNREACHABLE', 'The database is busy; try again.', { cause: error })
    }
  }

  return {
    engine,
    read: (work) => use(({ prisma }) => work(prisma)),
    write: (work) =>
      traced('store transaction', { attributes: { 'db.system.name': engine } }, () =>
        use(({ prisma, preamble }) =>
          prisma.$transaction(async (db) => {
            if (preamble !== null) await db.$executeRawUnsafe(preamble)
            return work(db)
          }, transactionLimits),
        ),
      ),
    async close() {
      const opened = await connection?.catch(() => null)
      connection = null
      await opened?.prisma.$disconnect()
    },
  }
}

/** Restores the kind of an adapter's error, which Prisma replaces with one that has only the message, code and `meta`. */
function unwrapped(error: unknown, engine: MetadataClient['engine']): unknown {
  if (!(error instanceof Error) || error.name !== 'PrismaClientKnownRequestError') return error
  const { code, meta } = error as Prisma.PrismaClientKnownRequestError
  if (engine === 'sqlite') return Object.assign(error, { databaseErrorKind: meta?.databaseErrorKind })
  return /^P\d{4}$/.test(code) ? error : new PostgresError(error.message.trim(), code, null)
}

async function sqliteClient(path: string): Promise<Connection> {
  const { PrismaClient } = await import('../generated/sqlite/client')
  return { prisma: new PrismaClient(optionsOf(connectSqlite(path, lockTimeoutMs))), preamble: null }
}

async function postgresClient(url: string): Promise<Connection> {
  const { PrismaClient } = await import('../generated/postgresql/client')
  const adapter = await (await import('./postgresAdapter')).connectPostgres(url)
  const preamble = [
    `SET LOCAL search_path = "${adapter.schema.replaceAll('"', '""')}"`,
    `SET LOCAL lock_timeout = ${lockTimeoutMs}`,
    ...transactionPreamble(METADATA_SCOPE),
  ].join('; ')
  return { prisma: new PrismaClient(optionsOf(adapter)) as unknown as PrismaClient, preamble }
}

const optionsOf = (adapter: SqlDriverAdapter) => ({
  adapter: {
    provider: adapter.provider,
    adapterName: adapter.adapterName,
    connect: async () => guardTransactions(adapter),
  },
  // The other error formats quote source code in their messages.
  errorFormat: 'minimal' as const,
})

/** Prisma returns 64-bit columns as bigint. This converts the `…Ms` fields, because times fit in a number. */
type WithTimes<Row> = {
  [Name in keyof Row]: Name extends `${string}Ms` ? Exclude<Row[Name], bigint> | number : Row[Name]
}

export function withTimes<Row extends object>(row: Row): WithTimes<Row> {
  const fields = Object.entries(row).map(([name, value]) => [
    name,
    name.endsWith('Ms') && value !== null ? Number(value) : value,
  ])
  return Object.fromEntries(fields)
}

export const nameTaken = (what: string, name: string) =>
  badRequest('name', `${what} named ${JSON.stringify(name)} already exists. Choose another name.`)
