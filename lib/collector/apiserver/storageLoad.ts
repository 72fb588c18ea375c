import { loadMetrics, maxLoadSeries, storageLatencyMetric } from '../../contract'
import type { MetricSeries } from '../../etcd'
import type { SampleInput } from '../../store'
import type { ScrapedSeries } from '../members/metrics/scrape'

/** Finds out from an API server's metrics which resources load etcd, and which requests flow control rejects. */

const fetchedName = 'apiserver_storage_list_fetched_objects_total'
/** Kubernetes has this metric from 1.34. */
const sizeName = 'apiserver_resource_size_estimate_bytes'
const rejectedName = 'apiserver_flowcontrol_rejected_requests_total'
export const loadFamilies = [fetchedName, sizeName, rejectedName]

type Labels = MetricSeries['labels']

/** Before Kubernetes 1.34, the group is part of `resource`, and the latency has the resource in `type`. */
export const resourceOf = ({ group, type = '', resource = type }: Labels) => (group ? `${resource}.${group}` : resource)

/** Returns the totals of every resource. Which are the largest is known only after two scrapes are compared. */
export function loadSeries(seriesOf: (family: string) => readonly MetricSeries[]): ScrapedSeries[] {
  const times = seriesOf(storageLatencyMetric).map(({ labels, histogram }) => ({ labels, value: histogram?.sum ?? 0 }))
  // After Kubernetes 1.36, this family also counts the lists that the cache serves.
  const fetched = seriesOf(fetchedName).filter(({ labels: { storage = 'etcd' } }) => storage === 'etcd')
  return [
    ...totals(loadMetrics.time, 'counter', times, 'resource', resourceOf),
    ...totals(loadMetrics.listed, 'counter', fetched, 'resource', resourceOf),
    ...totals(loadMetrics.bytes, 'gauge', seriesOf(sizeName), 'resource', resourceOf),
    ...totals(loadMetrics.rejected, 'counter', seriesOf(rejectedName), 'flow_schema', (one) => one.flow_schema ?? ''),
  ]
}

/** The largest total comes first, so that the same idle resources fill the remaining places after every scrape. */
function totals(
  metric: string,
  kind: ScrapedSeries['kind'],
  all: readonly MetricSeries[],
  label: string,
  nameOf: (labels: Labels) => string,
): ScrapedSeries[] {
  const sums = new Map<string, number>()
  for (const { labels, value } of all) {
    const name = nameOf(labels)
    if (value > 0) sums.set(name, value + (sums.get(name) ?? 0))
  }
  return [...sums]
    .sort((a, b) => b[1] - a[1])
    .map(([name, value]) => ({ metric, kind, labels: { [label]: name }, value }))
}

const limited: ReadonlySet<string> = new Set(Object.values(loadMetrics))

/** Keeps the largest samples of each load metric, and all other samples. */
export function withLargestLoads(samples: readonly SampleInput[]): SampleInput[] {
  const largest = [...limited].flatMap((name) =>
    samples
      .filter(({ metric }) => metric === name)
      .sort((a, b) => b.value - a.value)
      .slice(0, maxLoadSeries),
  )
  return [...samples.filter(({ metric }) => !limited.has(metric)), ...largest]
}
