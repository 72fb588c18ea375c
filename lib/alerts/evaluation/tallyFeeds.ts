import { changeIdOf } from '../../history/changes/changeWithId'
import { type FeedCursor, hasReached, startFeed } from '../../history/changes/feed/feedCursor'
import { type FeedScope, readFeed, type Subscription } from '../../history/changes/feed/readFeed'
import { awaitsAuthors } from '../../history/changes/feed/undecided'
import type { ClusterRef, CommitMark, StoreReader } from '../../store'
import type { ChangeTally } from './changeTally'
import { type CountedChanges, type ReplayedCount, replayCounts } from './replayCounts'

/** Adds the changes of one cluster to the tallies of the rules that measure a rate. Each feed starts one window in the past. */

/** Limits each live read except the first, so that a large backfill is spread over several short evaluations. */
const maxPagesPerRead = 50

export interface FedTally {
  readonly tally: ChangeTally
  readonly counted: CountedChanges
}

interface Feed extends FedTally {
  cursor: FeedCursor | null
  newestMs: number
  /** The counts up to `newestMs` that the tally does not have yet, newest first. */
  counts: ReplayedCount[]
}

/** A backtest evaluates at multiples of `stepMs`, and reads `aheadMs` at a time. */
export interface Replay {
  readonly stepMs: number
  readonly aheadMs: number
}

export class TallyFeeds {
  readonly #reader: StoreReader
  readonly #cluster: ClusterRef
  readonly #feeds: readonly Feed[]
  #read: { readonly head: CommitMark; readonly counter: number | undefined } | null = null

  constructor(reader: StoreReader, cluster: ClusterRef, tallies: readonly FedTally[]) {
    this.#reader = reader
    this.#cluster = cluster
    this.#feeds = tallies.map((one) => ({ ...one, cursor: null, newestMs: 0, counts: [] }))
  }

  /** `counter` is the cluster's change counter. While it stays the same, nothing new has been committed. */
  async readThrough(nowMs: number, replay: Replay | null, signal?: AbortSignal, counter?: number): Promise<void> {
    if (this.#feeds.length === 0) return
    const isBacktest = replay !== null
    const last = this.#read
    const isUnchanged = last !== null && (isBacktest || (counter !== undefined && counter === last.counter))
    const head = isUnchanged ? last.head : await this.#reader.commitMark(this.#cluster)
    const skip = await skipperOf(this.#reader, this.#cluster, last?.head, head)
    for (const feed of this.#feeds) feed.cursor &&= skip(feed.cursor, feed.counted)
    this.#read = { head, counter }
    const due = this.#feeds.filter(
      ({ cursor, newestMs }) =>
        newestMs <= nowMs && (cursor === null || awaitsAuthors(cursor, nowMs) || !hasReached(cursor, head)),
    )
    const cluster = due.length === 0 ? null : await this.#reader.cluster(this.#cluster.name)
    const scope = cluster && { reader: this.#reader, nowMs, signal, head, cluster }
    for (const feed of this.#feeds) {
      addDueCounts(feed, nowMs)
      if (scope === null || !due.includes(feed)) continue
      await (replay && feed.counted.countedBy ? fillFromCounts(scope, feed, replay) : fill(scope, feed, isBacktest))
    }
  }
}

/** Most commits have nothing that a rule asks for, so one read can advance the cursors of all feeds. */
export async function skipperOf(
  reader: StoreReader,
  cluster: ClusterRef,
  after: CommitMark | undefined,
  through: CommitMark,
) {
  const isNew = after !== undefined && !hasReached(startFeed(after), through)
  const kinds = (isNew && (await reader.changeKinds(cluster, { after, through }))) || []
  const areKnown = isNew && kinds.length > 0
  return (cursor: FeedCursor, { mayMatch }: CountedChanges): FeedCursor =>
    areKnown && hasReached(cursor, after) && !kinds.some(mayMatch) ? { ...cursor, after: through } : cursor
}

async function fillFromCounts(scope: FeedScope, feed: Feed, replay: Replay): Promise<void> {
  const { nowMs } = scope
  const { windowMs } = feed.counted
  const fromMs = Math.max(feed.newestMs, nowMs - windowMs)
  feed.newestMs = nowMs + Math.ceil(replay.aheadMs / replay.stepMs) * replay.stepMs
  const stepMs = greatestCommonDivisor(replay.stepMs, windowMs)
  feed.counts = await replayCounts(scope, feed.counted, { fromMs, toMs: feed.newestMs, stepMs })
  addDueCounts(feed, nowMs)
}

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? a : greatestCommonDivisor(b, a % b))

function addDueCounts({ tally, counts, counted }: Feed, nowMs: number): void {
  for (let count = counts.at(-1); count !== undefined && count.atMs <= nowMs; count = counts.at(-1)) {
    counts.pop()
    if (count.atMs > nowMs - counted.windowMs) tally.addCount(count)
  }
}

async function fill(scope: FeedScope, feed: Feed, isBacktest: boolean): Promise<void> {
  const { nowMs } = scope
  const { tally, counted } = feed
  const subscription: Subscription = isBacktest
    ? { ...counted, waitsFrom: null }
    : { ...counted, needsAuthor: (change) => tally.groupsByAuthor(change) }
  const maxPages = isBacktest || feed.cursor === null ? Infinity : maxPagesPerRead
  for (let page = 0; page < maxPages && feed.newestMs <= nowMs; page++) {
    scope.signal?.throwIfAborted()
    const { changes, withdrawn, cursor } = await readFeed(
      scope,
      subscription,
      feed.cursor ?? startFeed(nowMs - counted.windowMs),
    )
    feed.cursor = cursor
    const countedMs = tally.remove(new Set(withdrawn.map(changeIdOf)))
    for (const change of changes) {
      // A window could end during the wait for an author, and a fast clock can date a change in the future.
      const ownMs = change.hasWaited || (!isBacktest && change.atMs > nowMs) ? nowMs : change.atMs
      const atMs = (countedMs.size > 0 && countedMs.get(changeIdOf(change))) || ownMs
      if (atMs > nowMs - counted.windowMs) tally.add({ ...change, atMs })
      if (isBacktest) feed.newestMs = atMs
    }
    if (cursor.page === undefined) break
  }
}
