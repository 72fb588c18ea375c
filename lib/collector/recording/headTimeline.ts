import type { Clock } from '../../core/clock'
import { firstIndex } from '../../core/firstIndex'

/**
 * Remembers when the cluster was at which revision. The arrival of an event does not show when it was written, because
 * it can have waited in a link, a member or a queue. The readings before and after its revision do (ADR 0012).
 */

export interface HeadReading {
  readonly revision: bigint
  /** Every later revision was written after this time. For a request, it is when that was sent. */
  readonly fromMs: number
  /** This revision was written before this time. For a request, it is when the response arrived. */
  readonly toMs: number
  /** The next reading is expected this long after `fromMs`. */
  readonly intervalMs: number
}

export interface WriteTime {
  readonly atMs: number
  /** Set if the time is not exact. The write then lies between this time and `atMs`. */
  readonly fromMs?: number
}

/** An exact time is wrong by at most this, or by the interval of the readings if that is longer. */
export const exactWithinMs = 3_000
/** A punctual reading takes up to this long to arrive. */
const responseMs = 1_000
/** Above this number, the older readings of a long backlog are thinned. That only widens its intervals. */
const maxReadings = 1_024

/** How old a reading can become before its successor is missing. */
const validMs = ({ intervalMs }: HeadReading) => Math.max(exactWithinMs, intervalMs + responseMs)

export class HeadTimeline {
  /** In the order of revisions, in which `fromMs` never decreases. */
  #readings: HeadReading[] = []

  constructor(private readonly clock: Pick<Clock, 'nowMs' | 'jumps'>) {}

  readonly note = (reading: HeadReading): void => {
    const { revision, fromMs, toMs } = reading
    // The clock was set back.
    if ((this.#readings.at(-1)?.fromMs ?? 0) > toMs) this.#readings = this.#readings.map((one) => before(one, fromMs))
    const at = this.#indexOf(revision)
    const earlier = this.#readings.slice(0, at)
    const rest = this.#readings.slice(at)
    const same = rest[0]?.revision === revision ? rest.shift() : undefined
    const own = { ...newer(reading, same ?? earlier.at(-1)), toMs: Math.min(toMs, same?.toMs ?? toMs) }
    // A revision that was seen before this request and is now gone belongs to the history before a restore.
    const later = rest.filter((one) => one.toMs >= fromMs).map((one) => newer(one, own))
    const all = [...earlier, own, ...later]
    this.#readings = all.length > maxReadings ? all.filter((_, i) => i % 2 === 0 || i > maxReadings / 2) : all
  }

  /** Drops the readings that say nothing about the revisions after this one. */
  forgetThrough(revision: bigint): void {
    this.#readings.splice(0, this.#indexOf(revision + 1n) - 1)
  }

  /** The latest time at which no revision after this one had been written. Without one, that of the newest reading. */
  knownUntilMs(revision?: bigint): number | undefined {
    return this.#through(revision)?.fromMs
  }

  /** Like `knownUntilMs`, but only if a working recording would know more by now. It needs `graceMs` to store a change. */
  behindSinceMs(revision: bigint | undefined, graceMs: number): number | undefined {
    const known = this.#through(revision)
    return known && this.clock.nowMs() - known.fromMs > validMs(known) + graceMs ? known.fromMs : undefined
  }

  /** The time until another reading must be requested to keep the times exact. It is not positive if one is due. */
  untilDueMs(): number {
    const newest = this.#through()
    if (newest === undefined) return 0
    const everyMs = validMs(newest) - responseMs
    return Math.min(everyMs, newest.fromMs + everyMs - this.clock.nowMs())
  }

  /** Dates a live event. */
  timeOf(revision: bigint, receivedAtMs: number): WriteTime {
    const earlier = this.#through(revision - 1n)
    if (earlier === undefined) return { atMs: receivedAtMs }
    const { fromMs, intervalMs } = earlier
    const seenMs = this.#corrected(this.#readings[this.#indexOf(revision)]?.toMs ?? receivedAtMs)
    const toMs = seenMs >= fromMs ? Math.min(seenMs, receivedAtMs) : receivedAtMs
    if (receivedAtMs - fromMs > validMs(earlier) || receivedAtMs - toMs > exactWithinMs) return { fromMs, atMs: toMs }
    // The allowance for a response must not add to the error.
    return { atMs: Math.min(receivedAtMs, fromMs + Math.max(exactWithinMs, intervalMs)) }
  }

  #through(revision?: bigint): HeadReading | undefined {
    const found = revision === undefined ? this.#readings.at(-1) : this.#readings[this.#indexOf(revision + 1n) - 1]
    return found && { ...found, fromMs: this.#corrected(found.fromMs) }
  }

  /** The index of the first reading at or above a revision. */
  #indexOf(revision: bigint): number {
    return firstIndex(0, this.#readings.length, (at) => (this.#readings[at]?.revision ?? revision) >= revision)
  }

  #corrected(ms: number): number {
    return this.clock.jumps?.corrected(ms) ?? ms
  }
}

/** What held after a lower revision at some time also held after this one. */
const newer = (reading: HeadReading, lower: HeadReading | undefined): HeadReading =>
  lower !== undefined && lower.fromMs > reading.fromMs
    ? { ...reading, fromMs: lower.fromMs, intervalMs: lower.intervalMs }
    : reading

const before = (reading: HeadReading, ms: number): HeadReading => ({
  ...reading,
  fromMs: Math.min(reading.fromMs, ms),
  toMs: Math.min(reading.toMs, ms),
})
