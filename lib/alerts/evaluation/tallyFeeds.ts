import { type FeedCursor, hasReached, startFeed } from '../../query/changes/feed/feedCursor'
import { type FeedScope, readFeed, type Subscription } from '../../query/changes/feed/readFeed'
import type { ChangeRow, ClusterRef, CommitMark, StoreReader } from '../../store'
import { type Bookmark, Bookmarks } from './bookmarks'
import type { ChangeTally } from './changeTally'

/** Adds the changes of one cluster to the tallies of the rules that count. Each feed starts one window in the past. */

/** Limits each live read except the first, so that a large backfill is spread over several short evaluations. */
const maxPagesPerRead = 50
/** Loading this many changes without a filter costs less than the statements that resolve the filters. */
const fewChanges = 32

export interface CountedChanges extends Subscription {
  readonly windowMs: number
  /** A quick test that every matching change passes. It only saves reads. */
  readonly mayMatch: (change: ChangeRow) => boolean
}

export interface FedTally {
  readonly tally: ChangeTally
  readonly counted: CountedChanges
  /** Set if a change that is found after its window counts from when it is found. */
  readonly bookmarkId?: string | undefined
}

interface Feed extends FedTally {
  cursor: FeedCursor | null
  newestMs: number
}

export class TallyFeeds {
  readonly #reader: StoreReader
  readonly #cluster: ClusterRef
  readonly #feeds: readonly Feed[]
  readonly #bookmarks: Bookmarks
  #read: { readonly head: CommitMark; readonly counter: number | undefined } | null = null

  constructor(reader: StoreReader, cluster: ClusterRef, tallies: readonly FedTally[], bookmarks = new Bookmarks()) {
    this.#bookmarks = bookmarks
    this.#reader = reader
    this.#cluster = cluster
    this.#feeds = tallies.map((one) => ({ ...one, cursor: null, newestMs: 0 }))
  }

  /** `counter` is the cluster's change counter. While it stays the same, nothing new has been committed. */
  async readThrough(nowMs: number, isBacktest: boolean, signal?: AbortSignal, counter?: number): Promise<void> {
    if (this.#feeds.length === 0) return
    const last = this.#read
    const isUnchanged = last !== null && (isBacktest || (counter !== undefined && counter === last.counter))
    const head = isUnchanged ? last.head : await this.#reader.commitMark(this.#cluster)
    if (last !== null && !isUnchanged) await this.#skipUnrelated(last.head, head)
    this.#read = { head, counter }
    const due = this.#feeds.filter(
      ({ cursor, newestMs }) =>
        newestMs <= nowMs && (cursor === null || cursor.waiting.length > 0 || !hasReached(cursor, head)),
    )
    const cluster = due.length === 0 ? null : await this.#reader.cluster(this.#cluster.name)
    if (cluster === null) return
    const scope = { reader: this.#reader, nowMs, signal, head, cluster }
    for (const feed of due) {
      if (isBacktest || feed.bookmarkId === undefined) await fill(scope, feed, isBacktest)
      else await this.#fillWithLate(scope, feed, feed.bookmarkId)
    }
  }

  async #fillWithLate(scope: FeedScope, feed: Feed, id: string): Promise<void> {
    const bookmark = this.#bookmarks.of(id)
    const missed = feed.cursor === null && bookmark !== undefined ? await addMissed(scope, feed, bookmark) : 0
    const found = await fill(scope, feed, false, bookmark?.sinceMs)
    if (feed.cursor !== null && (bookmark === undefined || missed + found > 0))
      this.#bookmarks.move(id, feed.cursor, scope.nowMs - feed.counted.windowMs)
  }

  /** Most commits have only a few heartbeats, so one read can advance all feeds. */
  async #skipUnrelated(after: CommitMark, through: CommitMark): Promise<void> {
    if (Number(through.revision) - Number(after.revision) >= fewChanges) return
    const page = { order: 'asc', limit: fewChanges, after: null } as const
    const rows = await this.#reader.changes(this.#cluster, { committed: { after, through } }, page)
    if (rows.length === 0 || rows.length === fewChanges) return
    for (const feed of this.#feeds) {
      if (feed.cursor === null || !hasReached(feed.cursor, after) || rows.some(feed.counted.mayMatch)) continue
      feed.cursor = { ...feed.cursor, after: through }
    }
  }
}

/** Counts the changes after the bookmark that are too old for the first read of the window. Returns their number. */
async function addMissed(scope: FeedScope, { tally, counted }: Feed, bookmark: Bookmark): Promise<number> {
  let { cursor } = bookmark
  let count = 0
  do {
    scope.signal?.throwIfAborted()
    const page = await readFeed(scope, { ...counted, waitsFrom: null }, cursor)
    const missed = page.changes.filter(({ atMs }) => atMs >= bookmark.sinceMs && atMs < scope.nowMs - counted.windowMs)
    for (const change of missed) tally.add({ ...change, atMs: scope.nowMs })
    count += missed.length
    cursor = page.cursor
  } while (cursor.page !== undefined)
  return count
}

/** Returns the number of changes read. Those from `lateFromMs` on count even if their window has passed. */
async function fill(scope: FeedScope, feed: Feed, isBacktest: boolean, lateFromMs = Infinity): Promise<number> {
  const { nowMs } = scope
  const { tally, counted } = feed
  const subscription = isBacktest ? { ...counted, waitsFrom: null, isReplay: true } : counted
  const maxPages = isBacktest || feed.cursor === null ? Infinity : maxPagesPerRead
  let count = 0
  for (let page = 0; page < maxPages && feed.newestMs <= nowMs; page++) {
    scope.signal?.throwIfAborted()
    const { changes, cursor } = await readFeed(scope, subscription, feed.cursor ?? startFeed(nowMs - counted.windowMs))
    feed.cursor = cursor
    count += changes.length
    for (const change of changes) {
      const isLate = change.atMs >= lateFromMs && change.atMs <= nowMs - counted.windowMs
      // A window could end during the wait for an author, and a fast clock can date a change in the future.
      const atMs = isLate || change.hasWaited || (!isBacktest && change.atMs > nowMs) ? nowMs : change.atMs
      if (atMs > nowMs - counted.windowMs) tally.add({ ...change, atMs })
      if (isBacktest) feed.newestMs = atMs
    }
    if (cursor.page === undefined) break
  }
  return count
}
