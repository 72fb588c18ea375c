import postgres, { type ReservedSql } from 'postgres'
import {
  type Cell,
  type Failure,
  type Message,
  type PipelinedStatement,
  type RowsRequest,
  readText,
  type Settings,
  type ThreadRequest,
  type ThreadResponse,
} from './messages'
import { isConnectionLost } from './postgresError'

/** Bounds the wait for an unresponsive server or network. Our own statements are much shorter. */
const statementSeconds = 60
/**
 * The store's queries read few rows and are written for a fixed join order and index, as SQLite requires. These
 * settings make PostgreSQL's planner follow that. With stale statistics, it would scan entire tables and spend more
 * time on JIT compilation than it saves.
 */
const plannerSettings = {
  enable_seqscan: 'off',
  enable_hashjoin: 'off',
  enable_mergejoin: 'off',
  join_collapse_limit: 1,
  // Statistics show no rows for a new cluster or epoch, so a plan for specific values could pick the wrong index.
  plan_cache_mode: 'force_generic_plan',
  random_page_cost: 1.1,
  jit: 'off',
}

const parseInteger = (text: string): bigint => BigInt(text)

function serializeBoolean(value: unknown): string {
  return value === true || value === 1 || value === 1n ? 't' : 'f'
}

const maxRowCounts = 1_000

/** Identifies the server. A promoted standby has a new timeline, and a rebuilt copy has a new system identifier. */
const identitySql = `SELECT (pg_control_system()).system_identifier, substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)`

function failureOf(error: unknown): Failure {
  const { message = String(error), code = '' } = error instanceof Error ? (error as Error & { code?: string }) : {}
  return { message, code }
}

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
      if (typeof cell === 'string') return readText(cell)
      if (typeof cell !== 'bigint' || bigIntegers) return cell as Cell
      const number = Number(cell)
      if (!Number.isSafeInteger(number)) throw new RangeError(`The value ${cell} is outside the safe integer range.`)
      return number
    }),
  )
}

/**
 * Serves one store's connection in the connection thread. Statements without a result are pipelined. The first one that
 * fails is reported in the next response, and its transaction is rolled back.
 */
export function serveConnection(options: Settings): void {
  const { url, schema, readOnly, lockTimeoutMs, completed, responses } = options
  // With `read-write`, the driver would accept a standby and reject read-only sessions, so `primary` is used instead.
  const wantsPrimary = `${url} ${process.env.PGTARGETSESSIONATTRS}`.includes('read-write')

  const quotedSchema = schema === null ? null : `"${schema.replaceAll('"', '""')}"`
  // These are set by a statement, because PgBouncer rejects them in the startup packet. A value in the URL wins.
  const settings = Object.entries({
    statement_timeout: statementSeconds * 1_000,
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
    query_timeout: statementSeconds,
    onnotice: () => undefined,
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
        isPooled = options.isPooled ?? (await isBehindPooler(reserved))
        if (!isPooled) await reserved.unsafe(setSession).simple()
        if (quotedSchema !== null && !readOnly) await createSchema(reserved, quotedSchema)
      } catch (error) {
        reserved.release()
        reservation = null
        throw error
      }
      await identify(reserved)
      return reserved
    })
    return reservation
  }

  /** Keeps a transaction on one connection. If the connection breaks, the rest of the transaction fails. */
  async function execute<T>(text: string, work: (on: ReservedSql) => Promise<T>, isRetry = false): Promise<T> {
    const ends = /^(COMMIT|ROLLBACK)/.test(text)
    if (broken !== null) {
      const { message, code } = broken
      if (ends) [broken, isOpen] = [null, false]
      throw Object.assign(new Error(message), { code })
    }
    const wasOpen = isOpen
    if (text.startsWith('BEGIN')) isOpen = true
    const on = connected()
    try {
      const reserved = await on
      const begins = text.startsWith('BEGIN')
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
      if (isConnectionLost(failed.code)) {
        // A concurrent request may already have opened the next connection.
        if (reservation === on) reservation = null
        if (isOpen && !ends) broken = failed
        // A read is retried once on a new connection, in case the server restarted.
        else if (!isRetry && /^SELECT\b/.test(text)) return execute(text, work, true)
      }
      throw error
    } finally {
      if (ends) isOpen = false
    }
  }

  function begin(run: PipelinedStatement): void {
    const number = ++runs
    const done = execute(run.text, (on) => query(on, run)).then(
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

  async function rowsOf(request: RowsRequest): Promise<Cell[][]> {
    const rows = await execute(request.text, (on) => {
      const running = query(on, request)
      reads.add(running)
      return running.finally(() => reads.delete(running))
    })
    return cellsOf(rows as unknown as unknown[][], request.bigIntegers)
  }

  async function respondTo(request: Exclude<ThreadRequest, { kind: 'cancel' }>): Promise<ThreadResponse> {
    switch (request.kind) {
      case 'rows':
        return { rows: await Promise.all(request.requests.map(rowsOf)) }
      case 'count':
        return { count: (await execute(request.text, (on) => query(on, request))).count }
      case 'script':
        await execute(request.text, (on) => on.unsafe(request.text).simple().execute())
        return { count: 0 }
      case 'countOf':
        return { count: changed.get(request.run) ?? 0 }
      case 'close':
        await sql.end({ timeout: 0 })
        return { count: 0 }
    }
  }

  async function handleMessage({ runs: begun, request, number }: Message): Promise<void> {
    for (const run of begun) begin(run)
    if (request === null) return
    if (request.kind === 'cancel') return void Promise.allSettled([...reads].map((read) => read.cancel()))
    const waited = pending
    pending = []
    // A row count is known only after the statement finishes. Other requests are pipelined immediately.
    if (request.kind === 'countOf') await Promise.all(waited)
    const responding = respondTo(request).catch((error: unknown): ThreadResponse => ({ failure: failureOf(error) }))
    await Promise.all(waited)
    const response = await responding
    const first = failure
    failure = null
    responses.postMessage({ number, server: servers, response: first === null ? response : { failure: first } })
    Atomics.store(completed, 0, number)
    Atomics.notify(completed, 0)
  }

  responses.on('message', (message: Message) => void handleMessage(message))
  // The store's thread can end without closing its connection.
  responses.on('close', () => void sql.end({ timeout: 0 }))
}
