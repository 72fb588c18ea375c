import { listText } from '../../core/text/listText'
import { type InstantQuery, type Period, type RemoteSeries, rangeOf, selector } from './client'
import type { PrometheusTarget } from './targets'

/** Finds the histograms of etcd for which Prometheus has no classic buckets. Charts and rules would stay empty without a sign. */

/** Every member exports these from its start. The round trips exist only with peers, and share their fate. */
const histograms = ['etcd_disk_wal_fsync_duration_seconds', 'etcd_disk_backend_commit_duration_seconds']

export interface MissingHistogram {
  readonly member: string
  readonly metric: string
  readonly isNative: boolean
}

/** `found` has the series that were already read from the target. If it has the buckets, nothing is queried. */
export async function missingHistograms(
  query: InstantQuery,
  target: PrometheusTarget,
  period: Period,
  found: readonly RemoteSeries[] = [],
): Promise<MissingHistogram[]> {
  const exists = async (name: string) =>
    found.some(({ labels }) => labels.__name__ === name) ||
    (await query(`count(count_over_time(${name}${selector(target.labels)}${rangeOf(period)}))`, period.toMs)).length > 0
  const missing: MissingHistogram[] = []
  for (const metric of histograms)
    if (!(await exists(`${metric}_bucket`)))
      missing.push({ member: target.name, metric, isNative: await exists(metric) })
  return missing
}

export function histogramProblem(missing: readonly MissingHistogram[]) {
  if (missing.length === 0) return undefined
  const all = (part: 'member' | 'metric') => listText([...new Set(missing.map((one) => one[part]))])
  const isNative = missing.some((one) => one.isNative)
  return {
    what: `Prometheus has ${isNative ? 'only native histograms' : 'no buckets'} for ${all('metric')} of ${all('member')}, so it supplies no such latencies`,
    fix: isNative
      ? "Set convert_classic_histograms_to_nhcb: false or always_scrape_classic_histograms: true in etcd's scrape job"
      : "Keep the _bucket and _sum series in the metric_relabel_configs of etcd's scrape job, and in remote write",
  }
}
