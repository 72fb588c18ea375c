import { firstIndex } from '../../core/firstIndex'
import type { KeyEvent } from '../wire/keyValue'
import type { WatchResponse } from '../wire/watch'

/** A sequence of complete revisions that were received together. */
export interface Run {
  readonly events: readonly KeyEvent[]
  /** The size of the messages that contained the events. The events keep those messages in memory. */
  readonly bytes: number
}

/**
 * One watcher and the revisions `[from, end)` that it delivers. The live watcher, which receives new writes, has no
 * end. The last revision of a fragment is buffered until it is complete. Events that are outside the range or already
 * delivered are dropped.
 *
 * Every revision changes a key, so a watch of the whole keyspace sees every revision number. A revision that a server
 * bug or proxy lost is detected as soon as a later one arrives. Only events advance the segment, never progress
 * responses or headers. A header has the member's newest revision even while the watcher is catching up.
 */
export class WatchSegment {
  /** The requested ID, unless a gRPC proxy assigned its own. */
  watchId: bigint
  readonly from: bigint
  end: bigint | null
  /** Whether the watcher requested fragments. `needsFragments` is the setting that it should have now. */
  readonly hasFragments: boolean
  needsFragments: boolean
  done = false
  /** Set if the member has compacted revisions that this segment needs. */
  compactRevision: bigint | null = null
  /** Set if the revisions from `next` up to this one were skipped. */
  missingThrough: bigint | null = null
  /** The member's newest revision when the watcher was created. Later revisions count as live writes. */
  createdAtHead: bigint | null = null
  /** Runs that wait for earlier segments. */
  waitingRuns: Run[] = []
  waitingBytes = 0
  /** The next expected revision. All earlier ones were received completely. */
  next: bigint
  #unfinished: KeyEvent[] = []
  #unfinishedBytes = 0

  constructor(watchId: bigint, from: bigint, end: bigint | null, hasFragments: boolean) {
    this.hasFragments = hasFragments
    this.needsFragments = hasFragments
    this.watchId = watchId
    this.from = from
    this.end = end
    this.next = from
  }

  /** Returns the revisions that this response completes, or null if there are none. */
  accept(response: WatchResponse): Run | null {
    if (response.events.length === 0 || this.missingThrough !== null) return null
    const pending = this.#unfinished
    const events = pending.length === 0 ? response.events : pending.concat(response.events)
    const bytes = this.#unfinishedBytes + response.sizeBytes
    const completeCount = response.fragment ? startOfLastRevision(events) : events.length
    this.#unfinished = completeCount === events.length ? [] : events.slice(completeCount)
    const share = completeCount / events.length
    this.#unfinishedBytes = this.#unfinished.length === 0 ? 0 : Math.ceil(bytes * (1 - share))
    return this.#deliver(events, completeCount, bytes * share)
  }

  buffer(run: Run): void {
    this.waitingRuns.push(run)
    this.waitingBytes += run.bytes
  }

  get bufferedBytes(): number {
    return this.waitingBytes + this.#unfinishedBytes
  }

  #deliver(events: readonly KeyEvent[], completeCount: number, bytes: number): Run | null {
    const first = lowerBound(events, completeCount, this.next)
    const endIndex = this.#advance(events, first, completeCount)
    const later = endIndex < completeCount ? events[endIndex] : undefined
    if (this.end !== null && this.next >= this.end) this.#finish(this.end)
    else if (later) this.missingThrough = later.modRevision - 1n
    if (first >= endIndex) return null
    const wanted = first === 0 && endIndex === events.length ? events : events.slice(first, endIndex)
    return { events: wanted, bytes }
  }

  /** Advances `next` over consecutive revisions within the segment. Returns the index of the first other event. */
  #advance(events: readonly KeyEvent[], first: number, completeCount: number): number {
    let index = first
    for (; index < completeCount; index++) {
      const revision = events[index]?.modRevision ?? 0n
      if (revision > this.next || revision === this.end) break
      if (revision === this.next) this.next++
    }
    return index
  }

  #finish(end: bigint): void {
    this.done = true
    this.next = end
    this.#unfinished = []
    this.#unfinishedBytes = 0
  }
}

function startOfLastRevision(events: readonly KeyEvent[]): number {
  const newest = events.at(-1)?.modRevision
  let index = events.length
  while (index > 0 && events[index - 1]?.modRevision === newest) index--
  return index
}

/** Returns the index of the first event at or above `revision`, among the first `count` of the sorted events. */
function lowerBound(events: readonly KeyEvent[], count: number, revision: bigint): number {
  return firstIndex(0, count, (at) => (events[at]?.modRevision ?? revision) >= revision)
}
