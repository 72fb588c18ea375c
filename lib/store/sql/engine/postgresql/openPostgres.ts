import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker, workerData } from 'node:worker_threads'
import { bundleFile } from '../bundleFile'
import type { BoundStatement, Database, OpenOptions, Row, Statement } from '../database'
import { databaseErrorKindOf } from '../databaseError'
import { isCancelled, throwIfCancelled } from '../readTurns'
import { createRowBuffer } from '../rowBuffer'
import { createTransactionGuard } from '../transactionGuard'
import { insertOfArrays, type TableShape } from './columnArrays'
import { connectionOf } from './connectionUrl'
import { endStalledWriters, lockPart, transactionPreamble } from './locks'
import {
  type Cell,
  type DriverMessage,
  type DriverSettings,
  type PipelinedStatement,
  type ResponseMessage,
  type RowsRequest,
  storedText,
  type ThreadRequest,
  type ThreadResponse,
} from './messages'
import { type Translated, translate } from './placeholders'
import { PostgresError, workerUnavailable } from './postgresError'
import { tableBytesOf, usageOf } from './usage'
import { avoidFailedWorkers, WorkerError } from './workerOutages'

/**
 * Implements the synchronous `Database` interface on PostgreSQL. A worker thread owns the connection, and the caller
 * blocks until it responds (see docs/adr/0015-postgresql.md). Writes are pipelined and only awaited at the commit.
 */

/** Longer than the statement timeout, which the thread enforces. */
const responseTimeoutMs = 90_000
const cancelCheckMs = 200
/** The SQLSTATE of a statement that waited too long for a lock. */
const lockTimeout = '55P03'
const statementsPerMessage = 64
/** A full batch of rows is sent at once, so that the server stores it while the next one is built. */
const rowsPerMessage = 256
/** After this many pipelined statements and rows, the caller waits for the server, so that memory stays bounded. */
const maxPipelined = 5_000

/** The driver threads. Bulk writes have their own, so that a large batch cannot delay a lease renewal. */
const drivers: { general?: Worker | MessagePort; bulk?: Worker | MessagePort } = { general: workerData?.postgresDriver }
export type DriverName = keyof typeof drivers

function sendToDriver(message: DriverSettings | MessagePort, transferred: MessagePort, name: DriverName = 'general') {
  drivers[name] ??= new Worker(bundleFile('postgresql.js'), { resourceLimits: { maxYoungGenerationSizeMb: 12 } })
  const driver = drivers[name]
  // The driver must not keep the process alive.
  driver.unref()
  driver.postMessage(message, [transferred])
}

/** Returns a port to the driver thread. A worker that gets it as `workerData.postgresDriver` shares that driver. */
export function sharePostgresDriver(name: DriverName): MessagePort {
  const { port1, port2 } = new MessageChannel()
  sendToDriver(port1, port1, name)
  return port2
}

export const isPostgres = (location: string): boolean => /^postgres(ql)?:\/\//i.test(location)

