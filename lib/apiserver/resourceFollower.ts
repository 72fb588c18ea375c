import { isClusterProblem, isUnfinishedList } from '../contract'
import { startTimer } from '../core/clock'
import type { AppError } from '../core/errors'
import { type Backoff, createBackoff } from '../core/time/backoff'
import { type LinkedAbort, linkedAbort } from '../core/time/linkedAbort'
import { namespacedPrefix, type ObjectEvent, resourceName } from './apiEvent'
import { StatusError, transportFailure, UnfinishedListError } from './callFailure'
import type { Limiter } from './concurrency'
import { causeOf, type FailureCause, isSpecific, ResourceError } from './failureCause'
import type { HeadReader } from './headReader'
import type { ObjectStream } from './objectStream'
import { diagnose, RepeatedProbe } from './probeResource'
import type { ReadContext } from './readPage'
import type { RelistQueue } from './relistQueue'
import type { ResourceFailures } from './resourceFailures'
import { watchResource } from './watchResource'
import { WatchTimeout } from './watchTimeout'

/** What the followers of one cluster share. */
export interface FollowContext extends ReadContext {
  readonly random: () => number
  readonly head: Pick<HeadReader, 'latest' | 'read'>
  readonly limit: Limiter
  readonly relists: RelistQueue
  readonly failures: ResourceFailures
  /** The newest revision that any watch has delivered. */
  newest(): bigint
  hasOpenWatch(): boolean
  /** Resolves when there is capacity for more events. */
  push(follower: ResourceFollower, event: ObjectEvent, catchingUp: boolean): Promise<void>
  advanced(follower: ResourceFollower): void
  /** Called after `step`, `isOpen` or `isAwaited` has changed, with the reason if the watch was lost. */
  changed(follower: ResourceFollower, lost?: AppError | 'cut'): void
  discoverSoon(): void
  log(message: string): void
}

/** A failing watch is diagnosed with a complete list at most this often. */
const diagnoseEveryMs = 5 * 60_000
/** Each attempt at a list that cannot finish fills the link for minutes, so the pauses grow to this many `retryAloneMs`. */
const slowRetryFactor = 60

/** Keeps one resource up to date. Each step is retried with the resource's own backoff, so that it fails alone. */
export class ResourceFollower {
  readonly name: string
  readonly stream: ObjectStream
  /** `queued` is a list that is waiting for its batch or is running. */
  step: 'probe' | 'list' | 'queued' | 'watch'
  isOpen = false
  /** The resource is no longer served, so its remaining objects are deleted. */
  isGone = false
  /** Whether the changes of other resources wait for this one, so that they are stored in revision order. */
  isAwaited: boolean
  /** The failures since the resource last worked. `isOwn` means that other resources could be read in that time. */
  failure: { readonly sinceMs: number; count: number; isOwn: boolean } | null = null
  /** Why the resource could not be read since its last list, if that is known. */
  unreadable: string | null = null
  readonly #context: FollowContext
  readonly #removed: LinkedAbort
  readonly #read: ReadContext
  readonly #timeout: WatchTimeout
  readonly #backoff: Backoff
  readonly #ownBackoff: Backoff
  readonly #slowBackoff: Backoff
  readonly #repeatedProbe = new RepeatedProbe()
  /** Set if the resource may have moved to another etcd since it was last read. Its next step then waits for a probe. */
  #mayHaveMoved: boolean
  /** The first and the latest 403 since the resource last worked. An outage before them does not count. */
  #refused: { readonly firstMs: number; readonly lastMs: number } | null = null
  #isJustListed = false
  /** Set once a revision has expired before the list was done. Further lists then do not share the link. */
  #needsOwnTurn: boolean
  #lastList = { isSlow: false, hadOwnTurn: false }
  #diagnosedMs = Number.NEGATIVE_INFINITY

  constructor(stream: ObjectStream, context: FollowContext) {
    const { client, limits, clock, random } = context
    this.name = resourceName(stream.resource)
    this.stream = stream
    this.step = stream.frontier === 0n ? 'probe' : 'watch'
    this.isAwaited = this.step === 'watch'
    this.#context = context
    this.#removed = linkedAbort(context.signal)
    this.#read = { client, limits, clock, signal: this.#removed.signal }
    this.#timeout = new WatchTimeout(!this.#isEvents, limits, random)
    this.#backoff = createBackoff({ firstMs: 200, limitMs: 10_000, random })
    const known = context.failures.get(this.name)
    this.#mayHaveMoved = this.#isEvents || known?.reason === 'removed' || known?.reason === 'other-etcd'
    const firstMs = known === undefined || isClusterProblem(known) ? limits.holdMs : limits.retryAloneMs
    this.#ownBackoff = createBackoff({ firstMs, limitMs: limits.retryAloneMs, random })
    const { retryAloneMs } = limits
    this.#slowBackoff = createBackoff({ firstMs: retryAloneMs, limitMs: slowRetryFactor * retryAloneMs, random })
    this.#needsOwnTurn = (known !== undefined && isUnfinishedList(known)) || context.failures.awaitsTurn(this.name)
  }

