import postgres, { type ReservedSql } from 'postgres'
import {
  type Cell,
  type DriverMessage,
  type DriverSettings,
  decodeStoredText,
  type Failure,
  type PipelinedStatement,
  plannerSettings,
  type RowsRequest,
  schemaOf,
  type ThreadRequest,
  type ThreadResponse,
} from './messages'
import { isConnectionLost, workerUnavailable } from './postgresError'

/** Bounds the wait for an unresponsive server or network. Our own statements are much shorter. */
const statementSeconds = 60

const parseInteger = (text: string): bigint => BigInt(text)

function serializeBoolean(value: unknown): string {
  // The driver also passes the text of a whole array to this function.
  if (typeof value === 'string') return value
  return value === true || value === 1 || value === 1n ? 't' : 'f'
}

const maxRowCounts = 1_000

interface SearchPath {
  readonly clusterId: number | null
  readonly isSet: Promise<unknown> | null
}

/** Identifies the server. A promoted standby has a new timeline, and a rebuilt copy has a new system identifier. */
const identitySql = `SELECT (pg_control_system()).system_identifier, substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)`

function failureOf(error: unknown): Failure {
  const { message = String(error), code = '' } = error instanceof Error ? (error as Error & { code?: string }) : {}
  return { message, code }
}

/** Citus reports a lost worker with the severity ERROR. A lost coordinator has the severity FATAL, or none. */
const isWorkerLost = (error: unknown): boolean =>
  Object(error).severity === 'ERROR' && isConnectionLost(failureOf(error).code)

/** Checks first, because `IF NOT EXISTS` needs the permission to create schemas even if the schema exists. */
async function createSchema(on: ReservedSql, quoted: string): Promise<void> {
  const [row] = await on.unsafe('SELECT to_regnamespace($1)::text', [quoted]).values()
  if (row?.[0] === null) await on.unsafe(`CREATE SCHEMA IF NOT EXISTS ${quoted}`)
}

/** A pooler reports its own process ID at connection startup, not that of the backend. */
async function isBehindPooler(on: ReservedSql): Promise<boolean> {
  const result = await on.unsafe('SELECT pg_backend_pid()').values()
  return Number(result[0]?.[0]) !== result.state.pid
}

function cellsOf(rows: Iterable<readonly unknown[]>, bigIntegers: boolean): Cell[][] {
  return Array.from(rows, (row) =>
    row.map((cell) => {
      if (typeof cell === 'string') return decodeStoredText(cell)
      if (typeof cell !== 'bigint' || bigIntegers) return cell as Cell
      const number = Number(cell)
      if (!Number.isSafeInteger(number)) throw new RangeError(`The value ${cell} is outside the safe integer range.`)
      return number
    }),
  )
}

/**
 * Serves one store's connection in the driver thread (thread.ts). Statements without a result are pipelined. The first
 * one that fails is reported in the next response, and its transaction is rolled back.
 */
