import { isChangeEvent } from '../../contract'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import { dayMs } from '../../core/time/lengths'
import { Waker } from '../../core/time/scheduler'
import type { NotificationRow, NotifyWriter, StoreReader } from '../../store'
import type { DecryptedChannel } from './channels/decryptedChannel'
import type { Deliver } from './deliver'
import { lateNote } from './message/lateNote'
import type { RedactQueued } from './message/redactQueued'
import { withholdQueuedValues } from './message/withholdValues'
import { notification } from './notification'
import { opensIncidents } from './senders/incident'
import { maxRetryDelayMs, notSent, type SendOutcome } from './sendOutcome'
import { withoutStaleEnds } from './staleEnds'

/**
 * Sends the outbox messages of one channel. Each channel has its own worker, so a failing channel delays no other.
 * Messages of one alert group are sent in order, and different groups are sent concurrently.
 *
 * While the channel fails, the worker sends one message at a time with backoff, fewest attempts first. A message that
 * keeps failing while others succeed gets its own backoff. If a message fails repeatedly and its content may be the
 * cause, the worker tries the group's next message. If the next message succeeds, the older one is dropped as outdated.
 */
export interface WorkerOptions {
  readonly reader: StoreReader
  readonly writer: NotifyWriter
  readonly deliver: Deliver
  readonly redactQueued: RedactQueued
  readonly clock: Clock
  readonly random: () => number
  readonly externalUrl: string
  /** Returns false while another process is the coordinator, which is the only process that sends notifications. */
  readonly isCoordinator: () => boolean
  readonly log: Log
}

const maxConcurrentSends = 4
const firstRetryMs = 1_000
const maxChannelBackoffMs = 15_000
/** The maximum backoff of a message that fails while the channel works. */
const maxMessageBackoffMs = 10 * 60_000
/** How many waiting messages are read at once. The query returns at most two per group. */
const waitingPageSize = 200
/** After a message has failed this often, the next message of its group may be sent first. */
const maxAttemptsInOrder = 5
/**
 * HTTP statuses that one bad message can cause. DingTalk and Feishu reject a message with 200. Other statuses indicate
 * a problem with the receiver or network.
 */
const messageSpecificStatuses: ReadonlySet<number | null> = new Set([200, 403, 500])
/** A message that is still undelivered after this time is outdated, and is marked as failed. */
export const giveUpAfterMs = dayMs
/** How often a worker with waiting messages checks whether a user has reset the channel's backoff. */
const pollIntervalMs = 1_000
/** An empty outbox needs no poll, because the planner wakes the worker for each message. */
const idleMs = dayMs

interface MessageFailure {
  readonly atMs: number
  /** The earliest time of the next attempt. */
  readonly nextMs: number
  readonly isMessageSpecific: boolean
}

/** A message that is due, and the next message of its group, which may overtake it. */
interface DueMessage {
  readonly row: NotificationRow
  readonly next: NotificationRow | undefined
  /** The oldest message of the group, if `row` goes ahead of it. */
  readonly overtaken?: NotificationRow
}

export class ChannelWorker {
  readonly #options: WorkerOptions
  readonly #stop = new AbortController()
  #channel: DecryptedChannel
  readonly #waker: Waker
  #lastSentMs = Number.NEGATIVE_INFINITY
  readonly #failed = new Map<number, MessageFailure>()
  readonly #running: Promise<void>

  constructor(channel: DecryptedChannel, options: WorkerOptions) {
    this.#channel = channel
    this.#options = options
    this.#waker = new Waker(options.clock, this.#stop.signal)
    this.#running = this.#run()
  }

  get channel(): DecryptedChannel {
    return this.#channel
  }

  /** Wakes the worker after a message was queued or the channel changed. */
  kick(channel: DecryptedChannel): void {
    this.#channel = channel
    this.#waker.wake()
  }

