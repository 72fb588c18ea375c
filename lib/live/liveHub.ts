import { type Clock, systemClock } from '../core/clock'
import type { StoreReader } from '../store/store'
import { Subscription, type TopicUpdate } from './subscription'

export interface LiveOptions {
  readonly clock?: Clock
  readonly pollMs?: number
}

/** Returns the highest sequence number, which is the ID of the newest possible frame. */
export const newestSeq = (updates: readonly Pick<TopicUpdate, 'seq'>[]): string =>
  String(updates.reduce((max, { seq }) => Math.max(max, seq), 0))

/** The poll interval while commits arrive. The mean delay from a commit to its frame is half of it. */
const pollEveryMs = 20
/** The longest wait for a commit while no frame is pending. */
const idleWaitMs = 10_000
/** The poll interval while the database cannot be read. */
const retryAfterMs = 1_000

/**
 * Notifies subscribers of commits from any process. They share one poller, which sleeps until the next commit. It
 * starts with the first subscriber and stops with the last.
 */
export class LiveHub {
  readonly #reader: Pick<StoreReader, 'version' | 'nextCommit' | 'pulses'>
  readonly #clock: Clock
  readonly #pollMs: number
  readonly #subscriptions = new Set<Subscription>()
  #version: number | null = null
  /** Aborted to wake the poller before the next commit. */
  #idle = new AbortController()
  #stop: AbortController | null = null
  #closed = false

  constructor(reader: Pick<StoreReader, 'version' | 'nextCommit' | 'pulses'>, options: LiveOptions = {}) {
    this.#reader = reader
    this.#clock = options.clock ?? systemClock
    this.#pollMs = options.pollMs ?? pollEveryMs
  }

  get subscribers(): number {
    return this.#subscriptions.size
  }

  /**
   * Rejects if the database cannot be read, so that a stream only opens when it can be served. With `lastEventId`, the
   * updates since that ID are queued immediately. An ID that this database has not issued causes a resync.
   */
  async subscribe(options: {
    cluster: string | null
    /** Whether the client may access a cluster. */
    isVisible: (cluster: string) => boolean
    lastEventId: string | null
  }): Promise<Subscription> {
    const updates = await this.#reader.pulses()
    const newest = Number(newestSeq(updates))
    const lastId = options.lastEventId
    const resumable = lastId !== null && /^\d{1,15}$/.test(lastId) && Number(lastId) <= newest
    const subscription = new Subscription({
      isWatched: (cluster) => (options.cluster ?? cluster) === cluster && options.isVisible(cluster),
      seenThrough: resumable ? Number(lastId) : newest,
      nowMs: this.#clock.nowMs(),
      unsubscribe: (self) => this.#unsubscribe(self),
    })
    subscription.offer(updates)
    if (lastId !== null && !resumable) subscription.resync('The cursor does not match this database.')
    if (this.#closed) {
      subscription.close()
      return subscription
    }
    this.#subscriptions.add(subscription)
    // The poller may have read a state newer than `updates` before this client was added, so it must read again.
    this.#version = null
    this.#idle.abort()
    this.#start()
    return subscription
  }

  /** Ends every subscription. Idempotent. */
  close(): void {
    this.#closed = true
    for (const subscription of [...this.#subscriptions]) subscription.close()
  }

  #unsubscribe(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
    if (this.#subscriptions.size > 0) return
    this.#stop?.abort()
    this.#stop = null
  }

  #start(): void {
    if (this.#stop) return
    this.#stop = new AbortController()
    void this.#poll(this.#stop.signal)
  }

  async #poll(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const before = this.#version
      const read = await this.#readUpdates()
      const nowMs = this.#clock.nowMs()
      for (const subscription of [...this.#subscriptions]) subscription.tick(nowMs)
      const seen = this.#version
      const isIdle = seen === before && ![...this.#subscriptions].some((subscription) => subscription.isWaiting)
      if (!read || seen === null || !isIdle) {
        await this.#clock.sleep(read ? this.#pollMs : retryAfterMs, signal)
        continue
      }
      this.#idle = new AbortController()
      try {
        await this.#reader.nextCommit(seen, idleWaitMs, AbortSignal.any([signal, this.#idle.signal]))
      } catch {
        // The next poll detects the failure.
      }
    }
  }

  /** Returns false if the database could not be read. The next poll then reads all counters, so nothing is missed. */
  async #readUpdates(): Promise<boolean> {
    try {
      const version = this.#reader.version()
      if (version === this.#version) return true
      const updates: readonly TopicUpdate[] = await this.#reader.pulses()
      this.#version = version
      for (const subscription of [...this.#subscriptions]) subscription.offer(updates)
      return true
    } catch {
      // The error is not logged, because the readiness check and the queries report it. Streams wait for recovery.
      this.#version = null
      return false
    }
  }
}
