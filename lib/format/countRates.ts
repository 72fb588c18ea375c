import type { SeriesResponse } from '../contract'
import { lengthOf, type TimeSpan } from '../core/time/timeSpan'

type Point = readonly [ms: number, value: number | null]

/** The first writes of a bucket would give an absurd rate. */
const minRecordedMs = 10_000

/** Converts counts per bucket to rates per second of the time that was recorded and counted. */
export function ratesOfCounts(
  { stepMs, partialBuckets = [] }: Pick<SeriesResponse, 'stepMs' | 'partialBuckets'>,
  counts: readonly Point[],
): [ms: number, rate: number | null][] {
  const partial = new Map(partialBuckets)
  return counts.map(([ms, count]) => {
    const recordedMs = partial.get(ms) ?? stepMs
    return [ms, count === null || recordedMs < Math.min(minRecordedMs, stepMs / 4) ? null : (count * 1000) / recordedMs]
  })
}

/** Returns the range that was counted, if retention made it noticeably longer than the requested `spanMs`. */
export function widenedRange({ counted }: Pick<SeriesResponse, 'counted'>, spanMs: number): TimeSpan | null {
  if (counted === undefined) return null
  const range = { fromMs: Date.parse(counted.from), toMs: Date.parse(counted.to) }
  return lengthOf(range) > spanMs * 1.02 ? range : null
}
