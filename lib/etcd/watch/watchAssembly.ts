import { maxBigInt } from '../../core/int64'
import { decodedEventBytes } from '../limits'
import { wholeKeyspace } from '../reads/keyRanges'
import type { WatchRequest, WatchResponse } from '../wire/watch'
import { hasManySmallEvents, maxUnfragmentedBytes, maxUnfragmentedRevisions } from './fragments'
import type { WatchLimits } from './watchLimits'
import { type Run, WatchSegment } from './watchSegment'

/**
 * Combines the watchers of one stream into one ordered sequence, without timers or I/O. etcd sends a lagging watcher at
 * most 1,000 revisions about every 100 ms. To catch up faster, several watchers each cover one segment of revisions. A
 * reorder buffer releases the segments in order, and the last, open-ended segment belongs to the live watcher, which
 * receives new writes.
 *
 * `etcd grpc-proxy` assigns its own watch IDs and merges watchers of equal ranges, which loses events for the slower
 * one. Behind the proxy, only one watcher is opened. A stream therefore starts with one watcher, and adds more only
 * after the first response has shown that there is no proxy.
 *
 * Invariants: segments are contiguous and do not overlap. A run (revisions received together) is released only after
 * all earlier runs. The reorder buffer stays below `reorderBytes`, plus what the first watcher needs.
 */

export interface AssemblyOutput {
  send(request: WatchRequest): void
  /** Delivers complete revisions in order. Those from `liveFrom` on are live. With null, all are part of a catch-up. */
  deliver(run: Run, liveFrom: bigint | null): void
  compacted(compactRevision: bigint): void
  /** These revisions were skipped, although later ones arrived. */
  missing(fromRevision: bigint, throughRevision: bigint): void
  /** The stream must be reopened without fragments. etcd keeps fragmenting a requested batch until the stream ends. */
  reopenUnfragmented(): void
  /** The member canceled a watcher for a reason other than compaction. */
  refused(reason: string): void
}

export class WatchAssembly {
  readonly #limits: WatchLimits
  readonly #out: AssemblyOutput
  /** Ascending and contiguous. Runs of the first segment are delivered immediately. */
  #segments: WatchSegment[] = []
  #byId = new Map<bigint, WatchSegment>()
  #nextWatchId = 1n
  #head = 0n
  /** The first revision of the next segment. */
  #frontier: bigint
  #maxSegments: number
  #meanRevisionBytes: number | null = null
  #ended = false
  /** Null before the first response. */
  #isProxied: boolean | null = null
  /** See `FragmentPlan`. */
  #fragment: boolean | null

  constructor(afterRevision: bigint, limits: WatchLimits, out: AssemblyOutput, fragment: boolean | null = null) {
    this.#fragment = fragment
    this.#frontier = afterRevision + 1n
    this.#limits = limits
    this.#out = out
    // Unfragmented batches are large, so a stream without fragments starts with only one watcher.
    this.#maxSegments = fragment === false ? 1 : limits.firstWatchers
  }

  start(headRevision: bigint): void {
    this.#head = headRevision
    this.#openSegments()
  }

