import type { SampleInput } from '../../../store'
import { histogramDelta, histogramWasReset } from './histogramDeltas'
import type { Scrape, ScrapedSeries } from './scrape'

/**
 * Converts two consecutive scrapes to samples. Counters and histograms become increases, and gauges pass through. An
 * increase is never negative or estimated. After a restart, an unknown start or a long pause there is no sample, and
 * the current scrape becomes the new baseline.
 */

/** An increase over a longer interval is dropped, because a chart would show all of it at the interval's end. */
export const maxSpanMs = 5 * 60_000

export function samplesBetween(previous: Scrape | null, current: Scrape): SampleInput[] {
  const spanMs = previous === null ? 0 : current.atMs - previous.atMs
  const base =
    previous !== null && spanMs > 0 && spanMs <= maxSpanMs && isSameProcess(previous, current) ? previous : null
  const samples: SampleInput[] = []
  for (const [key, series] of current.series) {
    const sample = series.kind === 'gauge' ? gauge(series) : base === null ? null : increase(key, series, base, spanMs)
    if (sample !== null) samples.push(sample)
  }
  return samples
}

/** True if both scrapes are from one process: the start time is unchanged, and no counter decreased. */
export function isSameProcess(previous: Scrape, current: Scrape): boolean {
  if (previous.processStart !== current.processStart) return false
  for (const [key, now] of current.series) {
    const before = previous.series.get(key)
    if (before === undefined || now.kind === 'gauge') continue
    if (now.kind === 'counter' ? now.value < before.value : histogramWasReset(before, now)) return false
  }
  return true
}

function gauge(series: ScrapedSeries): SampleInput | null {
  if (!Number.isFinite(series.value)) return null
  return { metric: series.metric, labels: series.labels, kind: 'gauge', value: series.value, spanMs: 0 }
}

function increase(key: string, series: ScrapedSeries, base: Scrape, spanMs: number): SampleInput | null {
  const before = base.series.get(key)
  // A labelled counter starts at 0 on first use, so its first value is an increase. That is only safe to assume if the
  // start time proves that the process has not restarted.
  if (before === undefined && (base.processStart === null || series.zeroIsUnset === true)) return null
  // This metric is collected only while an alert rule reads it. Its first total may predate the rule, so skip it.
  if (before === undefined && series.isOnDemand === true) return null
  if (before !== undefined && before.kind !== series.kind) return null
  const { metric, labels, kind } = series
  if (series.histogram !== undefined) {
    const histogram = histogramDelta(before?.histogram ?? null, series.histogram)
    if (histogram === undefined) return null
    return { metric, labels, kind, value: histogram.counts.reduce((a, b) => a + b, 0), spanMs, histogram }
  }
  const from = before?.value ?? 0
  if (series.zeroIsUnset === true && from === 0) return null
  const value = series.value - from
  return Number.isFinite(value) ? { metric, labels, kind, value, spanMs } : null
}