  /** Large clusters give Events their own etcd, which takes only a restart of the API server. */
  get #isEvents(): boolean {
    return this.stream.resource.plural === 'events'
  }

  get silentSinceMs(): number | undefined {
    return this.#timeout.silentSinceMs
  }

  remove(): void {
    this.isGone = true
    this.#removed.abort(null)
  }

  /** Ends when the session does, or after the last list of a removed resource. Rejects if the cluster was restored. */
  async run(): Promise<void> {
    const { clock, signal, limits } = this.#read
    const noteUnlisted = () => {
      const { frontier, knownAtMs } = this.stream
      if (frontier === 0n && !signal.aborted) this.#context.failures.noteUnlisted([this.name], knownAtMs)
    }
    // Most new resources are listed before anyone could miss them.
    const cancelNote = this.stream.frontier === 0n ? startTimer(clock, limits.slowListMs, noteUnlisted) : undefined
    await this.#follow().finally(cancelNote)
  }

  async #follow(): Promise<void> {
    const { clock, signal } = this.#read
    while (!signal.aborted) {
      const step = this.#mayHaveMoved ? 'probe' : this.step
      const error = await (step === 'watch' ? this.#watch() : step === 'probe' ? this.#probe() : this.#list())
      if (error !== null && !signal.aborted) await clock.sleep(await this.#failed(error), signal)
    }
    const session = this.#context.signal
    while (!session.aborted && (await this.#list()) !== null) await clock.sleep(this.#backoff.next(), session)
  }

  async #probe(): Promise<AppError | null> {
    const { head, limit, failures } = this.#context
    try {
      await limit(() => this.#repeatedProbe.run(this.stream.resource, failures.get(this.name), head, this.#read))
    } catch (error) {
      return this.#asAppError(error)
    }
    this.#mayHaveMoved = false
    if (this.step === 'probe') this.step = 'list'
    return null
  }

  async #list(): Promise<AppError | null> {
    const { relists, clock, limits, failures } = this.#context
    const isNew = this.stream.frontier === 0n
    const known = failures.get(this.name)
    if (known !== undefined) this.unreadable = known.reason
    // A starting API server refuses every resource until it has read its roles. Separate lists would overload it.
    const refusedMs = this.#refused === null ? Number.POSITIVE_INFINITY : this.#refused.lastMs - this.#refused.firstMs
    const isBriefRefusal = !isNew && known?.reason === 'forbidden' && refusedMs < limits.reportFailureAfterMs
    const isAlone = (this.failure?.isOwn === true || known !== undefined) && !this.isGone && !isBriefRefusal
    // Expired watches wait for each other, but a new or removed resource has no reason to.
    const queuedMs = clock.nowMs() - (this.isGone || isNew ? limits.holdMs : 0)
    const hasOwnTurn = this.#needsOwnTurn && !this.isGone && (known === undefined || isUnfinishedList(known))
    let startedMs = clock.nowMs()
    const onStart = () => {
      startedMs = clock.nowMs()
    }
    const listing = hasOwnTurn
      ? relists.inTurn(this, onStart)
      : isAlone
        ? relists.alone(this)
        : relists.together(this, queuedMs)
    this.#update({ step: 'queued', isAwaited: !isAlone && !hasOwnTurn })
    const failure = await listing
    this.#lastList = { isSlow: clock.nowMs() - startedMs >= limits.slowListMs, hadOwnTurn: hasOwnTurn }
    if (failure === null) {
      if (isNew && !this.isGone) this.#context.log(`started recording ${this.name}`)
      this.#isJustListed = true
      this.unreadable = null
      this.#update({ step: 'watch' })
      this.#context.advanced(this)
      return null
    }
    this.failure ??= { sinceMs: clock.nowMs(), count: 0, isOwn: false }
    this.failure.isOwn = failure.isOwn
    this.#update({ step: 'list' })
    return failure.error.code === 'NOT_COVERED' ? this.#listExpired(failure.error) : failure.error
  }

  /** The revision of the last list expired before a watch could continue from it. */
  #listExpired(error: AppError): AppError {
    const { isSlow, hadOwnTurn } = this.#lastList
    this.#needsOwnTurn ||= isSlow
    if (!isSlow || !hadOwnTurn) return error
    // Long round trips make a list of any size slow.
    return error instanceof UnfinishedListError
      ? new ResourceError('too-slow', `The list of ${this.name} takes too long.`)
      : new ResourceError('expired', `The revision of ${this.name} expired between two requests.`)
  }

  async #watch(): Promise<AppError | null> {
    const context = this.#context
    const { clock, signal } = this.#read
    let openedAt = context.newest()
    const sink = {
      event: (event: ObjectEvent) => context.push(this, event, event.modRevision <= openedAt),
      advanced: () => context.advanced(this),
      opened: () => {
        openedAt = context.newest()
        this.#update({ isOpen: true, isAwaited: true })
      },
      proven: () => this.#recovered(),
    }
    try {
      const end = await watchResource(this.stream, sink, this.#timeout, this.#read)
      if (end === 'complete') {
        // Events have no cache, and etcd would have to read all revisions since their last one for each watch.
        if (this.#isEvents) this.stream.bookmark(openedAt)
        else this.stream.assumeQuiet(openedAt)
        context.advanced(this)
      }
      this.#mayHaveMoved = this.#isEvents && (end === 'cut' || end === 'ended')
      this.#update({ isOpen: false }, end === 'cut' ? end : undefined)
      // After a lost connection, the pause lets every watch notice it. The next one to open then verifies the history.
      if (end === 'cut') await clock.sleep(this.#backoff.next(), signal)
      return null
    } catch (thrown) {
      const error = this.#asAppError(thrown)
      const isExpired = error.code === 'NOT_COVERED'
      const { frontier, resumeAfter } = this.stream
      const canSkip = isExpired && resumeAfter < frontier
      if (canSkip) this.stream.bookmark(frontier)
      this.#update({ isOpen: false, step: isExpired && !canSkip ? 'list' : 'watch' })
      if (!isExpired) return error
      if (canSkip) return null
      // An expired revision is routine, unless it is the one that was just listed.
      return this.#isJustListed ? this.#listExpired(error) : null
    }
  }

  #recovered(): void {
    this.failure = null
    this.#refused = null
    this.unreadable = null
    this.#isJustListed = false
    this.#backoff.reset()
    this.#ownBackoff.reset()
    this.#slowBackoff.reset()
    this.#needsOwnTurn = false
    this.#context.failures.clear(this.name)
  }

  /** Reports the failure if it is the resource's own, and returns the delay before the next attempt. */
  async #failed(error: AppError): Promise<number> {
    const context = this.#context
    const { clock, limits, head, failures } = context
    this.failure ??= { sinceMs: clock.nowMs(), count: 0, isOwn: false }
    const failure = this.failure
    failure.count++
    const cause: FailureCause = this.stream.isApiRemoved ? { reason: 'removed' } : causeOf(error)
    this.#mayHaveMoved ||= this.#isEvents || this.stream.isApiRemoved
    if (cause.reason === 'forbidden')
      this.#refused = { firstMs: this.#refused?.firstMs ?? clock.nowMs(), lastMs: clock.nowMs() }
    const isLasting = clock.nowMs() - failure.sinceMs >= limits.reportFailureAfterMs
    const wasOwn = failure.isOwn
    if (error.code === 'NOT_FOUND' && failure.count <= 2) context.discoverSoon()
    const isRefused = error instanceof StatusError && failure.count > 1
    this.#update({ isAwaited: this.isAwaited && !wasOwn && !isRefused && !isSpecific(cause) }, error)
    if (error instanceof ResourceError && isUnfinishedList(cause)) {
      const key = namespacedPrefix(this.stream.keyPrefix, this.stream.resource)
      failures.set(this.name, cause.reason === 'too-slow' ? { ...cause, key } : cause, failure.sinceMs)
      return this.#slowBackoff.next()
    }
    if (isSpecific(cause)) {
      failure.isOwn = true
      failures.set(this.name, cause, failure.sinceMs)
    } else if (isLasting) {
      // The failures before and after a successful read of another resource cannot both be an outage of the server.
      failure.isOwn = context.hasOpenWatch() && (await head.read().then(Boolean, () => false))
      if (wasOwn && failure.isOwn) await this.#report(cause, failure.sinceMs)
    }
    const backoff =
      failure.isOwn && (this.step !== 'watch' || context.hasOpenWatch()) ? this.#ownBackoff : this.#backoff
    return Math.max(backoff.next(), (error instanceof StatusError && error.retryAfterMs) || 0)
  }

  async #report(cause: FailureCause, sinceMs: number): Promise<void> {
    const { clock, failures, limit } = this.#context
    if (this.step !== 'watch') return failures.set(this.name, cause, sinceMs)
    if (clock.nowMs() - this.#diagnosedMs < diagnoseEveryMs && failures.get(this.name) !== undefined) return
    const found = await limit(() => diagnose(this.stream.resource, this.#read))
    if (this.#read.signal.aborted) return
    this.#diagnosedMs = clock.nowMs()
    failures.set(this.name, found ?? cause, sinceMs)
    // The list works, so the watch may be failing on one past version. A re-list skips that version.
    if (found === null && cause.reason !== 'flow-control') this.step = 'list'
  }

  #update(state: Partial<Pick<ResourceFollower, 'step' | 'isOpen' | 'isAwaited'>>, lost?: AppError | 'cut'): void {
    Object.assign(this, state)
    this.#context.changed(this, lost)
  }

  #asAppError(error: unknown): AppError {
    return transportFailure(this.#context.client.server() ?? '', error)
  }
}
