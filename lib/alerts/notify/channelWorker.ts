import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import type { NotificationRow, NotifyWriter, RecordReader } from '../../store'
import type { Deliver } from './deliver'
import { notification } from './notification'
import type { OpenChannel } from './openChannel'
import { longestRestMs, notSent, type SendOutcome } from './sendOutcome'

/**
 * Sends what waits for one channel, and knows nothing of other channels: a dead one delays nobody. Messages of a group
 * keep their order; those of different groups go side by side. While the channel is in trouble one message at a time
 * tries it, later and later, the least tried first: so one that its receiver cannot take holds up no other group. Once
 * others went out since it failed, the fault is its own, and it waits by itself.
 *
 * Its own group waits for it, but not for long: once it has failed often, and the fault is its own or may be, the next one
 * is tried. When that goes out the older one is given up, since it would tell what is over.
 */
export interface WorkerParts {
  readonly reader: Pick<RecordReader, 'channelHealth'>
  readonly writer: NotifyWriter
  readonly deliver: Deliver
  readonly clock: Clock
  readonly random: () => number
  readonly externalUrl: string
  /** False while another process evaluates and sends. */
  readonly owns: () => boolean
  readonly log: Log
}

/** Messages under way to one channel at the same time. */
const sideBySide = 4
const firstRetryMs = 1_000
const retryLimitMs = 15_000
/** Of a message that alone is not taken. */
const asideLimitMs = 10 * 60_000
/** Messages that are looked at: one or two of each group. */
const waitingRead = 200
/** So often a message fails before the next of its group may go past it. */
const triesInOrder = 5
/** Answers that may be about this one message. Others tell of the receiver, or of the way to it. */
const aboutMessage: ReadonlySet<number | null> = new Set([403, 500])
/** A message that could not be sent for so long is kept as failed: whoever is told now is told of the past. */
export const giveUpAfterMs = 24 * 3_600_000
/** While nothing is due: how often to look whether a person has let the channel be tried again. */
const lookMs = 1_000

interface Failed {
  readonly atMs: number
  /** When it may be tried again. */
  readonly nextMs: number
  readonly isItsOwn: boolean
}

/** A message whose turn it is, and the one of its group that may go past it. */
interface Turn {
  readonly row: NotificationRow
  readonly next: NotificationRow | undefined
}

export class ChannelWorker {
  readonly #parts: WorkerParts
  readonly #stop = new AbortController()
  #channel: OpenChannel
  #wake: () => void = () => {}
  #kicked = false
  #lastSentMs = Number.NEGATIVE_INFINITY
  /** Messages that failed, by id. */
  readonly #failed = new Map<number, Failed>()
  readonly #running: Promise<void>

  constructor(channel: OpenChannel, parts: WorkerParts) {
    this.#channel = channel
    this.#parts = parts
    this.#running = this.#run()
  }

  get channel(): OpenChannel {
    return this.#channel
  }

  /** There may be something to send, or the channel has changed. */
  kick(channel: OpenChannel): void {
    this.#channel = channel
    this.#kicked = true
    this.#wake()
  }

