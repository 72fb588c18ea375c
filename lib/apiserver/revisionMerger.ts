import { firstIndex } from '../core/firstIndex'
import { maxBigInt } from '../core/int64'
import type { ApiLimits } from './limits'

export type MergerLimits = Pick<ApiLimits, 'holdMs' | 'holdUnopenedMs' | 'settleMs' | 'heldBytes'>

export interface Mergeable {
  readonly modRevision: bigint
  readonly type: 'put' | 'delete'
}

export interface Released<E> {
  /** Events at or below a revision that was already released. */
  readonly late: readonly E[]
  /** Events in ascending order, all after the previously released revisions. */
  readonly events: readonly E[]
  /** Every revision up to this one was released or appears in no stream. */
  readonly through: bigint
  /** When to call `take` again if nothing arrives. Null if only a new event can release anything. */
  readonly wakeAtMs: number | null
}

interface Stream {
  frontier: bigint
  /** When the stream last delivered an event or advanced its frontier. */
  activeMs: number
  /** When the stream was added or closed. Null while it is open. */
  unopenedMs: number | null
}

interface BufferedRevision<E> {
  readonly revision: bigint
  readonly stream: string
  readonly arrivedMs: number
  readonly events: { readonly event: E; readonly bytes: number }[]
  hasPut: boolean
}

/**
 * Merges the streams of many resources into revision order. Each stream is ordered. Its frontier is the revision up to
 * which it is complete, according to its events and bookmarks.
 *
 * etcd numbers revisions consecutively, so an unseen revision is a hole. A revision is released when no hole precedes
 * it, or when every frontier has passed the hole. Some revisions appear in no stream, such as writes to unreadable
 * resources or the API server's own leases. A hole is therefore skipped once the streams that have not passed it have
 * been silent for a while. If its event arrives afterwards, that event is late, and is stored at its own revision.
 *
 * Invariant: `take` returns complete revisions in ascending order, and each event exactly once, in order or as late.
 */
export class RevisionMerger<E extends Mergeable> {
  readonly #limits: MergerLimits
  readonly #streams = new Map<string, Stream>()
  /** Sorted by revision, starting at index `#first`. */
  #buffer: BufferedRevision<E>[] = []
  #first = 0
  #bytes = 0
  #late: E[] = []
  #through: bigint

  constructor(through: bigint, limits: MergerLimits) {
    this.#through = through
    this.#limits = limits
  }

  get bufferedBytes(): number {
    return this.#bytes
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limits.heldBytes
  }

  /** Makes other streams wait for this one. It has no effect if they already do. */
  addStream(stream: string, frontier: bigint, nowMs: number): void {
    if (!this.#streams.has(stream)) this.#streams.set(stream, { frontier, activeMs: nowMs, unopenedMs: nowMs })
  }

  removeStream(stream: string): void {
    this.#streams.delete(stream)
  }

  setOpen(stream: string, open: boolean, nowMs: number): void {
    const known = this.#streams.get(stream)
    if (known !== undefined) known.unopenedMs = open ? null : (known.unopenedMs ?? nowMs)
  }

  push(stream: string, event: E, bytes: number, nowMs: number): void {
    const revision = event.modRevision
    this.#markActive(stream, nowMs)
    if (revision <= this.#through) {
      this.#late.push(event)
      return
    }
    this.#bytes += bytes
    const at = this.#indexOf(revision)
    const existing = this.#buffer[at]
    if (existing?.revision === revision) {
      existing.events.push({ event, bytes })
      existing.hasPut ||= event.type === 'put'
      return
    }
    const buffered = { revision, stream, arrivedMs: nowMs, events: [{ event, bytes }], hasPut: event.type === 'put' }
    this.#buffer.splice(at, 0, buffered)
  }

  /** Marks the stream as complete up to `revision`. */
  advance(stream: string, revision: bigint, nowMs: number): void {
    const known = this.#streams.get(stream)
    if (known !== undefined) known.frontier = maxBigInt(known.frontier, revision)
    this.#markActive(stream, nowMs)
  }

  take(nowMs: number): Released<E> {
    const late = this.#late
    this.#late = []
    const minFrontier = this.#minFrontier()
    const events: E[] = []
    let wakeAtMs: number | null = null
    for (;;) {
      const next = this.#buffer[this.#first]
      if (next === undefined) break
      const dueMs = this.#dueMs(next, minFrontier, nowMs)
      if (nowMs < dueMs && !this.isFull) {
        wakeAtMs = dueMs
        break
      }
      for (const { event, bytes } of next.events) {
        events.push(event)
        this.#bytes -= bytes
      }
      this.#through = next.revision
      this.#first++
    }
    this.#compact()
    const next = this.#buffer[this.#first]
    const reachable = next === undefined || minFrontier < next.revision ? minFrontier : next.revision - 1n
    this.#through = maxBigInt(this.#through, reachable)
    return { late, events, through: this.#through, wakeAtMs }
  }

  /** Returns when the revision can be released. The time is in the past if nothing blocks it. */
  #dueMs(next: BufferedRevision<E>, minFrontier: bigint, nowMs: number): number {
    if (minFrontier >= next.revision) return next.arrivedMs
    if (next.revision > this.#through + 1n && minFrontier < next.revision - 1n) return this.#afterHoleMs(next, nowMs)
    const isComplete = next.hasPut || (this.#streams.get(next.stream)?.frontier ?? 0n) >= next.revision
    return next.arrivedMs + (isComplete ? 0 : this.#limits.settleMs)
  }

  /** Returns when to stop waiting for a missing revision. The wait restarts whenever a lagging stream is active. */
  #afterHoleMs({ revision, arrivedMs }: BufferedRevision<E>, nowMs: number): number {
    const { holdMs, holdUnopenedMs } = this.#limits
    let dueMs = arrivedMs
    for (const { frontier, activeMs, unopenedMs } of this.#streams.values()) {
      if (frontier >= revision - 1n) continue
      const opening = unopenedMs !== null && nowMs - unopenedMs < holdUnopenedMs
      dueMs = Math.max(dueMs, Math.max(arrivedMs, activeMs) + (opening ? holdUnopenedMs : holdMs))
    }
    return dueMs
  }

  #markActive(stream: string, nowMs: number): void {
    const known = this.#streams.get(stream)
    if (known !== undefined) known.activeMs = nowMs
  }

  #minFrontier(): bigint {
    let least: bigint | null = null
    for (const { frontier } of this.#streams.values()) if (least === null || frontier < least) least = frontier
    return least ?? this.#through
  }

  /** Returns the index of the first entry at or above the revision. */
  #indexOf(revision: bigint): number {
    const buffer = this.#buffer
    return firstIndex(this.#first, buffer.length, (at) => (buffer[at] as BufferedRevision<E>).revision >= revision)
  }

  /** Drops released entries in bulk, because removing them one by one would be quadratic. */
  #compact(): void {
    if (this.#first < 1_024 && this.#first < this.#buffer.length) return
    this.#buffer = this.#buffer.slice(this.#first)
    this.#first = 0
  }
}
