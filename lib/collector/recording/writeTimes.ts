import { skewMs } from '../../core/time/steadyClock'
import { timesInOrder } from '../../core/time/timesInOrder'
import type { Described } from '../../kubernetes'

/**
 * Assigns a time to each change, because etcd stores none. An *observed* time is when a live event arrived. A *bound*
 * time, for backfilled revisions, is the newest consistent timestamp in the objects written up to that revision. Times
 * never decrease. A change is dated after its arrival only to keep it from preceding an earlier change.
 */

export interface TimedChange {
  readonly revision: bigint
  readonly written: Described['written']
}

export interface HeadAt {
  readonly revision: bigint
  readonly atMs: number
}

export interface Bounds {
  readonly receivedAtMs: number
  /** The time of the newest stored change. */
  readonly lastAtMs: number | null
  /** No write is later than this, according to the source. An example is the modification time of a snapshot file. */
  readonly notAfterMs?: number | undefined
  /** The head revision at a known time. Every later revision was written after that time. */
  readonly earlierHead?: HeadAt | undefined
  /** True if this keyspace's objects normally have timestamps. A change without one gets the previous change's time. */
  readonly hasTimestamps?: boolean
  /** The time for a change without a timestamp or a predecessor. Defaults to the receive time. */
  readonly fallbackMs?: number | undefined
}

/** A timestamp that the API server set for this write outweighs timestamps from nodes and earlier writes. */
const weights = { stamped: 4, other: 1 } as const
/** A change still counts as observed if the clock went back by no more than this. */
const toleratedRegressionMs = 1_000

/**
 * Returns the receive time of a live event, but never a time before the last stored change. The time is marked `bound`
 * instead of `observed` if the last change is dated in the future, or if the system clock has just jumped.
 */
export function observedTime(
  receivedAtMs: number,
  lastAtMs: number | null,
  hasPendingJump = false,
): { readonly atMs: number; readonly atSource: 'observed' | 'bound' } {
  const atMs = Math.max(receivedAtMs, lastAtMs ?? receivedAtMs)
  return { atMs, atSource: hasPendingJump || atMs - receivedAtMs > toleratedRegressionMs ? 'bound' : 'observed' }
}

/** Returns the object's own timestamp. Returns null if it has none, or if it is implausibly far after `latestMs`. */
export function plausibleTimeMs(written: Described['written'], latestMs: number): number | null {
  if (written === null || written.ms <= 0 || written.ms > latestMs + skewMs) return null
  return Math.min(written.ms, latestMs)
}

/** Whether the estimates follow the timestamps of objects, which makes them lower bounds. */
export const usesTimestamps = (changes: readonly TimedChange[], bounds: Bounds): boolean =>
  bounds.hasTimestamps === true || changes.some(({ written }) => plausibleTimeMs(written, bounds.receivedAtMs) !== null)

/** Returns one time per backfilled event. Without timestamps, it is the receive time, which is an upper bound. */
export function estimateWriteTimes(changes: readonly TimedChange[], bounds: Bounds): number[] {
  const latestMs = latest(changes, bounds)
  // All events of a revision were written at once, so the timestamp with the highest weight applies to all.
  const claims: ({ ms: number; weight: number } | null)[] = []
  let revision: bigint | null = null
  for (const change of changes) {
    if (change.revision !== revision) claims.push(null)
    revision = change.revision
    const ms = plausibleTimeMs(change.written, latestMs)
    if (ms === null) continue
    const weight = change.written?.stamped ? weights.stamped : weights.other
    const best = claims.at(-1) ?? null
    if (best === null || weight > best.weight || (weight === best.weight && ms > best.ms)) {
      claims[claims.length - 1] = { ms, weight }
    }
  }
  const times = usesTimestamps(changes, bounds) ? timesInOrder(claims, bounds.lastAtMs) : null
  let revisionIndex = -1
  revision = null
  return changes.map((change) => {
    if (change.revision !== revision) revisionIndex++
    revision = change.revision
    const atMs = times?.[revisionIndex] ?? bounds.fallbackMs ?? Math.max(latestMs, bounds.lastAtMs ?? latestMs)
    const { earlierHead } = bounds
    if (earlierHead === undefined || change.revision <= earlierHead.revision) return atMs
    return Math.max(atMs, Math.min(earlierHead.atMs, latestMs))
  })
}

/** Returns the latest possible write time. This is `notAfterMs`, unless most of the objects' timestamps are later. */
function latest(changes: readonly TimedChange[], { receivedAtMs, notAfterMs }: Bounds): number {
  if (notAfterMs === undefined || notAfterMs >= receivedAtMs) return receivedAtMs
  const timestamps = changes.flatMap(({ written }) => (written === null ? [] : [written.ms]))
  const later = timestamps.filter((ms) => ms > notAfterMs + skewMs && ms <= receivedAtMs)
  return later.length * 2 > timestamps.length ? receivedAtMs : notAfterMs
}
