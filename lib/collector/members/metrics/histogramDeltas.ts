import type { HistogramSample } from '../../../etcd/metrics/metricsText'
import type { SampleInput } from '../../../store'
import type { ScrapedSeries } from './scrape'

/**
 * Returns the observations per bucket between two cumulative histograms of the same process. Quantiles are later
 * computed from these increases, never from the totals since the member started.
 */
export function histogramDelta(previous: HistogramSample | null, current: HistogramSample): SampleInput['histogram'] {
  const before = previous ?? emptyLike(current)
  if (!sameBounds(before.bounds, current.bounds)) return undefined
  const sum = current.sum - before.sum
  if (!Number.isFinite(sum)) return undefined
  const counts: number[] = []
  let below = 0
  for (const [i, cumulative] of current.cumulative.entries()) {
    const upToHere = cumulative - (before.cumulative[i] ?? 0)
    const inBucket = upToHere - below
    // A negative count means that the histograms are inconsistent or from different processes.
    if (!(inBucket >= 0) || !Number.isFinite(inBucket)) return undefined
    counts.push(inBucket)
    below = upToHere
  }
  return { bounds: current.bounds, counts, sum }
}

/** True if any bucket count decreased, which only happens after a restart. */
export function histogramWasReset(previous: ScrapedSeries, current: ScrapedSeries): boolean {
  const before = previous.histogram
  const now = current.histogram
  if (before === undefined || now === undefined) return false
  if (!sameBounds(before.bounds, now.bounds)) return current.value < previous.value
  return now.cumulative.some((count, i) => count < (before.cumulative[i] ?? 0))
}

function sameBounds(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((bound, i) => bound === b[i])
}

function emptyLike(histogram: HistogramSample): HistogramSample {
  return { bounds: histogram.bounds, cumulative: histogram.bounds.map(() => 0), sum: 0 }
}
