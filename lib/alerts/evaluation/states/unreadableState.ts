import { unreadableResourceMetric } from '@/lib/contract'
import { lookbackMs } from '../dependencies'
import type { SampleSeries } from '../view'
import type { SampledState } from './state'

/** The collector writes this metric together with every other sample of its own status. */
const statusMetric = 'etcdscope_source_reachable'

/** 1 for each resource that the collector's latest status lists as unreadable because of a problem of the cluster. */
export const resourceUnreadable: SampledState = {
  kind: 'samples',
  metrics: () => ({ [unreadableResourceMetric]: lookbackMs, [statusMetric]: lookbackMs }),
  at(view) {
    const newestMs = (series: SampleSeries) => series.rows[series.firstAfter(view.nowMs) - 1]?.atMs ?? 0
    const statusMs = Math.max(view.nowMs - lookbackMs, ...view.series(statusMetric).map(newestMs))
    return view
      .series(unreadableResourceMetric)
      .filter((series) => newestMs(series) >= statusMs)
      .map(({ labels }) => ({ labels: { resource: labels.resource ?? '' }, value: 1, details: labels }))
  },
}
