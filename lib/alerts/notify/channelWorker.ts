import type { Clock } from '../../core/clock'
import { groupBy } from '../../core/groupBy'
import type { Log } from '../../core/log'
import { dayMs } from '../../core/time/lengths'
import { Waker } from '../../core/time/scheduler'
import type { NotificationHead, NotificationRow, NotifyWriter, StoreReader } from '../../store'
import { isForPeople } from './channels/decryptedChannel'
import type { Deliver } from './deliver'
import { incidentAlertsAt, type recentIncidents } from './incidents/incidentAlerts'
import { lateNote } from './message/lateNote'
import type { RenderMessage } from './message/renderMessage'
import type { WithContext } from './message/withContext'
import { asHeard } from './outbox/asHeard'
import { type QueuedMessage, queuedMessageOf } from './outbox/queuedMessage'
import { redescribe } from './outbox/redescribe'
import { RetrySchedule } from './outbox/retrySchedule'
import { editsOf, halvesOf, type Revision, reviseMessage } from './outbox/reviseMessage'
import { isCorrectedBy } from './outbox/takeOver'
import { giveUpAfterMs, isOverdue, type Present } from './outbox/verdicts'
import { type ChannelRoute, documentOf, emptyGroup } from './routes'
import { maxRetryDelayMs, notSent, type SendOutcome } from './sendOutcome'
import { compileSilences, endedSilencesMs, type Silencing } from './silencing'

/**
 * Sends the outbox messages of one channel. Each channel has its own worker, so a failing channel delays no other.
 * Messages of one alert group are sent in order, and different groups are sent concurrently. While the channel fails,
 * the worker sends one message at a time with backoff, fewest attempts first.
 *
 * What is rejected or held is set aside, so that it blocks nothing. It stays in the outbox for as long as it is owed.
 */
export interface WorkerOptions {
  readonly reader: StoreReader
  readonly writer: NotifyWriter
  readonly deliver: Deliver
  readonly render: RenderMessage
  readonly contextAt: (nowMs: number) => WithContext
  readonly readIncidents?: typeof recentIncidents
  readonly clock: Clock
  readonly random: () => number
  readonly newKey: () => string
  readonly externalUrl: string
  /** Returns false while another process is the coordinator, which is the only process that sends notifications. */
  readonly isCoordinator: () => boolean
  readonly log: Log
}

/** The route is a new object after a channel or a silence has changed. */
export interface WorkerSettings {
  readonly route: ChannelRoute
  readonly silencing: Silencing
  readonly revision: number | null
}

const maxConcurrentSends = 4
const firstRetryMs = 1_000
const maxChannelBackoffMs = 15_000
/** How many waiting messages are read at once. The query returns at most two per group. */
const waitingPageSize = 200
/** After a message has failed this often, the next message of its group may be sent first. */
const maxAttemptsInOrder = 5
/**
 * HTTP statuses that one bad message can cause. DingTalk and Feishu reject a message with 200. Other statuses indicate
 * a problem with the receiver or network.
 */
const messageSpecificStatuses: ReadonlySet<number | null> = new Set([200, 403, 500])
/** How often a worker with unsent messages checks whether a user has saved or tested the channel. */
const pollIntervalMs = 1_000
/** An empty outbox needs no poll, because the planner wakes the worker for each message. */
const idleMs = dayMs

interface DueMessage {
  readonly head: NotificationHead
  readonly tries: number
  /** The next message of the group, which may overtake this one. */
  readonly next?: NotificationHead | undefined
  /** True if an older message of the group is still waiting. */
  readonly overtakes?: boolean
}

/** A page that its receiver has not accepted yet goes out with the text of its correction. */
function isOutdated(...heads: readonly (NotificationHead | NotificationRow)[]): boolean {
  const [oldest, next] = heads.map((head) => ('document' in head ? queuedMessageOf(head) : null))
  return Boolean(oldest && next && isCorrectedBy(oldest.document, next.document))
}

export class ChannelWorker {
  readonly #options: WorkerOptions
  readonly #stop = new AbortController()
  #settings: WorkerSettings
  readonly #waker: Waker
  #lastSentMs = Number.NEGATIVE_INFINITY
  #hasNewSettings = false
  readonly #retries = new RetrySchedule()
  readonly #running: Promise<void>

  constructor(settings: WorkerSettings, options: WorkerOptions) {
    this.#settings = settings
    this.#options = options
    this.#waker = new Waker(options.clock, this.#stop.signal)
    this.#running = this.#run()
  }

  /** Wakes the worker after a message was queued. */
  kick(): void {
    this.#waker.wake()
  }