export function serveConnection(options: DriverSettings): void {
  const { url, schema, readOnly, lockTimeoutMs, completed, responses } = options
  const limitSeconds = options.hasTimeLimit ? statementSeconds : 0
  // Replaces `target_session_attrs=read-write` with `primary`.
  // With `read-write`, the driver would accept a standby and reject read-only sessions.
  const wantsPrimary = `${url} ${process.env.PGTARGETSESSIONATTRS}`.includes('read-write')

  const quotedSchema = schema === null ? null : `"${schema.replaceAll('"', '""')}"`
  // These are set by a statement, because PgBouncer rejects them in the startup packet. A value in the URL wins.
  const settings = Object.entries({
    statement_timeout: limitSeconds * 1_000,
    lock_timeout: lockTimeoutMs,
    ...plannerSettings,
    ...(quotedSchema !== null && { search_path: quotedSchema }),
  }).filter(([name]) => !new RegExp(`[?&]${name}=`).test(url))
  const setSession = [...settings, ['default_transaction_read_only', readOnly]]
    .map(([name, value]) => `SET ${name} = ${value}`)
    .join('; ')
  const setTransaction = [...settings, ...(readOnly ? [['transaction_read_only', true]] : [])]
    .map(([name, value]) => `SET LOCAL ${name} = ${value}`)
    .join('; ')

  const sql = postgres(url, {
    ...(wantsPrimary && { target_session_attrs: 'primary' as const }),
    max: 2,
    fetch_types: false,
    max_lifetime: null,
    query_timeout: limitSeconds,
    onnotice({ message = '' }) {
      // If a worker fails during COMMIT, Citus only warns and reports success.
      if (message.startsWith('failed to commit transaction on')) failure ??= { message, code: workerUnavailable }
    },
    connection: { application_name: 'etcdscope' },
    types: {
      whole: { to: 20, from: [20, 21, 23, 26], serialize: String, parse: parseInteger },
      // PostgreSQL returns both sums and averages of integers as `numeric`, so the text decides how it is parsed.
      numeric: {
        to: 1700,
        from: [1700],
        serialize: String,
        parse: (text: string) => (text.includes('.') ? Number(text) : parseInteger(text)),
      },
      truth: { to: 16, from: [16], serialize: serializeBoolean, parse: (text: string) => (text === 't' ? 1n : 0n) },
    },
  })

  /** A pooler such as PgBouncer shares sessions, so session settings and prepared statements cannot be used. */
  let isPooled = false
  const reads = new Set<{ cancel(): unknown }>()
  const query = (on: ReservedSql, { text, values }: PipelinedStatement) =>
    on
      .unsafe(text, values as never[], { prepare: !isPooled })
      .values()
      .execute()

  let reservation: Promise<ReservedSql> | null = null
  let servers = 0
  /** The identity of the connected server. Null if it does not report one. */
  let serverIdentity: string | null = null
  let isOpen = false
  /** The error that broke the current transaction. Its remaining statements must not run on the next connection. */
  let broken: Failure | null = null
  let pending: Promise<void>[] = []
  let failure: Failure | null = null
  /** The row counts of the latest statements, by statement number. */
  const changed = new Map<number, number>()
  let runs = 0

  /** Which cluster's schema is first in the search path. A transaction's own path overrides that of the session. */
  let sessionPath: SearchPath | null = { clusterId: null, isSet: null }
  let localPath: SearchPath | null = null

  /**
   * Points the search path at the cluster's schema. Await the returned promise before using the next query's result.
   * If setting the path failed, that query may have read another cluster's tables.
   */
  function selectSchema(on: ReservedSql, clusterId: number | null, isLocal: boolean): SearchPath['isSet'] {
    const current = localPath ?? sessionPath
    if (current?.clusterId === clusterId) return current.isSet
    const schemas = clusterId === null ? 'public' : `${schemaOf(clusterId)}, public`
    const set = isLocal ? 'SET LOCAL' : 'SET'
    // Forces custom plans, because a Citus coordinator cannot make generic ones. Workers still use generic plans.
    const text = `${set} search_path = ${schemas}; ${set} plan_cache_mode = force_custom_plan`
    const path = { clusterId, isSet: on.unsafe(text).simple().execute() }
    if (isLocal) localPath = path
    else sessionPath = path
    path.isSet.catch(() => {
      if (sessionPath === path) sessionPath = null
    })
    return path.isSet
  }

  async function identify(on: ReservedSql): Promise<void> {
    const identity = await on
      .unsafe(identitySql)
      .values()
      .execute()
      .then(String, () => null)
    if (identity === null || identity !== serverIdentity) servers++
    serverIdentity = identity
  }

  function connected(): Promise<ReservedSql> {
    reservation ??= sql.reserve().then(async (reserved) => {
      try {
        sessionPath = { clusterId: null, isSet: null }
        localPath = null
        isPooled = options.isPooled ?? (await isBehindPooler(reserved))
        if (!isPooled) await reserved.unsafe(setSession).simple()
        if (quotedSchema !== null && !readOnly) await createSchema(reserved, quotedSchema)
      } catch (error) {
        reserved.release()
        throw error
      }
      await identify(reserved)
      return reserved
    })
    return reservation
  }

  /** Keeps a transaction on one connection. If the connection breaks, the rest of the transaction fails. */
  async function execute<T>(
    clusterId: number | null,
    text: string,
    statement: (on: ReservedSql) => Promise<T>,
    isRetry = false,
  ): Promise<T> {
    const ends = /^(COMMIT|ROLLBACK)/.test(text)
    if (broken !== null) {
      const { message, code } = broken
      if (ends) [broken, isOpen] = [null, false]
      throw Object.assign(new Error(message), { code })
    }
    const wasOpen = isOpen
    if (text.startsWith('BEGIN')) isOpen = true
    const on = connected()
    let isConnected = false
    try {
      const reserved = await on
      isConnected = true
      const begins = text.startsWith('BEGIN')
      const work = (on: ReservedSql): Promise<T> => {
        if (ends || !wasOpen) localPath = null
        const isSet = ends || (begins && isPooled) ? null : selectSchema(on, clusterId, wasOpen || isPooled)
        return isSet === null ? statement(on) : Promise.all([statement(on), isSet]).then(([result]) => result)
      }
      const isCovered = begins ? false : wasOpen || ends || text.startsWith('VACUUM')
      if (!isPooled || isCovered) return await work(reserved)
      const script = (statements: string) => reserved.unsafe(statements).simple().execute()
      const start = begins ? work(reserved) : script('BEGIN')
      // The server is identified again, because a pooler can switch servers without closing this connection.
      const setup = [script(setTransaction), serverIdentity === null ? null : identify(reserved)]
      const main = begins ? start : work(reserved)
      const [result] = await Promise.all([main, start, ...setup, begins ? null : script('COMMIT')])
      return result as T
    } catch (error) {
      const failed = failureOf(error)
      if (clusterId !== null && isWorkerLost(error)) throw Object.assign(error as Error, { code: workerUnavailable })
      // A server can also refuse a connection with any other code, as when it has too many.
      if (!isConnected || isConnectionLost(failed.code)) {
        // A concurrent request may already have opened the next connection.
        if (reservation === on) reservation = null
        if (isOpen && !ends) broken = failed
        // A read is retried once on a new connection, in case the server restarted.
        else if (!isRetry && isConnectionLost(failed.code) && /^SELECT\b/.test(text))
          return execute(clusterId, text, statement, true)
      }
      throw error
    } finally {
      if (ends) isOpen = false
    }
  }

  function begin(clusterId: number | null, run: PipelinedStatement): void {
    const number = ++runs
    const done = execute(clusterId, run.text, (on) => query(on, run)).then(
      ({ count }) => {
        changed.set(number, count)
        if (changed.size > maxRowCounts) changed.delete(number - maxRowCounts)
      },
      (error: unknown) => {
        failure ??= failureOf(error)
      },
    )
    pending.push(done)
  }

  async function rowsOf(clusterId: number | null, request: RowsRequest): Promise<Cell[][]> {
    const rows = await execute(clusterId, request.text, (on) => {
      const running = query(on, request)
      reads.add(running)
      return running.finally(() => reads.delete(running))
    })
    return cellsOf(rows as unknown as unknown[][], request.bigIntegers)
  }

  async function respondTo(
    clusterId: number | null,
    request: Exclude<ThreadRequest, { kind: 'cancel' }>,
  ): Promise<ThreadResponse> {
    switch (request.kind) {
      case 'rows':
        return { rows: await Promise.all(request.requests.map((one) => rowsOf(clusterId, one))) }
      case 'count':
        return { count: (await execute(clusterId, request.text, (on) => query(on, request))).count }
      case 'script':
        await execute(clusterId, request.text, (on) => on.unsafe(request.text).simple().execute())
        return { count: 0 }
      case 'countOf':
        return { count: changed.get(request.run) ?? 0 }
      case 'close':
        await sql.end({ timeout: 0 })
        return { count: 0 }
    }
  }

  async function handleMessage({ clusterId, runs: begun, request, number }: DriverMessage): Promise<void> {
    for (const run of begun) begin(clusterId, run)
    if (request === null) return
    if (request.kind === 'cancel') return void Promise.allSettled([...reads].map((read) => read.cancel()))
    const waited = pending
    pending = []
    // A row count is known only after the statement finishes. Other requests are pipelined immediately.
    if (request.kind === 'countOf') await Promise.all(waited)
    const responding = respondTo(clusterId, request).catch(
      (error: unknown): ThreadResponse => ({ failure: failureOf(error) }),
    )
    await Promise.all(waited)
    const response = await responding
    const first = failure
    failure = null
    responses.postMessage({ number, server: servers, response: first === null ? response : { failure: first } })
    Atomics.store(completed, 0, number)
    Atomics.notify(completed, 0)
  }

  responses.on('message', (message: DriverMessage) => void handleMessage(message))
  // The store's thread can end without closing its connection.
  responses.on('close', () => void sql.end({ timeout: 0 }))
}
