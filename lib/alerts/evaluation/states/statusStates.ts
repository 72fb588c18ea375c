import { unreadableResourceMetric, writeSilenceMetric } from '@/lib/contract'
import { lookbackMs } from '../dependencies'
import type { SampleSeries } from '../view'
import type { SampledState, StateView } from './state'

/** The collector writes this metric together with every other sample of its own status. */
const statusMetric = 'etcdscope_source_reachable'

/** Returns the series of a metric that the collector's latest status has, each with its value. */
function inLatestStatus(view: StateView, metric: string) {
  const newest = (series: SampleSeries) => series.rows[series.firstAfter(view.nowMs) - 1]
  const statusMs = Math.max(view.nowMs - lookbackMs, ...view.series(statusMetric).map((one) => newest(one)?.atMs ?? 0))
  return view.series(metric).flatMap((series) => {
    const row = newest(series)
    return row !== undefined && row.atMs >= statusMs ? { labels: series.labels, value: row.value } : []
  })
}

/** 1 for each resource that the collector's latest status lists as unreadable because of a problem of the cluster. */
export const resourceUnreadable: SampledState = {
  kind: 'samples',
  metrics: () => ({ [unreadableResourceMetric]: lookbackMs, [statusMetric]: lookbackMs }),
  at: (view) =>
    inLatestStatus(view, unreadableResourceMetric).map(({ labels }) => ({
      labels: { resource: labels.resource ?? '' },
      value: 1,
      details: labels,
    })),
}

export const kubernetesSilentSeconds: SampledState = {
  kind: 'samples',
  metrics: () => ({ [writeSilenceMetric]: lookbackMs, [statusMetric]: lookbackMs }),
  at: (view) => inLatestStatus(view, writeSilenceMetric),
}
