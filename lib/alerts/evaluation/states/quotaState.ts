import { clusterItem } from '@/lib/history/members/clusterItem'
import {
  fitStepMs,
  fitWindowMs,
  forecastOf,
  freeWindowMs,
  inUseMetric,
  sinceLastShrink,
} from '@/lib/history/members/quota'
import { lookbackMs } from '../dependencies'
import { currentValue } from '../latestValue'
import type { RecordedState, StateView } from './state'

/**
 * The hours until the first member's database reaches its quota, according to the same forecast as in the web UI. There
 * is no value without a forecast. `details` names the key prefix that is growing.
 */

const sizeMetric = 'etcd_mvcc_db_total_size_in_bytes'
const quotaMetric = 'etcd_server_quota_backend_bytes'

export const quotaHoursLeft: RecordedState = {
  kind: 'record',
  metrics: () => ({ [sizeMetric]: fitWindowMs, [quotaMetric]: lookbackMs, [inUseMetric]: freeWindowMs }),
  async read(reader, cluster, { toMs }) {
    const row = await reader.cluster(cluster.name)
    const prefix = row && (await clusterItem({ reader, nowMs: toMs, version: '' }, row)).quota.mainPrefix
    return (view) => {
      const hours = hoursLeft(view)
      if (hours === null) return []
      // The growing prefix is computed for the end of the range, so a backtest attaches it only to times near that end.
      const isCurrent = prefix !== null && toMs - view.nowMs < fitWindowMs
      return [{ labels: {}, value: hours, ...(isCurrent && { details: { prefix } }) }]
    }
  },
}

function hoursLeft(view: StateView): number | null {
  let minHours: number | null = null
  for (const sizes of view.series(sizeMetric)) {
    const quota = quotaOf(view, sizes.labels.member_id)
    if (quota === null) continue
    const points: [number, number][] = []
    for (const row of sizes.rows.slice(sizes.firstAfter(view.nowMs - fitWindowMs), sizes.firstAfter(view.nowMs))) {
      const last = points.at(-1)
      if (last === undefined || row.atMs - last[0] >= fitStepMs) points.push([row.atMs, row.value])
    }
    const used = view.series(inUseMetric).find(({ labels }) => labels.member_id === sizes.labels.member_id)
    const inUse = used?.rows
      .slice(used.firstAfter(view.nowMs - freeWindowMs), used.firstAfter(view.nowMs))
      .map(({ atMs, value }) => [atMs, value] as const)
    const { fullAtMs } = forecastOf(sinceLastShrink(points), quota, view.nowMs, inUse)
    if (fullAtMs === null) continue
    const hours = (fullAtMs - view.nowMs) / 3_600_000
    minHours = Math.min(hours, minHours ?? hours)
  }
  return minHours
}

function quotaOf(view: StateView, memberId: string | undefined): number | null {
  for (const series of view.series(quotaMetric)) {
    if (series.labels.member_id !== memberId) continue
    const bytes = currentValue(quotaMetric, series, view)
    if (bytes !== null && bytes > 0) return bytes
  }
  return null
}
