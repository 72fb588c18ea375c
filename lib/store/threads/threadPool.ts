import { AppError } from '../../core/errors'
import type { CallTarget } from './messages'
import type { StoreThread } from './storeThread'

type Thread = Pick<StoreThread, 'call' | 'setCancelled' | 'close'>

interface Job {
  readonly target: CallTarget
  readonly signal: AbortSignal | undefined
  readonly calls: { args: readonly unknown[]; resolve(value: unknown): void; reject(error: unknown): void }[]
  thread?: Thread
  end(): void
}

const maxQueued = 2_000
/** The number of threads that may be starting at the same time. More would take CPU time from running requests. */
const maxStarting = 3
const idleMs = 120_000

export const unavailable = (message: string) => new AppError('UNREACHABLE', message, { detail: { retryAfterS: 5 } })

/** Runs one job at a time in each thread, so that a job that waits for the database delays no other. */
export class ThreadPool {
  readonly #all = new Set<Thread>()
  /** The most recently used thread is last. It has the warmest caches. */
  readonly #idle: { readonly thread: Thread; readonly sinceMs: number }[] = []
  readonly #queue: Job[] = []
  readonly #running = new Set<Job>()
  /** The newest job, until it is dispatched. Calls to the same method join it, so their queries can be combined. */
  #gathering: Job | null = null
  #growing: NodeJS.Timeout | undefined
  #starting = 0
  #isClosed = false

  /**
   * Starting a thread costs more CPU than most calls, so the pool grows only after calls wait for `growAfterMs`. Only
   * `parallelThreads` can work at once. A further one is started only if slow jobs block the others for that long.
   */
  constructor(
    private readonly create: () => Thread,
    private readonly maxThreads: number,
    private readonly growAfterMs = 50,
    private readonly parallelThreads = maxThreads,
  ) {
    const first = create()
    this.#all.add(first)
    this.#idle.push({ thread: first, sinceMs: performance.now() })
  }

  /** `signal` cancels the call, whether it is queued or running. Pass one only for reads. */
  call(target: CallTarget, args: readonly unknown[] = [], signal?: AbortSignal): Promise<unknown> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      if (this.#isClosed) throw unavailable('The database connection is closed.')
      if (this.#queue.length >= maxQueued) throw unavailable('Too many requests are waiting for the database.')
      const last = this.#gathering
      const joins =
        last?.target.store === target.store && last.target.method === target.method && last.signal === signal
      const job = last !== null && joins ? last : this.#enqueue(target, signal)
      job.calls.push({ args, resolve, reject })
    })
  }

  /** Rejects the queued and running calls. A thread with a running call stays busy until the database responds. */
  rejectAll(error: unknown): void {
    for (const job of [...this.#queue, ...this.#running]) this.#reject(job, error)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.rejectAll(unavailable('The database connection is closed.'))
    await Promise.all([...this.#all].map((thread) => thread.close()))
  }

  #enqueue(target: CallTarget, signal: AbortSignal | undefined): Job {
    const cancel = () => {
      job.thread?.setCancelled(true)
      this.#reject(job, signal?.reason)
    }
    const job: Job = { target, signal, calls: [], end: () => signal?.removeEventListener('abort', cancel) }
    signal?.addEventListener('abort', cancel)
    this.#queue.push(job)
    this.#gathering = job
    process.nextTick(() => this.#dispatch())
    return job
  }

  #reject(job: Job, error: unknown): void {
    if (this.#gathering === job) this.#gathering = null
    if (job.thread === undefined) this.#queue.splice(this.#queue.indexOf(job), 1)
    job.end()
    for (const { reject } of job.calls) reject(error)
  }

  #dispatch(): void {
    this.#gathering = null
    while (this.#queue.length > 0 && this.#idle.length > 0) {
      void this.#run(this.#queue.shift() as Job, (this.#idle.pop() as { thread: Thread }).thread)
    }
    if (!this.#needsThread()) {
      clearTimeout(this.#growing)
      this.#growing = undefined
      return
    }
    this.#growing ??= setTimeout(() => {
      this.#growing = undefined
      while (this.#needsThread()) void this.#grow()
    }, this.growAfterMs).unref()
  }

  #needsThread(): boolean {
    if (this.#isClosed || this.#all.size >= this.maxThreads) return false
    if (this.#all.size >= this.parallelThreads) return this.#starting === 0 && this.#queue.length > 0
    // Start one thread for every four queued jobs.
    return this.#starting < Math.min(maxStarting, this.#queue.length / 4)
  }

  async #run(job: Job, thread: Thread): Promise<void> {
    job.thread = thread
    this.#running.add(job)
    await Promise.all(job.calls.map(({ args, resolve, reject }) => thread.call(job.target, args).then(resolve, reject)))
    job.end()
    thread.setCancelled(false)
    this.#running.delete(job)
    this.#release(thread)
  }

  async #grow(): Promise<void> {
    const thread = this.create()
    this.#all.add(thread)
    this.#starting++
    // If the new thread cannot connect, its first call tries again and reports the error.
    await thread.call({ store: 'reader', method: null }).catch(() => undefined)
    this.#starting--
    this.#release(thread)
  }

  #release(thread: Thread): void {
    const nowMs = performance.now()
    const [oldest] = this.#idle
    if (oldest !== undefined && nowMs - oldest.sinceMs > idleMs) {
      this.#all.delete(oldest.thread)
      this.#idle.shift()
      void oldest.thread.close()
    }
    this.#idle.push({ thread, sinceMs: nowMs })
    // The queue is moving, so it is not blocked.
    if (this.#all.size >= this.parallelThreads) this.#growing?.refresh()
    this.#dispatch()
  }
}