  /** Resolves when the last try under way has ended. Idempotent. */
  async stop(): Promise<void> {
    this.#stop.abort()
    this.#wake()
    await this.#running
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      this.#kicked = false
      let waitMs: number | null
      try {
        waitMs = await this.#round()
      } catch (error) {
        // The database is busy or gone for a moment; what waits stays there.
        this.#parts.log(
          `Notifications to ${this.#channel.name} are delayed: ${error instanceof Error ? error.message : error}`,
          'warn',
        )
        waitMs = lookMs
      }
      if (waitMs !== null && !this.#kicked) await this.#rest(waitMs)
    }
  }

  async #rest(ms: number): Promise<void> {
    const woken = new AbortController()
    this.#wake = () => woken.abort()
    if (!this.#stop.signal.aborted) await this.#parts.clock.sleep(ms, woken.signal)
    this.#wake = () => {}
  }

  /** Sends once. Answers how long to rest; null: there may be more at once. */
  async #round(): Promise<number | null> {
    const { reader, writer, clock, owns } = this.#parts
    if (!owns()) return lookMs
    const health = (await reader.channelHealth()).find(({ channelId }) => channelId === this.#channel.id)
    const failures = health?.failures ?? 0
    const restMs = (health?.nextTryMs ?? 0) - clock.nowMs()
    // Longer than any rest that is ever taken: the clock was set back.
    if (restMs > 0 && restMs <= longestRestMs) return Math.min(restMs, lookMs)
    const waiting = await writer.waiting(this.#channel.id, waitingRead)
    const ids = new Set(waiting.map(({ id }) => id))
    for (const id of this.#failed.keys()) if (!ids.has(id)) this.#failed.delete(id)
    const due = [...new Set(waiting.map(({ groupKey }) => groupKey))]
      .flatMap((group) => this.#turnOf(waiting.filter(({ groupKey }) => groupKey === group)) ?? [])
      .sort((a, b) => a.row.attempts - b.row.attempts || a.row.id - b.row.id)
      .slice(0, failures > 0 ? 1 : sideBySide)
    if (due.length === 0) return lookMs
    await Promise.all(due.map((turn) => this.#take(turn, failures + 1)))
    return null
  }

  /** `waiting`: of one group, the oldest first. Null: it rests. */
  #turnOf([oldest, next]: readonly NotificationRow[]): Turn | null {
    if (oldest === undefined) return null
    const isDue = ({ id }: NotificationRow) => (this.#failed.get(id)?.nextMs ?? 0) <= this.#parts.clock.nowMs()
    if (isDue(oldest)) return { row: oldest, next }
    const isAside = oldest.attempts >= triesInOrder && this.#failed.get(oldest.id)?.isItsOwn === true
    return isAside && next !== undefined && isDue(next) ? { row: next, next: undefined } : null
  }

  async #take({ row, next }: Turn, failures: number): Promise<void> {
    const outcome = await this.#try(row, failures)
    if (outcome.ok || outcome.refused || outcome.retryAfterMs !== null || !aboutMessage.has(outcome.status)) return
    // At once, so that a receiver that comes back in between is not taken for one that refuses the first.
    if (next !== undefined && row.attempts + 1 >= triesInOrder) await this.#try(next, failures)
  }

  async #try(row: NotificationRow, failures: number): Promise<SendOutcome> {
    const { writer, clock } = this.#parts
    const outcome = await this.#send(row)
    const atMs = clock.nowMs()
    if (outcome.ok) {
      this.#failed.delete(row.id)
      this.#lastSentMs = atMs
      await writer.recordSent(row, atMs)
      return outcome
    }
    const before = this.#failed.get(row.id)
    // Others went out since it failed: the channel is well, and this one waits alone.
    const isItsOwn = before !== undefined && this.#lastSentMs > before.atMs
    const giveUp = outcome.refused || atMs - row.createdMs >= giveUpAfterMs
    const error = outcome.detail
    if (giveUp) this.#failed.delete(row.id)
    else {
      const restMs = isItsOwn ? Math.min(asideLimitMs, firstRetryMs * 2 ** Math.min(row.attempts, 20)) : 0
      this.#failed.set(row.id, { atMs, nextMs: atMs + restMs, isItsOwn })
    }
    const nextTryMs = isItsOwn || outcome.refused ? null : atMs + (outcome.retryAfterMs ?? this.#backoffMs(failures))
    await writer.recordFailure(row, { atMs, error, giveUp, failures: isItsOwn ? 0 : failures, nextTryMs })
    return outcome
  }

  async #send(row: NotificationRow): Promise<SendOutcome> {
    const { deliver, externalUrl } = this.#parts
    if (this.#channel.fault !== null) return notSent(this.#channel.fault)
    const told = notification.safeParse(row.document)
    if (!told.success) return notSent('The stored message cannot be read.', { refused: true })
    return deliver(this.#channel, { key: row.key, notification: told.data, externalUrl })
  }

  /** Exponential, with half of it left to chance, so that many do not return in step. */
  #backoffMs(failures: number): number {
    const ceilingMs = Math.min(retryLimitMs, firstRetryMs * 2 ** Math.min(failures - 1, 20))
    return Math.round(ceilingMs / 2 + this.#parts.random() * (ceilingMs / 2))
  }
}