  /** Resolves when the attempts in progress have finished. Idempotent. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      let waitMs: number | null
      try {
        waitMs = await this.#sendBatch()
      } catch (error) {
        // The database is busy or unavailable. The messages stay in the outbox.
        this.#options.log(
          `Notifications to ${this.#channel.name} are delayed: ${error instanceof Error ? error.message : error}`,
          'warn',
        )
        waitMs = pollIntervalMs
      }
      if (waitMs !== null) await this.#waker.sleep(waitMs)
    }
  }

  /** Sends one batch. Returns how long to sleep, or null to continue immediately. */
  async #sendBatch(): Promise<number | null> {
    const { reader, writer, clock, isCoordinator } = this.#options
    if (!isCoordinator()) return pollIntervalMs
    const health = (await reader.channelHealth()).find(({ channelId }) => channelId === this.#channel.id)
    const failures = health?.failures ?? 0
    const backoffMs = (health?.nextTryMs ?? 0) - clock.nowMs()
    // A wait longer than `maxRetryDelayMs` means that the clock was set back, so it is ignored.
    if (backoffMs > 0 && backoffMs <= maxRetryDelayMs) return Math.min(backoffMs, pollIntervalMs)
    const waiting = await writer.waiting(this.#channel.id, waitingPageSize)
    const ids = new Set(waiting.map(({ id }) => id))
    for (const id of this.#failed.keys()) if (!ids.has(id)) this.#failed.delete(id)
    const due = [...new Set(waiting.map(({ groupKey }) => groupKey))]
      .flatMap((group) => this.#nextDue(waiting.filter(({ groupKey }) => groupKey === group)) ?? [])
      .sort((a, b) => a.row.attempts - b.row.attempts || a.row.id - b.row.id)
      .slice(0, failures > 0 ? 1 : maxConcurrentSends)
    if (due.length === 0) return waiting.length === 0 ? idleMs : pollIntervalMs
    await Promise.all(due.map((message) => this.#sendDue(message, failures + 1)))
    return null
  }

  /** Picks the message to send from one group, given oldest first. Returns null if none is due. */
  #nextDue([oldest, next]: readonly NotificationRow[]): DueMessage | null {
    if (oldest === undefined) return null
    const isDue = ({ id }: NotificationRow) => (this.#failed.get(id)?.nextMs ?? 0) <= this.#options.clock.nowMs()
    if (isDue(oldest)) return { row: oldest, next }
    const canOvertake = oldest.attempts >= maxAttemptsInOrder && this.#failed.get(oldest.id)?.isMessageSpecific === true
    return canOvertake && next !== undefined && isDue(next) ? { row: next, next: undefined, overtaken: oldest } : null
  }

  async #sendDue({ row, next, overtaken }: DueMessage, failures: number): Promise<void> {
    const outcome = await this.#attempt(row, failures, overtaken)
    if (outcome === null || outcome.ok || outcome.refused || outcome.retryAfterMs !== null) return
    if (!messageSpecificStatuses.has(outcome.status)) return
    // Try the group's next message. If that succeeds, the failed message is dropped as outdated. Do not wait first: an
    // outage could end during the wait, and a deliverable message would then be dropped.
    if (next !== undefined && row.attempts + 1 >= maxAttemptsInOrder) await this.#attempt(next, failures, row)
  }

  async #attempt(row: NotificationRow, failures: number, overtaken?: NotificationRow): Promise<SendOutcome | null> {
    const { writer, clock } = this.#options
    const outcome = await this.#send(row)
    const atMs = clock.nowMs()
    if (outcome === null || outcome.ok) {
      this.#failed.delete(row.id)
      if (outcome !== null) this.#lastSentMs = atMs
      if (overtaken !== undefined && this.#endsPageOfChanges(overtaken)) {
        const error = 'A message was dropped, because it would have ended the page about a newer change.'
        await writer.recordFailure(overtaken, { atMs, error, giveUp: true, failures: 0, nextTryMs: null })
      }
      // A change is in only one message. It is recorded apart from its group, so that no older message is dropped.
      await writer.recordSent(this.#reportsChanges(row) ? { ...row, groupKey: row.key } : row, atMs)
      return outcome
    }
    const before = this.#failed.get(row.id)
    // If other messages were sent since this one last failed, the channel works and only this message backs off.
    const isMessageSpecific = before !== undefined && this.#lastSentMs > before.atMs
    const giveUp = outcome.refused || atMs - row.createdMs >= giveUpAfterMs
    const error = outcome.detail
    if (giveUp) this.#failed.delete(row.id)
    else {
      const backoffMs = isMessageSpecific
        ? Math.min(maxMessageBackoffMs, firstRetryMs * 2 ** Math.min(row.attempts, 20))
        : 0
      this.#failed.set(row.id, { atMs, nextMs: atMs + backoffMs, isMessageSpecific })
    }
    const nextTryMs =
      isMessageSpecific || outcome.refused ? null : atMs + (outcome.retryAfterMs ?? this.#backoffMs(failures))
    await writer.recordFailure(row, { atMs, error, giveUp, failures: isMessageSpecific ? 0 : failures, nextTryMs })
    return outcome
  }

  /** A resolution or an acknowledgement of changes is queued only behind no other message, so it is the oldest. */
  #endsPageOfChanges(row: NotificationRow): boolean {
    if (!opensIncidents(this.#channel.target) || !this.#reportsChanges(row)) return false
    return notification.parse(row.document).reason !== 'firing'
  }

  #reportsChanges({ document }: NotificationRow): boolean {
    const { alerts = [] } = notification.safeParse(document).data ?? {}
    return this.#channel.target.kind !== 'alertmanager' && alerts.some(isChangeEvent)
  }

  /** Returns null if nothing in the message is left to send. */
  async #send(row: NotificationRow): Promise<SendOutcome | null> {
    const { reader, deliver, redactQueued, externalUrl, clock } = this.#options
    if (this.#channel.fault !== null) return notSent(this.#channel.fault)
    const parsed = notification.safeParse(row.document)
    if (!parsed.success) return notSent('The stored message cannot be read.', { refused: true })
    const current = await withoutStaleEnds(reader, this.#channel, parsed.data)
    if (current === null) return null
    const queued = await redactQueued(current, row.createdMs)
    const isReady = this.#channel.quoteValues || queued.withholdsValues
    const message = isReady ? queued : await withholdQueuedValues(reader, queued)
    const late = await lateNote(reader, this.#channel, message, { createdMs: row.createdMs, nowMs: clock.nowMs() })
    return deliver(this.#channel, { key: row.key, notification: message, externalUrl, ...(late && { late }) })
  }

  /** Exponential backoff with 50% jitter, so that retries do not synchronize. */
  #backoffMs(failures: number): number {
    const ceilingMs = Math.min(maxChannelBackoffMs, firstRetryMs * 2 ** Math.min(failures - 1, 20))
    return Math.round(ceilingMs / 2 + this.#options.random() * (ceilingMs / 2))
  }
}