  configure(settings: WorkerSettings): void {
    if (settings.route === this.#settings.route) return
    this.#settings = settings
    this.#hasNewSettings = true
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
        const cause = error instanceof Error ? error.message : error
        this.#options.log(`Notifications to ${this.#settings.route.channel.name} are delayed: ${cause}`, 'warn')
        waitMs = pollIntervalMs
      }
      if (waitMs !== null) await this.#waker.sleep(waitMs)
    }
  }

  /** Sends one batch. Returns how long to sleep, or null to continue immediately. */
  async #sendBatch(): Promise<number | null> {
    const { reader, writer, clock, isCoordinator } = this.#options
    const { id } = this.#settings.route.channel
    if (!isCoordinator()) return pollIntervalMs
    const health = (await reader.channelHealth()).find(({ channelId }) => channelId === id)
    this.#noteRepairs(health?.lastSentMs ?? null)
    const failures = health?.failures ?? 0
    const backoffMs = (health?.nextTryMs ?? 0) - clock.nowMs()
    // A wait longer than `maxRetryDelayMs` means that the clock was set back, so it is ignored.
    if (backoffMs > 0 && backoffMs <= maxRetryDelayMs) return Math.min(backoffMs, pollIntervalMs)
    const unsent = [...(await writer.waiting(id, waitingPageSize)), ...(await writer.setAside(id))]
    this.#retries.keepOnly(unsent)
    const due = [...groupBy(unsent, ({ groupKey }) => groupKey).values()]
      .flatMap((group) => this.#dueIn(group).sort((a, b) => a.tries - b.tries)[0] ?? [])
      .sort((a, b) => a.tries - b.tries || a.head.id - b.head.id)
      .slice(0, failures > 0 ? 1 : maxConcurrentSends)
    if (due.length === 0) return unsent.length === 0 ? idleMs : pollIntervalMs
    // Every attempt must have finished before the next batch, even if one throws.
    const results = await Promise.allSettled(due.map((message) => this.#sendDue(message, failures + 1)))
    for (const result of results) if (result.status === 'rejected') throw result.reason
    return null
  }

  /** A success that this worker does not know of was a test message. */
  #noteRepairs(lastSentMs: number | null): void {
    const wasTested = lastSentMs !== null && lastSentMs > this.#lastSentMs
    if (wasTested) {
      this.#lastSentMs = lastSentMs
      this.#retries.succeed(null)
    }
    if (wasTested || this.#hasNewSettings) this.#retries.releaseAll()
    this.#hasNewSettings = false
  }

  /** Lists the messages of one group that may be sent now: at most one that is waiting, then those that are set aside. */
  #dueIn(group: readonly (NotificationHead | NotificationRow)[]): DueMessage[] {
    const isDue = (head: NotificationHead) => this.#retries.isDue(head, this.#options.clock.nowMs())
    const aside = group
      .filter((head) => head.state !== 'waiting' && isDue(head))
      .map((head) => ({ head, tries: this.#retries.triesOf(head) }))
    const [oldest, next] = group.filter(({ state }) => state === 'waiting')
    if (oldest === undefined) return aside
    if (isDue(oldest) && next && isOutdated(oldest, next)) return [{ head: next, tries: oldest.attempts }, ...aside]
    if (isDue(oldest)) return [{ head: oldest, tries: oldest.attempts, next }, ...aside]
    const canOvertake = oldest.attempts >= maxAttemptsInOrder && this.#retries.isSpecific(oldest)
    return canOvertake && next && isDue(next)
      ? [{ head: next, tries: next.attempts, overtakes: true }, ...aside]
      : aside
  }

  async #sendDue({ head, next, overtakes = false }: DueMessage, failures: number): Promise<void> {
    const outcome = await this.#attempt(head, failures, overtakes)
    if (outcome === null || outcome.ok || outcome.refused || outcome.retryAfterMs !== null) return
    if (!messageSpecificStatuses.has(outcome.status)) return
    // Try the group's next message. If that succeeds, the failed one is set aside. Do not wait first: an outage could
    // end during the wait, and the messages would then lose their order.
    if (next !== undefined && head.attempts + 1 >= maxAttemptsInOrder) await this.#attempt(next, failures, true)
  }

  /** Returns null if nothing was sent. */
  async #attempt(head: NotificationHead, failures: number, overtakes: boolean): Promise<SendOutcome | null> {
    const { reader, writer, clock, newKey } = this.#options
    const { revision: fromRevision } = await reader.notifyState()
    const stored = await writer.message(head.id)
    if (stored === null) return null
    const row = queuedMessageOf(stored)
    if (row === null) {
      const failure = { atMs: clock.nowMs(), error: 'The stored message cannot be read.', failures, nextTryMs: null }
      await writer.recordFailure(stored, { ...failure, state: 'failed' })
      return null
    }
    const present = await this.#presentFor(row, fromRevision)
    const revision = await reviseMessage(row, present, newKey)
    const { ready, edits, held } = revision
    const commit = async () => {
      if (held !== null) this.#retries.hold({ key: held.key, groupKey: row.groupKey }, held.untilMs)
      return edits.length === 0 || writer.rewrite({ fromRevision, atMs: present.nowMs, edits })
    }
    // The older messages keep their place unless the receiver gives a verdict on the one that overtakes them.
    const commitsLater = overtakes && ready !== null
    if ((!commitsLater && !(await commit())) || ready === null) return null
    const outcome = await this.#send(ready, revision, present)
    const isFinal = outcome.ok || outcome.refused
    if (commitsLater && isFinal && !(await commit())) return outcome
    if (outcome.ok) await this.#recordSent(ready)
    else
      await this.#recordFailure(commitsLater && !isFinal ? row : ready, outcome, { failures, fromRevision, overtakes })
    return outcome
  }

  async #recordSent(row: NotificationRow): Promise<void> {
    const atMs = this.#options.clock.nowMs()
    this.#lastSentMs = Math.max(this.#lastSentMs, atMs)
    this.#retries.succeed(row.groupKey)
    await this.#options.writer.recordSent(row, atMs)
  }

  async #recordFailure(
    row: QueuedMessage,
    { refused, status, detail: error, retryAfterMs }: Extract<SendOutcome, { ok: false }>,
    { failures, fromRevision, overtakes }: { failures: number; fromRevision: number; overtakes: boolean },
  ): Promise<void> {
    const { writer, clock, newKey } = this.#options
    const atMs = clock.nowMs()
    const isSpecific = this.#retries.fail(row, refused, atMs)
    const isStuck = !overtakes && isOverdue(row, atMs)
    const isAtFault = isSpecific && (refused || (row.state === 'rejected' && messageSpecificStatuses.has(status)))
    const canSplit = row.document.alerts.length > 1
    // Its age may come from an outage, after which one failure proves nothing about the message.
    const isHopeless = isAtFault && !canSplit && this.#retries.refusedForMs(row, atMs) >= giveUpAfterMs
    const state = isHopeless ? 'failed' : refused || isStuck ? 'rejected' : row.state
    const pausesChannel = !isSpecific && !refused
    const nextTryMs = pausesChannel ? atMs + (retryAfterMs ?? this.#backoffMs(failures)) : null
    await writer.recordFailure(row, { atMs, error, state, failures: isSpecific ? 0 : failures, nextTryMs })
    if (!isAtFault || !canSplit) return
    const halves = halvesOf(row, newKey)
    for (const half of halves) this.#retries.retryPart(half)
    await writer.rewrite({ fromRevision, atMs, edits: editsOf(row, halves) })
  }

  async #presentFor(row: QueuedMessage, revision: number): Promise<Present> {
    const { reader, writer, clock, readIncidents } = this.#options
    const { route, ...known } = this.#settings
    const nowMs = clock.nowMs()
    // The planner may not have seen the newest silence yet.
    const silencing =
      revision === known.revision
        ? known.silencing
        : compileSilences(await reader.silences(nowMs - endedSilencesMs), nowMs)
    let others: Promise<QueuedMessage[]> | undefined
    const withContext = this.#options.contextAt(nowMs)
    return {
      reader,
      route,
      silencing,
      nowMs,
      incidents: incidentAlertsAt(reader, silencing, nowMs, readIncidents),
      describe: (message) => redescribe(message, { reader, withContext, timeZone: route.channel.timeZone, nowMs }),
      others: () => (others ??= writer.earlier(row).then((rows) => rows.flatMap((one) => queuedMessageOf(one) ?? []))),
      acceptedOf: (alertIds) => writer.acceptedOf(row.channelId, [...new Set(alertIds)]),
    }
  }

  async #send(row: QueuedMessage, revision: Revision, present: Present): Promise<SendOutcome> {
    const { reader, writer, deliver, render, externalUrl, clock } = this.#options
    const { channel } = present.route
    const { key, createdMs } = row
    if (channel.fault !== null) return notSent(channel.fault)
    const readGroup = () => writer.group(channel.id, row.groupKey).then((one) => (one ? documentOf(one) : emptyGroup))
    // No person compares the bodies of two attempts, so even the times and values are those of now.
    const document = isForPeople(channel) ? await present.describe(row) : row.document
    const rendered = await render({ ...row, document }, channel, document !== row.document)
    const message = await asHeard(rendered, revision, present, readGroup)
    const late = await lateNote(reader, channel, message, { createdMs, nowMs: clock.nowMs() })
    return deliver(channel, { key, notification: message, externalUrl, ...(late && { late }) })
  }

  /** Exponential backoff with 50% jitter, so that retries do not synchronize. */
  #backoffMs(failures: number): number {
    const ceilingMs = Math.min(maxChannelBackoffMs, firstRetryMs * 2 ** Math.min(failures - 1, 20))
    return Math.round(ceilingMs / 2 + this.#options.random() * (ceilingMs / 2))
  }
}