export function openPostgres(
  url: string,
  { readOnly = false, busyTimeoutMs, hasTimeLimit = true }: OpenOptions,
): Database {
  const connection = connectionOf(url, process.env)
  const completed = new Int32Array(new SharedArrayBuffer(4))
  const { port1: port, port2: responses } = new MessageChannel()
  const settings: DriverSettings = {
    ...connection,
    readOnly,
    hasTimeLimit,
    lockTimeoutMs: busyTimeoutMs,
    completed,
    responses,
  }
  sendToDriver(settings, responses)
  const failoverListeners: (() => void)[] = []
  let server = 0
  let isOpen = true
  const guard = createTransactionGuard('postgresql')
  const heldLocks = new Set<string>()
  /** Set during a call to a database that `ofCluster` returned. */
  let clusterId: number | null = null
  let waiting: PipelinedStatement[] = []
  const buffer = createRowBuffer(rowsPerMessage, (insert, cells) => {
    const rows = cells.length / insert.columns.length
    pipelined += rows
    runLater(insertOfArrays(insert, cells, shapeOf(insert.table), clusterId !== null))
    if (rows === rowsPerMessage) send(null)
  })
  let requestNumber = 0
  let sent = 0
  let pipelined = 0

  function send(request: ThreadRequest | null): void {
    const message: DriverMessage = { clusterId, runs: waiting, request, number: requestNumber }
    waiting = []
    port.postMessage(message)
  }

  const sendAndWait = guard.wrap(exchange)

  function exchange(request: ThreadRequest): ThreadResponse {
    if (!isOpen) throw new TypeError('The connection is closed.')
    const isRead = readOnly && request.kind === 'rows'
    if (isRead) throwIfCancelled()
    const untilMs = hasTimeLimit ? performance.now() + responseTimeoutMs : Number.POSITIVE_INFINITY
    buffer.flush()
    requestNumber++
    send(request)
    pipelined = 0
    for (;;) {
      const found = receiveMessageOnPort(port) as { message: ResponseMessage } | undefined
      if (found === undefined) {
        const last = Atomics.load(completed, 0)
        if (last === requestNumber || Atomics.wait(completed, 0, last, cancelCheckMs) !== 'timed-out') continue
        if (performance.now() > untilMs) throw new PostgresError('the server did not respond in time', 'TIMEOUT', null)
        if (isRead && isCancelled()) send({ kind: 'cancel' })
        continue
      }
      const { number, server: respondingServer, response } = found.message
      // This is a late response to a request that timed out.
      if (number !== requestNumber) continue
      const isOther = server !== 0 && respondingServer !== server
      server = respondingServer
      if (isOther && failoverListeners.length > 0) {
        for (const forget of failoverListeners) forget()
        throw new PostgresError('the connection switched to a different server', '08006', null)
      }
      if (!('failure' in response)) return response
      const { message, code } = response.failure
      if (code === workerUnavailable) throw new WorkerError(message)
      const failed = request.kind === 'rows' && request.requests.length === 1 ? request.requests[0] : request
      throw new PostgresError(message, code, failed && 'text' in failed ? failed.text : null)
    }
  }

  /** Queues a statement without waiting for it, and returns its number. */
  function runLater(run: PipelinedStatement): number {
    buffer.flush()
    waiting.push(run)
    const number = ++sent
    if (++pipelined >= maxPipelined) sendAndWait({ kind: 'countOf', run: 0 })
    else if (waiting.length >= statementsPerMessage) send(null)
    return number
  }

  const countOf = (response: ThreadResponse): number => ('count' in response ? response.count : 0)
  function rowsOf(requests: readonly RowsRequest[]): Cell[][][] {
    const response = sendAndWait({ kind: 'rows', requests })
    return 'rows' in response ? response.rows : []
  }
  const rows = (text: string, values: unknown[] = []) => rowsOf([{ text, values, bigIntegers: false }])[0] ?? []

  /** The table shapes, keyed by whether they are from a cluster's schema. All cluster schemas have the same tables. */
  const shapes = new Map<boolean, ReadonlyMap<string, TableShape>>()
  const allShapes = () => {
    const found = shapes.get(clusterId !== null) ?? readShapes(rows(shapesSql))
    shapes.set(clusterId !== null, found)
    return found
  }
  function shapeOf(table: string): TableShape {
    const shape = allShapes().get(table)
    if (shape === undefined) throw new TypeError(`table ${table} does not exist`)
    return shape
  }

  const requestBuilders = new WeakMap<Statement, (values: unknown[]) => RowsRequest>()

  function prepare(sourceSql: string, bigIntegers = false): Statement {
    let translated: Translated | null = null
    const bound = (values: unknown[]): PipelinedStatement => {
      translated ??= translate(sourceSql)
      return { text: translated.sql, values: bindValues(translated, values, sourceSql) }
    }
    const request = (values: unknown[]): RowsRequest => ({ bigIntegers, ...bound(values) })
    const all = guard.wrap((values: unknown[]): Row[] => rowsOf([request(values)])[0] ?? [])
    const statement: Statement = {
      run: guard.wrap((...values) => {
        const run = bound(values)
        const count = guard.isOpen ? null : countOf(sendAndWait({ kind: 'count', ...run }))
        const number = guard.isOpen ? runLater(run) : 0
        return {
          get changes() {
            return count ?? countOf(sendAndWait({ kind: 'countOf', run: number }))
          },
          get lastInsertRowid() {
            return Number(rows('SELECT lastval()')[0]?.[0])
          },
        }
      }),
      get: (...values) => all(values)[0],
      all: (...values) => all(values),
      *iterate(...values) {
        yield* all(values)
      },
    }
    requestBuilders.set(statement, request)
    return statement
  }

  function batch(queries: readonly BoundStatement[]): Row[][] {
    if (queries.length === 0) return []
    const requests = queries.map(([statement, ...values]) => {
      const request = requestBuilders.get(statement)
      if (request === undefined) throw new TypeError('The statement belongs to another connection.')
      return request(values)
    })
    return rowsOf(requests)
  }

  const beginRead = 'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY'
  const exec = (text: string) => void sendAndWait({ kind: 'script', text: text === 'BEGIN' ? beginRead : text })

  const begin = guard.wrap((text: string) => runLater({ text, values: [] }))

  const guarded = avoidFailedWorkers(rows)

  function ofCluster(id: number): Database {
    const own =
      <Args extends unknown[], Result>(work: (...args: Args) => Result) =>
      (...args: Args): Result => {
        const outer = clusterId
        if (outer === id) return work(...args)
        if (guard.isOpen) throw new TypeError('A write transaction must stay in one schema.')
        clusterId = id
        try {
          return guarded(id, () => work(...args))
        } finally {
          clusterId = outer
        }
      }
    return {
      ...database,
      clusterId: id,
      prepare(sql, bigIntegers) {
        const shared = prepare(sql, bigIntegers)
        const all = own(shared.all)
        const statement: Statement = {
          run: own(shared.run),
          get: own(shared.get),
          all,
          iterate: (...values) => all(...values).values(),
        }
        requestBuilders.set(statement, requestBuilders.get(shared) as (values: unknown[]) => RowsRequest)
        return statement
      },
      batch: own(batch),
      exec: own(exec),
      writeTransaction: own(database.writeTransaction),
      tables: own(database.tables),
      syncSequences: own(database.syncSequences),
      serverMs: own(database.serverMs),
    }
  }

  const database: Database = {
    engine: 'postgresql',
    clusterId: null,
    ofCluster,
    get open() {
      return isOpen
    },
    prepare,
    inserter: (insert) => guard.wrap(buffer.inserter(insert)),
    batch,
    exec,
    writeTransaction: (work, scope) =>
      guard.transaction({
        begin() {
          // Each statement must see what was committed while this transaction waited for its locks.
          begin('BEGIN ISOLATION LEVEL READ COMMITTED')
          for (const text of transactionPreamble(scope, clusterId)) begin(text)
        },
        work,
        commit() {
          heldLocks.clear()
          sendAndWait({ kind: 'count', text: 'COMMIT', values: [] })
        },
        rollBack(cause) {
          heldLocks.clear()
          buffer.drop()
          try {
            sendAndWait({ kind: 'count', text: 'ROLLBACK', values: [] })
            if (cause instanceof PostgresError && cause.code === lockTimeout) rows(endStalledWriters(clusterId))
          } catch (error) {
            // This is a late report of a pipelined statement, or the lost connection has ended the transaction.
            if (isOpen && databaseErrorKindOf(error) === null && !(error instanceof WorkerError)) throw error
          }
        },
      }),
    onRollback: guard.onRollback,
    readTransaction: (work) => work(),
    lock(part) {
      const text = lockPart(part, clusterId)
      if (!heldLocks.has(text)) begin(text)
      if (guard.isOpen) heldLocks.add(text)
    },
    hasTable: (name) => rows('SELECT to_regclass($1) IS NOT NULL', [`"${name}"`])[0]?.[0] === 1,
    tables: () => [...allShapes()].map(([table, { columns, primaryKey }]) => ({ table, columns, primaryKey })),
    syncSequences() {
      for (const [table, column, sequence] of rows(identitiesSql)) {
        // Never lower a sequence, because a process may hold reserved IDs. The `value` table uses the `key` sequence.
        // The highest ID is read separately, because on Citus the table is on a worker and the sequence is not.
        const nextIdOf = (of: string) => rows(`SELECT coalesce(max("${column}"), 0) + 1 FROM "${of}"`)[0]?.[0]
        const next = [
          'last_value + is_called::INT',
          nextIdOf(String(table)),
          ...(table === 'key' ? [nextIdOf('value')] : []),
        ]
        rows(`SELECT setval('${sequence}', greatest(${next.join(', ')}), false) FROM ${sequence}`)
      }
    },
    onFailover: (forget) => void failoverListeners.push(forget),
    tableBytes: async () => tableBytesOf(rows),
    usage: () => usageOf({ readOnly, rows, exec }),
    serverMs: () => Number(rows('SELECT (extract(epoch FROM clock_timestamp()) * 1000)::BIGINT')[0]?.[0]),
    close() {
      if (!isOpen) return
      try {
        sendAndWait({ kind: 'close' })
      } catch (error) {
        // The connection was already lost.
        if (!(error instanceof PostgresError)) throw error
      }
      isOpen = false
      port.close()
    },
  }
  return database
}

