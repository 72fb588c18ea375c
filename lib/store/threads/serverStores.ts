import { AsyncLocalStorage } from 'node:async_hooks'
import { setMaxListeners } from 'node:events'
import { availableParallelism } from 'node:os'
import type { MessagePort } from 'node:worker_threads'
import type { Log } from '../../core/log'
import { linkedAbort } from '../../core/time/linkedAbort'
import { onCommit } from '../commits'
import type { AccessStore } from '../interfaces/access'
import type { AuditStore } from '../interfaces/audit'
import type { OperatorWriter } from '../interfaces/operator'
import { type DatabaseErrorKind, databaseErrorKindOf } from '../sql/engine/databaseError'
import { isPostgres } from '../sql/engine/postgresql/openPostgres'
import type { StoreReader, ValueRow } from '../store'
import { monitorDatabase } from './databaseMonitor'
import type { CallTarget } from './messages'
import { accessMethods, auditMethods, operatorMethods, readerMethods } from './methods'
import { type Dispatch, remoteStore, withThreads } from './remoteStore'
import { createRequestTurns } from './requestTurns'
import { StoreThread } from './storeThread'
import { ThreadPool, unavailable } from './threadPool'

/** The stores of the main process, which run in threads (ADR 0033). */
export interface ServerStores {
  readonly reader: StoreReader
  /**
   * Cancels the history reads of `work` when the signal aborts or the deadline passes. If `work` reads a large value,
   * it is cancelled too, and `elsewhere` gives the result.
   */
  cancellable<T>(
    signal: AbortSignal,
    deadlineMs: number | null,
    work: () => Promise<T>,
    elsewhere?: (signal: AbortSignal) => Promise<T>,
  ): Promise<T>
  /** Opens the stores that only the web server needs. */
  openForWeb(): Promise<{ operator: OperatorWriter; audit: AuditStore; access: AccessStore }>
  /** Returns a port through which another thread can use this process's Prisma client. */
  connect(): MessagePort
  close(): Promise<void>
}

/** The pool is larger and grows sooner on PostgreSQL, because its threads mostly wait for the network. */
const maxThreads = { postgresql: 8, sqlite: 4 }
const growAfterMs = { postgresql: 50, sqlite: 250 }
/** SQLite's threads need a core each, and the main thread needs one too. */
const parallelThreads = { postgresql: maxThreads.postgresql, sqlite: availableParallelism() - 1 }
const maxAttempts = 3
/** Comparing two values of this size takes about 0.1 s. */
const largeValueBytes = 128 * 1024
const outages: Partial<Record<DatabaseErrorKind, string>> = {
  busy: 'The database is locked by another transaction.',
  unavailable: 'The database cannot be reached.',
}

/** Writes and the check for locks can wait for a lock, and a verification has long steps. */
const takesTurns = ({ store, method }: CallTarget, [check]: readonly unknown[]) =>
  store === 'reader' && method !== 'verify' && !(method === 'writeError' && check === 'locks')

/** Ends the reads of one request. Another request can get it too, through a cached read that both wait for. */
const cancellations = new WeakSet<object>()
function cancellation(message: string): Error {
  const error = unavailable(message)
  cancellations.add(error)
  return error
}

interface RequestReads {
  readonly signal: AbortSignal
  readonly onLargeValue: (() => void) | undefined
}

function valueBytesOf({ method }: CallTarget, result: unknown): number {
  const value = method === 'valueAt' ? (result as ValueRow | null)?.value : method === 'valueWritten' ? result : null
  return value instanceof Uint8Array ? value.byteLength : 0
}

interface ServerStoreOptions {
  readonly databaseUrl: string
  /** How often to check for commits of other instances and of the CLI. */
  readonly pollMs?: number
  /** While the server starts, its threads load code. A late response then does not mean that the database hangs. */
  readonly isStarting?: () => boolean
  readonly log?: Log
}

