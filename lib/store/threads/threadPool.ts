import { ScopeError } from '../../core/errors'
import type { StoreThread } from './storeThread'

type Thread = Pick<StoreThread, 'call' | 'close'>

interface Job {
  run(thread: Thread): Promise<void>
  reject(error: unknown): void
}

const maxQueued = 2_000
/** Starting a thread takes much more CPU than most calls, so a short queue is not worth one. */
const growAfterMs = 50
const idleMs = 120_000

export const unavailable = (message: string) => new ScopeError('UNREACHABLE', message, { detail: { retryAfterS: 5 } })

/** Runs one call at a time in each thread, so that a call that waits for the database delays no other. */
export class ThreadPool {
  readonly #all = new Set<Thread>()
  /** The most recently used thread is last. It has the warmest caches. */
  readonly #idle: { readonly thread: Thread; readonly sinceMs: number }[] = []
  readonly #queue: Job[] = []
  readonly #running = new Set<Job>()
  #growing: NodeJS.Timeout | null = null
  #isStarting = false
  #isClosed = false

  constructor(
    private readonly create: () => Thread,
    private readonly maxThreads: number,
  ) {
    const first = create()
    this.#all.add(first)
    this.#idle.push({ thread: first, sinceMs: performance.now() })
  }

  call(method: string | null, args: readonly unknown[] = [], actor?: string | null): Promise<unknown> {
    if (this.#isClosed) return Promise.reject(unavailable('The database connection is closed.'))
    if (this.#queue.length >= maxQueued)
      return Promise.reject(unavailable('Too many requests are waiting for the database.'))
    return new Promise((resolve, reject) => {
      const run = (thread: Thread) => thread.call(method, args, actor).then(resolve, reject)
      this.#queue.push({ run, reject })
      this.#dispatch()
    })
  }

  /** A thread with a running call stays busy until the database responds. */
  rejectAll(error: unknown): void {
    for (const job of [...this.#queue.splice(0), ...this.#running]) job.reject(error)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.rejectAll(unavailable('The database connection is closed.'))
    await Promise.all([...this.#all].map((thread) => thread.close()))
  }

  #dispatch(): void {
    while (this.#queue.length > 0 && this.#idle.length > 0) {
      const [job, { thread }] = [this.#queue.shift() as Job, this.#idle.pop() as { thread: Thread }]
      this.#running.add(job)
      void job.run(thread).then(() => {
        this.#running.delete(job)
        this.#release(thread)
      })
    }
    if (this.#queue.length === 0 || this.#all.size >= this.maxThreads || this.#isStarting) return
    this.#growing ??= setTimeout(() => {
      this.#growing = null
      if (this.#queue.length > 0) void this.#grow()
    }, growAfterMs).unref()
  }

  async #grow(): Promise<void> {
    if (this.#isClosed) return
    const thread = this.create()
    this.#all.add(thread)
    this.#isStarting = true
    // If it cannot connect, its first call tries again and reports the error.
    await thread.call(null).catch(() => undefined)
    this.#isStarting = false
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
    this.#dispatch()
  }
}
