import { AppError } from '../../core/errors'
import { sharedSeats } from '../sql/engine/readTurns'
import { type CallTarget, errorOf, type Outcome } from './messages'
import type { StoreThread } from './storeThread'

type Thread = Pick<StoreThread, 'call' | 'setCancelled' | 'turnMs' | 'close'>

interface Job {
  readonly target: CallTarget
  readonly signal: AbortSignal | undefined
  readonly calls: { args: readonly unknown[]; resolve(value: unknown): void; reject(error: unknown): void }[]
  thread?: Thread
  /** It is 0 unless the job shares its thread. */
  seat: number
  end(): void
}

const maxQueued = 2_000
/** The number of threads that may be starting at the same time. More would take CPU time from running requests. */
const maxStarting = 3
const idleMs = 120_000

export const unavailable = (message: string) => new AppError('UNREACHABLE', message, { detail: { retryAfterS: 5 } })

/**
 * A job that can wait for the database has a thread to itself, so that it delays no other. Jobs that only compute take
 * turns in a busy thread if none is idle (ADR 0033).
 */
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
    private readonly canShare: (target: CallTarget, args: readonly unknown[]) => boolean = () => false,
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
      job.thread?.setCancelled(job.seat, true)
      this.#reject(job, signal?.reason)
    }
    const job: Job = { target, signal, seat: 0, calls: [], end: () => signal?.removeEventListener('abort', cancel) }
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
    this.#shareThreads()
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

  #isShareable({ target, calls }: Job): boolean {
    return calls.every(({ args }) => this.canShare(target, args))
  }

  #jobsOf(thread: Thread): Job[] {
    return [...this.#running].filter((job) => job.thread === thread)
  }

  /** Adds queued jobs to the shared threads that have the fewest jobs. */
  #shareThreads(): void {
    for (const job of [...this.#queue]) {
      if (!this.#isShareable(job)) {
        // If the pool cannot grow, later jobs wait too. Otherwise, no thread might ever become idle for this one.
        if (this.#all.size >= this.maxThreads) return
        continue
      }
      const [fewest] = [...this.#all]
        .map((thread) => ({ thread, jobs: this.#jobsOf(thread) }))
        .filter(({ jobs }) => jobs.some(({ seat }) => seat > 0) && jobs.length < sharedSeats)
        // A thread in one long statement gets no more jobs, so they stay queued and make the pool grow.
        .filter(({ thread }) => thread.turnMs() < this.growAfterMs)
        .sort((a, b) => a.jobs.length - b.jobs.length)
      if (fewest === undefined) return
      this.#queue.splice(this.#queue.indexOf(job), 1)
      void this.#run(job, fewest.thread)
    }
  }

  #freeSeat(thread: Thread): number {
    const taken = new Set(this.#jobsOf(thread).map(({ seat }) => seat))
    let seat = 1
    while (taken.has(seat)) seat++
    return seat
  }

  #needsThread(): boolean {
    if (this.#isClosed || this.#all.size >= this.maxThreads) return false
    if (this.#all.size >= this.parallelThreads) return this.#starting === 0 && this.#queue.length > 0
    // Start one thread for every four jobs that have none to themselves.
    const sharing = Math.max(0, this.#running.size - (this.#all.size - this.#starting))
    return this.#starting < Math.min(maxStarting, (this.#queue.length + sharing) / 4)
  }

  async #run(job: Job, thread: Thread): Promise<void> {
    if (this.#isShareable(job)) job.seat = this.#freeSeat(thread)
    job.thread = thread
    this.#running.add(job)
    await send(thread, { ...job.target, seat: job.seat }, job.calls)
    job.end()
    thread.setCancelled(job.seat, false)
    this.#running.delete(job)
    if (this.#jobsOf(thread).length === 0) this.#release(thread)
    else this.#dispatch()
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

const isData = (arg: unknown) => typeof arg !== 'function' && !(arg instanceof AbortSignal)

/** Settles the calls of a job. They travel as one message, because a message costs more than a small read. */
async function send(thread: Thread, target: CallTarget, calls: Job['calls']): Promise<void> {
  const lists = calls.map(({ args }) => args)
  if (calls.length === 1 || !lists.flat().every(isData)) {
    await Promise.all(calls.map(({ args, resolve, reject }) => thread.call(target, args).then(resolve, reject)))
    return
  }
  try {
    const outcomes = (await thread.call({ ...target, isBatch: true }, lists)) as Outcome[]
    for (const [at, outcome] of outcomes.entries()) {
      if ('value' in outcome) calls[at]?.resolve(outcome.value)
      else calls[at]?.reject(errorOf(outcome.failure))
    }
  } catch (error) {
    for (const { reject } of calls) reject(error)
  }
}
