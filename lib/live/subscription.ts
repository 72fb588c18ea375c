import type { ChangedFrame, StreamTopic } from '../contract'

/** A server-sent event for one client. `id` is the resume cursor: all updates up to that number have been sent. */
export type Frame =
  | { readonly event: 'changed'; readonly id: number; readonly data: ChangedFrame }
  | { readonly event: 'resync'; readonly id: number; readonly data: { readonly reason: string } }

/** The latest change to one topic (a kind of data, such as alerts) of one cluster. `seq` orders all updates. */
export interface TopicUpdate extends ChangedFrame {
  readonly seq: number
}

/** The shortest time between two updates of a topic, which limits refetching. The first update is sent immediately. */
const spacingMs: Readonly<Record<StreamTopic, number>> = {
  changes: 250,
  members: 500,
  leader: 500,
  metrics: 500,
  state: 500,
  alerts: 250,
  workloads: 500,
  purges: 500,
  problems: 500,
}
/** A client that reads nothing for this long while frames are waiting is disconnected. */
export const stalledAfterMs = 15_000
/** The maximum number of waiting frames, one per cluster and topic. Above it, the client must refetch everything. */
export const waitingLimit = 256

interface WaitingFrame {
  readonly frame: ChangedFrame
  /** The sequence number up to which this topic's updates have been sent. */
  readonly sentThrough: number
}

/**
 * The waiting frames of one client. Only the newest frame per cluster and topic is kept, so a slow client uses bounded
 * memory and gets the current state when it reads again.
 */
export class Subscription {
  readonly #isWatched: (cluster: string) => boolean
  readonly #unsubscribe: (self: Subscription) => void
  readonly #waiting = new Map<string, WaitingFrame>()
  readonly #sentAtMs = new Map<string, number>()
  #seenThrough: number
  #sentThrough: number
  #resync: string | null = null
  #ended = false
  #takenAtMs: number
  #wake: (() => void) | null = null

  constructor(options: {
    isWatched: (cluster: string) => boolean
    seenThrough: number
    nowMs: number
    unsubscribe: (self: Subscription) => void
  }) {
    this.#isWatched = options.isWatched
    this.#unsubscribe = options.unsubscribe
    this.#seenThrough = options.seenThrough
    this.#sentThrough = options.seenThrough
    this.#takenAtMs = options.nowMs
  }

  /** All updates up to this sequence number have been sent or do not concern this client. */
  get sentThrough(): number {
    return this.#sentThrough
  }

  /** True while frames are throttled or unread. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** Queues the updates since the last call. Updates of unwatched clusters only advance the cursor. */
  offer(updates: readonly TopicUpdate[]): void {
    if (this.#ended) return
    const sentThrough = this.#seenThrough
    for (const { topic, cluster, cursor, seq } of updates) {
      if (seq <= sentThrough) continue
      this.#seenThrough = Math.max(this.#seenThrough, seq)
      if (!this.#isWatched(cluster)) continue
      const key = `${cluster} ${topic}`
      const earlier = this.#waiting.get(key)
      this.#waiting.set(key, { frame: { topic, cluster, cursor }, sentThrough: earlier?.sentThrough ?? sentThrough })
    }
    if (this.#waiting.size > waitingLimit) this.resync('Too many updates are pending.')
  }

  /** Replaces the waiting frames with a resync, which makes the client refetch everything. */
  resync(reason: string): void {
    this.#waiting.clear()
    this.#resync = reason
    this.#wake?.()
  }

  /** Wakes a waiting `take` call if frames are due, and disconnects a stalled client. */
  tick(nowMs: number): void {
    if (this.#waiting.size === 0) return
    if (this.#wake) {
      if (this.#due(nowMs).length > 0) this.#wake()
    } else if (nowMs - this.#takenAtMs > stalledAfterMs) {
      this.resync('The connection was too slow to keep up with updates.')
      this.close()
    }
  }

  /** Returns the frames that are due, calling `wait` first if there are none. Returns null once closed. */
  async take(nowMs: () => number, wait: (woken: Promise<void>) => Promise<void>): Promise<Frame[] | null> {
    if (!this.#ended && this.#resync === null && this.#due(nowMs()).length === 0) {
      await wait(
        new Promise((resolve) => {
          this.#wake = resolve
        }),
      )
      this.#wake = null
    }
    this.#takenAtMs = nowMs()
    if (this.#resync !== null) return this.#takeResync(this.#resync)
    return this.#ended ? null : this.#takeDue(nowMs())
  }

  /** Idempotent. A pending resync is still delivered. */
  close(): void {
    this.#ended = true
    this.#waiting.clear()
    this.#wake?.()
    this.#unsubscribe(this)
  }

  #takeResync(reason: string): Frame[] {
    this.#resync = null
    this.#sentThrough = this.#seenThrough
    return [{ event: 'resync', id: this.#sentThrough, data: { reason } }]
  }

  #takeDue(nowMs: number): Frame[] {
    const due = this.#due(nowMs)
    for (const [key] of due) {
      this.#waiting.delete(key)
      this.#sentAtMs.set(key, nowMs)
    }
    // Only the last frame carries the new cursor. If the connection breaks earlier, the client resumes at the old one.
    const before = this.#sentThrough
    this.#sentThrough = Math.min(this.#seenThrough, ...[...this.#waiting.values()].map((w) => w.sentThrough))
    return due.map(([, { frame }], i) => ({
      event: 'changed',
      id: i === due.length - 1 ? this.#sentThrough : before,
      data: frame,
    }))
  }

  #due(nowMs: number): [string, WaitingFrame][] {
    return [...this.#waiting].filter(
      ([key, { frame }]) => nowMs - (this.#sentAtMs.get(key) ?? Number.NEGATIVE_INFINITY) >= spacingMs[frame.topic],
    )
  }
}
