import { dirname } from 'node:path'
import { PrismaPg } from '@prisma/adapter-pg'
import {
  isDriverAdapterError,
  type SqlDriverAdapter,
  type SqlQuery,
  type SqlQueryable,
} from '@prisma/driver-adapter-utils'
import pg from 'pg'
import postgres from 'postgres'
import { connectionOf } from '../sql/engine/postgresql/connectionUrl'
import { decodeStoredText, storedText } from '../sql/engine/postgresql/messages'
import { PostgresError } from '../sql/engine/postgresql/postgresError'

const queryTimeoutMs = 60_000
const maxConnections = 4

/**
 * Wraps Prisma's official adapter so that it behaves like the store's other connections. It finds the primary among
 * several hosts, finds it again after a failover, and escapes the NUL character.
 */
export async function connectPostgres(url: string): Promise<SqlDriverAdapter & { readonly schema: string }> {
  const first = await findServer(url)
  const { schema } = first
  const open = ({ config }: Server) => new PrismaPg(config, { schema }).connect()
  let current: Promise<SqlDriverAdapter> | null = open(first)

  async function dispose(): Promise<void> {
    const old = current
    current = null
    await old?.then((adapter) => adapter.dispose()).catch(() => undefined)
  }

  async function attempt<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (thrown) {
      const error = errorOf(thrown)
      if (error.databaseErrorKind === 'unavailable' || error.databaseErrorKind === 'read-only') void dispose()
      throw error
    }
  }

  const adapter = () => {
    current ??= findServer(url).then(open)
    return current
  }
  const queryable = (target: () => Promise<SqlQueryable>): SqlQueryable => ({
    provider: 'postgres',
    adapterName: '@prisma/adapter-pg',
    async queryRaw(query) {
      const result = await attempt(async () => (await target()).queryRaw(escaped(query)))
      const rows = result.rows.map((row) =>
        row.map((cell) => (typeof cell === 'string' ? decodeStoredText(cell) : cell)),
      )
      return { ...result, rows }
    },
    executeRaw: (query) => attempt(async () => (await target()).executeRaw(escaped(query))),
  })

  return {
    ...queryable(adapter),
    schema,
    dispose,
    getConnectionInfo: () => ({ schemaName: schema, supportsRelationJoins: true }),
    executeScript: () => Promise.reject(new TypeError('Prisma does not run the migrations.')),
    async startTransaction(level) {
      const own = await attempt(async () => (await adapter()).startTransaction(level))
      const { options } = own
      return { ...queryable(async () => own), options, commit: () => own.commit(), rollback: () => own.rollback() }
    },
  }
}

const escaped = (query: SqlQuery): SqlQuery => ({
  ...query,
  args: query.args.map((value) => (typeof value === 'string' ? storedText(value) : value)),
})

function errorOf(error: unknown): PostgresError {
  if (error instanceof PostgresError) return error
  if (isDriverAdapterError(error)) {
    const { originalMessage, originalCode, kind } = error.cause
    return new PostgresError(originalMessage ?? `the server cannot be reached (${kind})`, originalCode ?? kind, null)
  }
  const { message, code = '' } = error as NodeJS.ErrnoException
  return new PostgresError(message, code, null)
}

interface Server {
  readonly config: pg.PoolConfig
  readonly schema: string
}

/** The `pg` driver supports neither several hosts nor `sslmode=prefer`, so each combination is tried here. */
async function findServer(databaseUrl: string): Promise<Server> {
  const { url, schema } = connectionOf(databaseUrl, process.env)
  const { options } = postgres(url)
  const { host: hosts, port: ports, path, user, pass, database, ssl, connect_timeout, connection } = options
  const unverified = { rejectUnauthorized: false }
  const isOptional = ssl === 'prefer' || ssl === 'allow'
  const modes = isOptional
    ? [unverified, false]
    : [ssl === 'require' ? unverified : typeof ssl === 'object' ? ssl : !!ssl]
  let standby: Server | null = null
  let failure: unknown
  for (const [at, host] of hosts.entries()) {
    for (const mode of path ? [false] : modes) {
      const config: pg.PoolConfig = {
        host: path ? dirname(path) : host,
        port: Number(ports[at]),
        user: String(user),
        database: String(database),
        ssl: mode,
        ...(pass ? { password: pass } : {}),
        ...(connection.options ? { options: String(connection.options) } : {}),
        enableChannelBinding: true,
        application_name: 'etcdscope',
        connectionTimeoutMillis: connect_timeout * 1_000,
        query_timeout: queryTimeoutMs,
        max: maxConnections,
        allowExitOnIdle: true,
      }
      const client = new pg.Client(config).on('error', () => undefined)
      try {
        await client.connect()
        // Prisma qualifies every query with the schema, so the search path has to be resolved here.
        const { rows } = await client.query<{ schema: string; standby: boolean }>(
          `SELECT CASE WHEN set_config('search_path', coalesce($1, current_setting('search_path')), true) <> ''
             THEN current_schema() END AS schema, pg_is_in_recovery() AS standby`,
          [connection.search_path ?? null],
        )
        const server = { config, schema: schema ?? rows[0]?.schema ?? 'public' }
        if (rows[0]?.standby === false) return server
        standby ??= server
        break
      } catch (error) {
        failure = error
      } finally {
        await client.end()
      }
    }
  }
  if (standby === null) throw errorOf(failure)
  return standby
}