function bindValues({ names, places }: Translated, values: readonly unknown[], sourceSql: string): unknown[] {
  const [first] = values
  const ordered = names === null ? values : names.map((name) => (first as Readonly<Record<string, unknown>>)[name])
  if (ordered.length !== places) throw missing(places, sourceSql)
  return ordered.map((value) => {
    if (value === undefined) throw missing(places, sourceSql)
    if (typeof value === 'string') return storedText(value)
    // Copies only the view's bytes. Posting a view would copy its entire underlying network buffer.
    if (value instanceof Uint8Array && value.byteLength < value.buffer.byteLength) return new Uint8Array(value)
    return value
  })
}

const missing = (places: number, sourceSql: string) =>
  new TypeError(`missing or extra SQL parameters, expected ${places}: ${sourceSql}`)

const identitiesSql = `SELECT table_name::text, column_name::text, pg_get_serial_sequence(quote_ident(table_name), column_name)
  FROM information_schema.columns
  WHERE table_schema = current_schema() AND is_identity = 'YES'`

/** Each column with its position in the primary key. Generated columns are omitted because they cannot be written. */
const shapesSql = `SELECT c.relname, a.attname, coalesce(array_position(i.indkey::int2[], a.attnum), -1),
    format_type(a.atttypid, NULL)
  FROM pg_class AS c JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
  LEFT JOIN pg_index AS i ON i.indrelid = c.oid AND i.indisprimary
  WHERE a.attgenerated = '' AND c.relkind IN ('r', 'p') AND c.relnamespace = to_regnamespace(quote_ident(current_schema())) ORDER BY c.relname, a.attnum`

function readShapes(found: readonly Row[]): Map<string, TableShape> {
  const shapes = new Map<string, { columns: string[]; types: string[]; primaryKey: string[] }>()
  for (const [table, column, position, type] of found) {
    const shape = shapes.get(String(table)) ?? { columns: [], types: [], primaryKey: [] }
    shape.columns.push(String(column))
    shape.types.push(String(type))
    if (Number(position) >= 0) shape.primaryKey[Number(position)] = String(column)
    shapes.set(String(table), shape)
  }
  return shapes
}
