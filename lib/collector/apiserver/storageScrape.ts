import { storageErrorsMetric, storageLatencyMetric, storageObjectsMetric } from '../../contract'
import { type MetricSeries, parseMetricsText, textOfFamilies } from '../../etcd'
import { type Scrape, type ScrapedSeries, seriesKey } from '../members/metrics/scrape'
import { processStartMetric } from '../members/metrics/wantedMetrics'
import { loadFamilies, loadSeries, resourceOf } from './storageLoad'

/** Reduces an API server's metrics, tens of thousands of lines, to the series about its storage. */

/** Kubernetes has renamed these metrics. The names are ordered from newest to oldest. */
const sizeNames = [
  'apiserver_storage_size_bytes',
  'apiserver_storage_db_total_size_in_bytes',
  'etcd_db_total_size_in_bytes',
]
const objectNames = ['apiserver_resource_objects', storageObjectsMetric, 'etcd_object_counts']
/** A server that has this metric also counts errors. The error counter has no series until the first error. */
const requestsName = 'etcd_requests_total'
const wanted = new Set([
  ...sizeNames,
  ...objectNames,
  ...loadFamilies,
  requestsName,
  storageLatencyMetric,
  storageErrorsMetric,
  processStartMetric,
])

/** A cluster can have hundreds of resources. Only those with the most objects are stored. */
const maxResources = 30

export interface StorageScrape extends Scrape {
  /** The size of the largest database. Events can be stored in a separate etcd. */
  readonly sizeBytes: number | null
}

/** Returns the part of a response that `storageScrape` reads. */
export const storageText = (body: Buffer): string => textOfFamilies(body, wanted)

export function storageScrape(text: string, atMs: number): StorageScrape {
  const families = new Map(parseMetricsText(text, wanted).map(({ name, series }) => [name, series]))
  // The API server reports -1 for a value that it could not read.
  const firstOf = (...names: string[]) =>
    (names.map((name) => families.get(name)).find((found) => found !== undefined) ?? []).filter(
      ({ value }) => value >= 0,
    )
  const latencies = byOperation(firstOf(storageLatencyMetric))
  const errors = byOperation(firstOf(storageErrorsMetric))
  const series: ScrapedSeries[] = firstOf(...objectNames)
    .toSorted((a, b) => b.value - a.value)
    .slice(0, maxResources)
    .map(({ labels, value }) => {
      return { metric: storageObjectsMetric, kind: 'gauge', labels: { resource: resourceOf(labels) }, value }
    })
  series.push(...loadSeries(firstOf))
  for (const [operation, total] of latencies) {
    const labels = { operation }
    if (total.histogram !== undefined)
      series.push({ ...total, metric: storageLatencyMetric, kind: 'histogram', labels })
    if (!families.has(requestsName)) continue
    series.push({ metric: storageErrorsMetric, kind: 'counter', labels, value: errors.get(operation)?.value ?? 0 })
  }
  const sizes = firstOf(...sizeNames).map(({ value }) => value)
  return {
    atMs,
    processStart: firstOf(processStartMetric)[0]?.value ?? null,
    series: new Map(series.map((one) => [seriesKey(one.metric, one.labels), one])),
    sizeBytes: Math.max(0, ...sizes) || null,
  }
}

/** Adds up the series of all resources for each operation. The series of one histogram have the same bounds. */
function byOperation(all: readonly MetricSeries[]): Map<string, MetricSeries> {
  const totals = new Map<string, MetricSeries>()
  for (const one of all) {
    const { operation = '' } = one.labels
    const total = totals.get(operation)
    const histogram = one.histogram && {
      bounds: one.histogram.bounds,
      cumulative: one.histogram.cumulative.map((count, i) => count + (total?.histogram?.cumulative[i] ?? 0)),
      sum: one.histogram.sum + (total?.histogram?.sum ?? 0),
    }
    totals.set(operation, { labels: {}, value: one.value + (total?.value ?? 0), ...(histogram && { histogram }) })
  }
  return totals
}
