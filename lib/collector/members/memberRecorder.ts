import type { FailureLog } from '../../core/failureLog'
import type { ClusterRef, LeaderChangeInput, MemberStateInput, StoreWriter } from '../../store'

/**
 * Writes member states and leader changes in order, in the background. A slow database must not delay the next poll,
 * because the delay would be measured as leaderless time. Up to `maxQueuedChanges` leader changes are kept until they
 * are stored. If too many polls are queued, the oldest are dropped, which leaves a gap in the member timeline.
 */

/** A member's state is stored as a time interval. An unchanged state is written this often, to extend its interval. */
const extendEveryMs = 2_000
const maxQueuedPolls = 120
const maxQueuedChanges = 1_000

interface PolledStates {
  readonly states: readonly MemberStateInput[]
  readonly atMs: number
}

interface Intervals {
  /** If two polls are further apart than this, the time between them counts as unobserved. */
  pausedAfterMs(): number
  /** Multiplies `extendEveryMs`. */
  intervalFactor(): number
}

export class MemberRecorder {
  readonly #cluster: ClusterRef
  readonly #writer: Pick<StoreWriter, 'observeMembers' | 'recordLeaderChange'>
  readonly #intervals: Intervals
  readonly #failureLog: FailureLog
  /** The queued polls. Each extends a member's stored interval if that ended at most `maxGapMs` before the poll. */
  readonly #polls: (PolledStates & { readonly maxGapMs: number })[] = []
  readonly #changes: LeaderChangeInput[] = []
  /** `#lastQueued` is the last queued poll. `#unchanged` is the newest poll with the same states that is not queued. */
  #lastQueued = { states: '', atMs: Number.NEGATIVE_INFINITY }
  #unchanged: PolledStates | null = null
  #writing: Promise<void> | null = null

  constructor(
    cluster: ClusterRef,
    writer: Pick<StoreWriter, 'observeMembers' | 'recordLeaderChange'>,
    intervals: Intervals,
    failureLog: FailureLog,
  ) {
    this.#cluster = cluster
    this.#writer = writer
    this.#intervals = intervals
    this.#failureLog = failureLog
  }

  enqueue(polls: readonly PolledStates[], changes: readonly LeaderChangeInput[]): void {
    this.#changes.push(...changes)
    for (const poll of polls) if (poll.states.length > 0) this.#enqueuePoll(poll)
    if (this.#changes.length > maxQueuedChanges) this.#changes.splice(1, 1)
    this.#start()
  }

  /** Extends the stored states to the last poll. Resolves when the write has succeeded or failed. */
  extendStates(): Promise<void> {
    this.#queueUnchanged()
    return this.#start()
  }

  /** Resolves when the queue is stored, or one more attempt has failed. */
  async settle(): Promise<void> {
    await this.extendStates()
    await this.#start()
  }

  #enqueuePoll(poll: PolledStates): void {
    const states = JSON.stringify(poll.states, (_name, value) => (typeof value === 'bigint' ? String(value) : value))
    const sinceLastPollMs = poll.atMs - (this.#unchanged ?? this.#lastQueued).atMs
    if (
      states === this.#lastQueued.states &&
      sinceLastPollMs >= 0 &&
      sinceLastPollMs <= this.#intervals.pausedAfterMs()
    ) {
      this.#unchanged = poll
      if (poll.atMs - this.#lastQueued.atMs >= extendEveryMs * this.#intervals.intervalFactor()) this.#queueUnchanged()
      return
    }
    // Queue the preceding poll too, so that the old states are stored up to their last observation.
    this.#queueUnchanged()
    this.#lastQueued = { states, atMs: poll.atMs }
    this.#push(poll, 0)
  }

  #queueUnchanged(): void {
    if (this.#unchanged === null) return
    this.#push(this.#unchanged, this.#unchanged.atMs - this.#lastQueued.atMs)
    this.#lastQueued = { ...this.#lastQueued, atMs: this.#unchanged.atMs }
    this.#unchanged = null
  }

  /** `observedMs` is the length of the period before `poll` in which polls ran but were not queued. */
  #push(poll: PolledStates, observedMs: number): void {
    this.#polls.push({ ...poll, maxGapMs: Math.max(observedMs, this.#intervals.pausedAfterMs()) })
    // The first entry may be in the middle of a write, so the second is dropped.
    if (this.#polls.length > maxQueuedPolls) this.#polls.splice(1, 1)
  }

  #start(): Promise<void> {
    this.#writing ??= this.#drain().finally(() => {
      this.#writing = null
    })
    return this.#writing
  }

  /** A failed write is retried at the next poll. */
  #drain(): Promise<void> {
    return this.#failureLog.run('failed to store member states', async () => {
      for (let change = this.#changes[0]; change !== undefined; change = this.#changes[0]) {
        await this.#writer.recordLeaderChange(this.#cluster, change)
        this.#changes.shift()
      }
      for (let poll = this.#polls[0]; poll !== undefined; poll = this.#polls[0]) {
        await this.#writer.observeMembers(this.#cluster, poll.states, poll.atMs, poll.maxGapMs)
        this.#polls.shift()
      }
    })
  }
}
