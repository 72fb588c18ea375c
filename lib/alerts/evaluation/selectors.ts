import type { RangeCall, Selector } from '../../promql/expression'
import { generalNumber } from '../../promql/templateFunctions'
import { latestOf } from './latestValue'
import { type Labels, labelsKey, type Measured } from './measured'
import { countsWithin } from './quantile'
import { rangeValue } from './rangeFunctions'
import type { TargetLabels } from './scrapeTarget'
import type { MetricView, SampleSeries } from './view'
import { type Spans, spansWithin, type TimeWindow } from './windowFunctions'

/** Reads the stored series that a PromQL selector matches. */

export function selectLatest(selector: Selector, view: MetricView): Measured[] {
  return measureEach(selector, view, (series) => [latestOf(selector.metric, series, view)])
}

export function selectRange(node: RangeCall & { of: Selector }, view: MetricView): Measured[] {
  const within = { nowMs: view.nowMs, windowMs: node.windowMs }
  return measureEach(node.of, view, (series) =>
    series.kind === 'gauge' ? [rangeValue(node, series, view.nowMs)] : fromIncreases(node, series, within),
  )
}

/** `valuesOf` returns one value for each bucket of a histogram, or one value for any other series. */
function measureEach(
  selector: Selector,
  view: MetricView,
  valuesOf: (series: SampleSeries) => (number | null)[],
): Measured[] {
  // If a histogram's buckets have changed, two series have the same labels. The series that has data is used.
  const found = new Map<string, Measured>()
  for (const series of view.series(selector.metric)) {
    const selected = selectedLabels(selector, series, view.target)
    if (selected.every((labels) => labels === null)) continue
    for (const [index, value] of valuesOf(series).entries()) {
      const labels = selected[index]
      if (labels && value !== null) found.set(labelsKey(labels), { labels, value })
    }
  }
  return [...found.values()]
}

/** Caches `selectedLabels` by selector and series. An entry is recomputed when the cluster's `TargetLabels` change. */
const selections = new WeakMap<Selector, WeakMap<SampleSeries, { target: TargetLabels; selected: (Labels | null)[] }>>()

/** Returns one label set for the series, or one per histogram bucket. An entry is null if the selector rejects it. */
function selectedLabels(selector: Selector, series: SampleSeries, target: TargetLabels): (Labels | null)[] {
  const cache = selections.get(selector) ?? new WeakMap()
  selections.set(selector, cache)
  const cached = cache.get(series)
  if (cached?.target === target) return cached.selected
  const { metric, part, where } = selector
  const parts =
    part === 'bucket' ? series.bounds.map((le) => ({ ...series.labels, le: generalNumber(le, null) })) : [series.labels]
  const selected = parts.map((labels) =>
    where.every((matcher) => target.matches(matcher, metric, labels)) ? target.labelsOf(metric, labels) : null,
  )
  cache.set(series, { target, selected })
  return selected
}

/** Computes rate, irate or increase of a counter or a histogram, whose samples are increases. */
function fromIncreases({ fn, of }: RangeCall & { of: Selector }, series: SampleSeries, within: TimeWindow): number[] {
  const all = spansWithin(series, within)
  if (all === null) return []
  const lastSeconds = (series.rows[all.to - 1]?.spanMs ?? 0) / 1000
  const spans: Spans =
    fn === 'irate'
      ? { from: all.to - 1, to: all.to, factor: 1 / lastSeconds }
      : { ...all, factor: fn === 'rate' ? all.factor / (within.windowMs / 1000) : all.factor }
  if (of.part === 'sum') {
    return [series.rows.slice(spans.from, spans.to).reduce((total, { sum = 0 }) => total + sum, 0) * spans.factor]
  }
  if (of.part !== 'bucket') return [series.sum(spans.from, spans.to) * spans.factor]
  let below = 0
  return countsWithin(series, spans).map((count) => {
    below += count
    return below
  })
}
