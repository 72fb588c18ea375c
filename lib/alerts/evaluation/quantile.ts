import { type Labels, labelsKey, type Measured } from './measured'
import type { SampleSeries } from './view'
import { type Spans, spansWithin, type TimeWindow } from './windowFunctions'

/**
 * Implements Prometheus' histogram_quantile over bucket rates. The increase of each bucket within the window is
 * extrapolated like a rate, and then summed per bound over the series of a group.
 */

interface Group {
  readonly labels: Labels
  /** Maps an upper bound to the number of observations at or below it. */
  readonly cumulative: Map<number, number>
}

/** `groupOf` selects the labels by which series are summed. A group without observations has the value NaN. */
export function quantiles(
  quantile: number,
  found: readonly SampleSeries[],
  groupOf: (labels: Labels) => Labels,
  within: TimeWindow,
): Measured[] {
  const groups = new Map<string, Group>()
  for (const series of found) {
    const spans = spansWithin(series, within)
    if (spans === null) continue
    const counts = countsWithin(series, spans)
    const labels = groupOf(series.labels)
    const key = labelsKey(labels)
    const group = groups.get(key) ?? { labels, cumulative: new Map<number, number>() }
    groups.set(key, group)
    let below = 0
    for (const [index, bound] of series.bounds.entries()) {
      below += counts[index] ?? 0
      group.cumulative.set(bound, (group.cumulative.get(bound) ?? 0) + below)
    }
  }
  return [...groups.values()].map(({ labels, cumulative }) => ({ labels, value: quantileOf(quantile, cumulative) }))
}

export function countsWithin(series: SampleSeries, spans: Spans): number[] {
  const counts = new Array<number>(series.bounds.length).fill(0)
  for (let index = spans.from; index < spans.to; index++) {
    const row = series.rows[index]
    // Most scrapes of an idle member have no observations.
    if (row?.counts === undefined || row.value === 0) continue
    const buckets = row.counts
    for (let bucket = 0; bucket < counts.length; bucket++)
      counts[bucket] = (counts[bucket] ?? 0) + (buckets[bucket] ?? 0)
  }
  for (let bucket = 0; bucket < counts.length; bucket++) counts[bucket] = (counts[bucket] ?? 0) * spans.factor
  return counts
}

export function quantileOf(quantile: number, cumulative: ReadonlyMap<number, number>): number {
  const buckets = [...cumulative].sort(([a], [b]) => a - b)
  const top = buckets.at(-1)
  if (buckets.length < 2 || top?.[0] !== Number.POSITIVE_INFINITY) return Number.NaN
  // If only some series have a bucket bound, the summed counts can decrease. Cumulative counts must never decrease.
  let highest = 0
  const monotonic = buckets.map(([bound, count]): [number, number] => {
    highest = Math.max(highest, count)
    return [bound, highest]
  })
  if (highest === 0) return Number.NaN
  const rank = quantile * highest
  const index = Math.max(
    0,
    monotonic.slice(0, -1).findIndex(([, count]) => count >= rank),
  )
  const [upper, count] = monotonic[index] ?? [Number.NaN, 0]
  if (count < rank) return monotonic[monotonic.length - 2]?.[0] ?? Number.NaN
  if (index === 0 && upper <= 0) return upper
  const [lower, below] = index === 0 ? [0, 0] : (monotonic[index - 1] ?? [0, 0])
  return lower + (upper - lower) * ((rank - below) / (count - below))
}
