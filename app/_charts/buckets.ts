import { intersect, lengthOf, type TimeSpan } from '@/lib/core/time/timeSpan'

/**
 * The API dates a bucket by its start, which is a multiple of its step. Every chart draws the bucket over the time that it
 * covers, and selects it whole, so a zoom on a peak has the peak's writes (ADR 0320).
 */

/** Returns the parts of a bucket that are outside the gaps. A bucket at an edge of the plot is cut there. */
export function partsOfBucket(startMs: number, stepMs: number, plot: TimeSpan, gaps: readonly TimeSpan[]): TimeSpan[] {
  const whole = { fromMs: startMs, toMs: startMs + stepMs }
  const shown = intersect(whole, plot)
  let parts = [lengthOf(shown) > 0 ? shown : whole]
  for (const gap of gaps.filter((one) => lengthOf(intersect(one, whole)) > 0)) {
    parts = parts
      .flatMap(({ fromMs, toMs }) => [
        { fromMs, toMs: Math.min(toMs, gap.fromMs) },
        { fromMs: Math.max(fromMs, gap.toMs), toMs },
      ])
      .filter((part) => lengthOf(part) > 0)
  }
  return parts
}

/** Widens a selection to the buckets that it touches, because a write can be anywhere in its bucket. */
export function wholeBuckets(selection: TimeSpan, stepMs: number | undefined): TimeSpan {
  if (stepMs === undefined) return selection
  return {
    fromMs: Math.floor(selection.fromMs / stepMs) * stepMs,
    toMs: Math.ceil(selection.toMs / stepMs) * stepMs,
  }
}