  /** All revisions up to this one were passed to `deliver`. */
  get through(): bigint {
    return (this.#segments[0]?.next ?? this.#frontier) - 1n
  }

  /** True once only the live watcher remains. */
  get isLive(): boolean {
    return this.#segments.length === 1 && this.#segments[0]?.end === null
  }

  get bufferedBytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bufferedBytes, 0)
  }

  accept(response: WatchResponse): void {
    if (this.#ended) return
    this.#head = maxBigInt(this.#head, response.header.revision)
    if (response.created && !response.canceled) this.#acceptCreated(response)
    const segment = this.#byId.get(response.watchId)
    if (response.canceled) this.#acceptCanceled(response, segment)
    else if (segment && response.events.length > 0) this.#acceptData(response, segment)
    if (this.#ended) return
    this.#releaseInOrder()
    if (this.#ended) return
    this.#replaceLive()
    this.#shedBeyondLimit()
    this.#openSegments()
  }

  #acceptCreated(response: WatchResponse): void {
    const first = this.#segments[0]
    this.#isProxied ??= first !== undefined && first.watchId !== response.watchId
    if (this.#isProxied && first) {
      this.#byId.delete(first.watchId)
      first.watchId = response.watchId
      first.end = null
      this.#byId.set(first.watchId, first)
    }
    const segment = this.#byId.get(response.watchId)
    // Use the newest revision seen so far, because a proxy's response header may contain the requested revision.
    if (segment) segment.createdAtHead ??= this.#head
  }

  #acceptCanceled(response: WatchResponse, segment: WatchSegment | undefined): void {
    if (segment && response.compactRevision > 0n) {
      segment.compactRevision = response.compactRevision
      this.#byId.delete(segment.watchId)
    } else if (segment || response.watchId === -1n) {
      this.#ended = true
      this.#out.refused(response.cancelReason)
    }
  }

  #acceptData(response: WatchResponse, segment: WatchSegment): void {
    const run = segment.accept(response)
    if (segment.done) this.#cancel(segment)
    if (run) {
      this.#learnSize(run)
      if (segment === this.#segments[0]) this.#deliver(run, segment)
      else segment.buffer(run)
    }
    if (response.fragment && segment.hasFragments && this.#fragment !== true && hasManySmallEvents(response)) {
      this.#ended = true
      this.#out.reopenUnfragmented()
      return
    }
    const isLarge = response.sizeBytes > maxUnfragmentedBytes && !hasManySmallEvents(response)
    if (isLarge) this.#fragment = null
    if (segment.end !== null || this.#isProxied) return
    const behind = response.header.revision - segment.next
    // If the live watcher has fallen far behind, end it here. Concurrent watchers will catch up faster.
    if (behind >= this.#limits.relapseRevisions) this.#endHere(segment)
    else if (behind < 0n) segment.needsFragments = false
    else if (behind >= maxUnfragmentedRevisions && isLarge) segment.needsFragments = true
  }

  #endHere(segment: WatchSegment): void {
    segment.end = segment.next
    segment.done = true
    this.#frontier = segment.next
    this.#fragment = null
    this.#cancel(segment)
  }

  /** Replaces the live watcher to change its fragment setting. Writes in the meantime still count as live. */
  #replaceLive(): void {
    const live = this.#segments[0]
    if (live?.end !== null || live.needsFragments === live.hasFragments) return
    this.#endHere(live)
    this.#segments.shift()
    this.#open(live.next, null, live.needsFragments).createdAtHead = live.createdAtHead
  }

  #deliver(run: Run, segment: WatchSegment): void {
    const liveFrom = segment.end === null && segment.createdAtHead !== null ? segment.createdAtHead + 1n : null
    this.#out.deliver(run, liveFrom)
  }

  #releaseInOrder(): void {
    for (let first = this.#segments[0]; first; first = this.#segments[0]) {
      for (const run of first.waitingRuns) this.#deliver(run, first)
      first.waitingRuns = []
      first.waitingBytes = 0
      if (first.compactRevision !== null) {
        this.#ended = true
        this.#out.compacted(first.compactRevision)
        return
      }
      if (first.missingThrough !== null) {
        this.#ended = true
        this.#out.missing(first.next, first.missingThrough)
        return
      }
      if (!first.done) return
      this.#segments.shift()
    }
  }

  /** Drops the newest segments while the reorder buffer is over its limit. They are requested again later. */
  #shedBeyondLimit(): void {
    let buffered = this.bufferedBytes
    while (buffered > this.#limits.reorderBytes && this.#segments.length > 1) {
      const last = this.#segments.pop()
      if (!last) return
      buffered -= last.bufferedBytes
      if (!last.done) this.#cancel(last)
      this.#frontier = last.from
      this.#maxSegments = Math.max(1, Math.min(this.#maxSegments - 1, this.#segments.length))
    }
  }

  #openSegments(): void {
    const { segmentRevisions, staggerAboveRevisions } = this.#limits
    const maxSegments = this.#isProxied === false ? this.#maxSegments : 1
    while (this.#segments.length < maxSegments && this.#segments.at(-1)?.end !== null) {
      const from = this.#frontier
      const farBehind = this.#head - from + 1n > staggerAboveRevisions
      const fragment = this.#fragment ?? this.#head - from >= maxUnfragmentedRevisions
      this.#open(from, farBehind ? from + segmentRevisions : null, fragment)
    }
  }

  #open(from: bigint, end: bigint | null, fragment: boolean): WatchSegment {
    const watchId = this.#nextWatchId++
    const segment = new WatchSegment(watchId, from, end, fragment)
    this.#segments.push(segment)
    this.#byId.set(watchId, segment)
    if (end !== null) this.#frontier = end
    this.#out.send({ create: { ...wholeKeyspace, startRevision: from, progressNotify: false, fragment, watchId } })
    return segment
  }

  #cancel(segment: WatchSegment): void {
    if (this.#byId.delete(segment.watchId)) this.#out.send({ cancel: segment.watchId })
  }

  /** Learns the mean size of a revision, and moves the watcher count towards what fits in half the reorder buffer. */
  #learnSize(run: Run): void {
    const first = run.events[0]
    const last = run.events.at(-1)
    if (!first || !last) return
    const revisions = Number(last.modRevision - first.modRevision) + 1
    const mean = Math.max(run.bytes, run.events.length * decodedEventBytes) / revisions
    this.#meanRevisionBytes = this.#meanRevisionBytes === null ? mean : this.#meanRevisionBytes * 0.8 + mean * 0.2
    const segmentBytes = this.#meanRevisionBytes * Number(this.#limits.segmentRevisions)
    const fitting = Math.floor(this.#limits.reorderBytes / 2 / Math.max(1, segmentBytes))
    this.#maxSegments = Math.max(1, Math.min(fitting, this.#maxSegments * 2, this.#limits.maxWatchers))
  }
}