export function openServerStores(options: ServerStoreOptions): Promise<ServerStores> {
  const { databaseUrl, pollMs = 1_000, isStarting, log = () => {} } = options
  const engine = isPostgres(databaseUrl) ? 'postgresql' : 'sqlite'
  const pool = new ThreadPool(
    () => new StoreThread(databaseUrl),
    maxThreads[engine],
    growAfterMs[engine],
    parallelThreads[engine],
    (target, args) => engine === 'sqlite' && takesTurns(target, args),
  )
  /** Runs Prisma and the monitor's poll. */
  const shared = new StoreThread(databaseUrl)
  const waiting = new Set<(error: unknown) => void>()
  let isOpening = false
  const hung = () => unavailable('The database is not responding.')
  const monitoring = new AbortController()
  const isHung = monitorDatabase({
    readCounters: () =>
      shared.call({ store: 'reader', method: 'topicCounters' }) as ReturnType<StoreReader['topicCounters']>,
    pollMs,
    isOpening: () => isOpening || isStarting?.() === true,
    onHung() {
      pool.rejectAll(hung())
      for (const reject of waiting) reject(hung())
    },
    log,
    signal: monitoring.signal,
  })
  const requests = new AsyncLocalStorage<RequestReads>()
  const turnOf = createRequestTurns()

  const callOnce: Dispatch = async (route, target, args) => {
    if (isHung()) throw hung()
    // Only reads can be cancelled.
    const request = target.store === 'reader' ? requests.getStore() : undefined
    if (route === 'general') {
      const result = await pool.call(target, args, request?.signal)
      const valueBytes = valueBytesOf(target, result)
      if (valueBytes > largeValueBytes) request?.onLargeValue?.()
      // A download cannot be cancelled here, but its values take turns too.
      if (request !== undefined || valueBytes > 0) await turnOf(request ?? pool, valueBytes)
      request?.signal.throwIfAborted()
      return result
    }
    return new Promise((resolve, reject) => {
      waiting.add(reject)
      void shared
        .call(target, args)
        .then(resolve, reject)
        .finally(() => waiting.delete(reject))
    })
  }

  const dispatch: Dispatch = (route, target, args) =>
    callOnce(route, target, args)
      .catch((error) => {
        // Retry a read once. After a failover, each thread's first read fails while the thread discards its caches.
        if (target.store !== 'reader' || databaseErrorKindOf(error) !== 'unavailable') throw error
        return callOnce(route, target, args)
      })
      .catch((error) => {
        const message = outages[databaseErrorKindOf(error) ?? 'other']
        throw message === undefined ? error : unavailable(message)
      })

  const cancellable: ServerStores['cancellable'] = async (signal, deadlineMs, work, elsewhere) => {
    const own = new AbortController()
    const here = linkedAbort(own.signal)
    setMaxListeners(0, here.signal)
    const reads = {
      signal: here.signal,
      onLargeValue: elsewhere && (() => here.abort(cancellation('The request has moved to another thread.'))),
    }
    const hasMoved = () => here.signal.aborted && !own.signal.aborted
    const cancel = () => own.abort(cancellation('The client closed the request.'))
    const expire = () =>
      own.abort(cancellation(`The query took more than ${Number(deadlineMs) / 1_000} seconds. Narrow it or try again.`))
    const timer = deadlineMs === null ? undefined : setTimeout(expire, deadlineMs)
    signal.addEventListener('abort', cancel)
    try {
      for (let attempt = 1; ; attempt++) {
        try {
          const result = await requests.run(reads, work)
          // `work` can have gone on without the cancelled read.
          if (!hasMoved()) return result
        } catch (error) {
          // HTTP requests share cached reads, so closing one request can cancel a read that another is waiting for.
          // If the cancellation came from another request, `work` runs again.
          const isOthers = !own.signal.aborted && cancellations.has(Object(error))
          if (!hasMoved() && (!isOthers || attempt === maxAttempts)) throw error
        }
        if (hasMoved() && elsewhere !== undefined) return await elsewhere(own.signal)
      }
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', cancel)
    }
  }

  async function openForWeb() {
    isOpening = true
    const [operator, audit, access] = await Promise.all([
      remoteStore(databaseUrl, operatorMethods, dispatch),
      remoteStore(databaseUrl, auditMethods, dispatch),
      remoteStore(databaseUrl, accessMethods, dispatch),
    ]).finally(() => {
      isOpening = false
    })
    const operatorAs = (actor?: string | null): OperatorWriter => ({ ...operator(actor), as: operatorAs })
    return { operator: operatorAs(), audit: audit(), access: access() }
  }

  return withThreads([{ close: async () => monitoring.abort() }, pool, shared], async () => ({
    reader: { ...(await remoteStore(databaseUrl, readerMethods, dispatch))(), engine, onCommit },
    cancellable,
    openForWeb,
    connect: () => shared.connect(),
  }))
}
