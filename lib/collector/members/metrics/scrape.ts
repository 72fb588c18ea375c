import type { HistogramSample } from '../../../etcd/metrics/metricsText'
import type { SampleInput } from '../../../store'

/**
 * One scrape of one member, reduced to the stored series. Labels are complete, and counters and histograms are still
 * cumulative. {@link samplesBetween} converts two scrapes to samples.
 */

export interface ScrapedSeries {
  readonly metric: string
  readonly kind: 'gauge' | 'counter' | 'histogram'
  /** Sorted by name. Includes `member` and `member_id`. */
  readonly labels: Readonly<Record<string, string>>
  /** The value of a gauge, the total of a counter, or the observation count of a histogram. */
  readonly value: number
  readonly histogram?: HistogramSample
  /** The series is an index that is 0 until it is first set after a start. No increase is computed from 0. */
  readonly zeroIsUnset?: boolean
  /** The metric is collected only while an alert rule reads it. */
  readonly isOnDemand?: boolean
}

export interface Scrape {
  readonly atMs: number
  /** `process_start_time_seconds`, which identifies the process. Null if the platform does not expose it. */
  readonly processStart: number | null
  /** Keyed by {@link seriesKey}. */
  readonly series: ReadonlyMap<string, ScrapedSeries>
}

const labelTexts = new WeakMap<object, string>()

export function seriesKey(metric: string, labels: Readonly<Record<string, string>>): string {
  if (!labelTexts.has(labels)) labelTexts.set(labels, JSON.stringify(labels))
  return `${metric}${labelTexts.get(labels)}`
}

export function sortedLabels(labels: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)))
}

export function gauge(metric: string, value: number | boolean, labels: Record<string, string> = {}): SampleInput {
  return { metric, labels: sortedLabels(labels), kind: 'gauge', value: Number(value), spanMs: 0 }
}
