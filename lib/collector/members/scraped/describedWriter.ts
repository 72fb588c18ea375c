import { groupBy } from '../../../core/groupBy'
import { overlaps, type TimeSpan } from '../../../core/time/timeSpan'
import { type DescribedChange, isPlannedIn } from '../../../members/describeCluster'
import { joined, without } from '../../../members/stateSpans'
import type { ClusterRef, MemberStateInterval, StoreWriter } from '../../../store'
import { windowMs } from './scrapedMembers'

const maxQueuedChanges = 1_000

/**
 * Stores what is new in each description of the last minutes. What is already stored stays, except that a leader change
 * can turn out to be planned. A write that fails is repeated with the next description.
 */
export class DescribedWriter {
  /** The recent stored states of each member, oldest first. */
  readonly #states = new Map<string, MemberStateInterval[]>()
  /** The recent stored leader changes that are not planned. */
  #unplanned: DescribedChange[] = []
  #queue: DescribedChange[] = []
  #changesThroughMs = 0

  constructor(
    private readonly cluster: ClusterRef,
    private readonly writer: Pick<StoreWriter, 'observeMembers' | 'importMemberStates' | 'recordLeaderChange'>,
  ) {}

  isNew = ({ seenMs }: DescribedChange) => seenMs !== null && seenMs > this.#changesThroughMs

  /** `described` is the period of the description. Stored states outside it are forgotten. */
  async writeStates(states: readonly MemberStateInterval[], described: TimeSpan): Promise<void> {
    const added = [...groupBy(states, ({ memberId }) => memberId)].flatMap(([id, own]) =>
      without(own, this.#states.get(id) ?? []),
    )
    const continues = ({ memberId, state, fromMs }: MemberStateInterval) => {
      const last = this.#states.get(memberId)?.at(-1)
      return last?.state === state && last.toMs === fromMs
    }
    const others = added.filter((one) => !continues(one))
    for (const [toMs, some] of groupBy(added.filter(continues), (one) => one.toMs))
      await this.writer.observeMembers(this.cluster, some, toMs, Number.POSITIVE_INFINITY)
    if (others.length > 0) await this.writer.importMemberStates(this.cluster, null, others)
    for (const [id, own] of groupBy([...[...this.#states.values()].flat(), ...added], ({ memberId }) => memberId)) {
      const kept = joined(own.sort((a, b) => a.fromMs - b.fromMs)).filter((one) => overlaps(one, described))
      if (kept.length > 0) this.#states.set(id, kept)
      else this.#states.delete(id)
    }
  }

  /** Queues the changes that are new or now known to be planned. */
  takeChanges(changes: readonly DescribedChange[], nowMs: number): void {
    const added = changes.filter(this.isNew)
    const isPlanned = (one: DescribedChange) => isPlannedIn(changes, one)
    const corrected = this.#unplanned.filter(isPlanned).map((one) => ({ ...one, planned: true }))
    this.#queue = [...this.#queue, ...corrected, ...added].slice(-maxQueuedChanges)
    this.#unplanned = [...this.#unplanned, ...added].filter((one) => !isPlanned(one) && one.atMs > nowMs - windowMs)
    // Once older scrapes are dropped, the first remaining claim to lead looks like a change. The clock can also go back.
    const throughMs = Math.max(this.#changesThroughMs, nowMs - windowMs / 2, ...added.map(({ seenMs }) => seenMs ?? 0))
    this.#changesThroughMs = Math.min(nowMs, throughMs)
  }

  async writeChanges(): Promise<void> {
    for (const { seenMs, ...change } of this.#queue) {
      await this.writer.recordLeaderChange(this.cluster, change)
      this.#queue = this.#queue.slice(1)
    }
  }
}
