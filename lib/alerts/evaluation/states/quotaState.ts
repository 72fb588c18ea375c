import { growthOf, sinceLastShrink } from '@/lib/query/members/quota'
import type { ClusterRef, StoreReader } from '@/lib/store'
import { lookbackMs } from '../dependencies'
import { newestWithin } from './sampledStates'
import type { RecordedState, StateView } from './state'

/**
 * Forecasts the hours until the first member's database reaches its quota. It fits a line to the size over the last
 * four hours, or since the last defragmentation in that time. There is no value if the database is not growing or the
 * result exceeds a year. The details name the prefix with the most bytes written.
 */

const hourMs = 3_600_000
const fitWindowMs = 4 * hourMs
const horizonHours = 365 * 24
const sizeMetric = 'etcd_mvcc_db_total_size_in_bytes'
const quotaMetric = 'etcd_server_quota_backend_bytes'
/** The fit uses one point per minute, because more would not change the result. */
const fitStepMs = 60_000
/** The prefix with the most bytes written is determined over this window. */
const writersMs = hourMs
const writersStepMs = 600_000

export const quotaHoursLeft: RecordedState = {
  kind: 'record',
  metrics: () => ({ [sizeMetric]: fitWindowMs, [quotaMetric]: lookbackMs }),
  async read(reader, cluster, { fromMs, toMs }) {
    const topPrefixAt = await topPrefixLookup(reader, cluster, fromMs, toMs)
    return (view) => {
      const hours = hoursLeft(view)
      if (hours === null) return []
      const prefix = topPrefixAt(view.nowMs)
      return [{ labels: {}, value: hours, ...(prefix === null ? {} : { details: { prefix } }) }]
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
    const growth = growthOf(sinceLastShrink(points))
    if (growth === null) continue
    const left = (quota - growth.lastBytes) / growth.bytesPerMs
    const hours = growth.lastBytes >= quota ? 0 : (growth.lastMs + left - view.nowMs) / hourMs
    if (growth.bytesPerMs <= 0 && growth.lastBytes < quota) continue
    if (hours <= horizonHours && (minHours === null || hours < minHours)) minHours = Math.max(0, hours)
  }
  return minHours
}

function quotaOf(view: StateView, memberId: string | undefined): number | null {
  for (const series of view.series(quotaMetric)) {
    if (series.labels.member_id !== memberId) continue
    const bytes = newestWithin(series, view.nowMs)
    if (bytes !== null && bytes > 0) return bytes
  }
  return null
}

/** Returns a lookup of the resource, or key prefix outside Kubernetes, with the most bytes written in the last hour. */
async function topPrefixLookup(reader: StoreReader, cluster: ClusterRef, fromMs: number, toMs: number) {
  const { series } = await reader.activity(cluster, {
    metric: 'bytes',
    by: 'resource',
    fromMs: fromMs - writersMs,
    toMs,
    stepMs: writersStepMs,
    top: 10,
  })
  return (nowMs: number): string | null => {
    let top: { label: string; bytes: number } | null = null
    for (const { label, points } of series) {
      if (label === null) continue
      const bytes = points.reduce((sum, [t, amount]) => (t > nowMs - writersMs && t <= nowMs ? sum + amount : sum), 0)
      if (bytes > 0 && (top === null || bytes > top.bytes)) top = { label, bytes }
    }
    return top?.label ?? null
  }
}
