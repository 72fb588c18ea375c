import { latestPollMs, membershipOf } from './currentMembers'
import { lookbackMs } from './dependencies'
import type { MetricView, SampleSeries } from './view'

/**
 * Returns a gauge's newest value. Returns null if that value is too old or its member has since stopped responding.
 * Counters give null, because only their increases are stored. Validation rejects rules that need a counter's total.
 */
export function latestOf(series: SampleSeries, view: MetricView): number | null {
  if (series.kind !== 'gauge') return null
  const newest = series.rows[series.firstAfter(view.nowMs) - 1]
  if (newest === undefined || newest.atMs <= view.nowMs - lookbackMs) return null
  return isOfRemovedMember(series, view) || isOfDownMember(series, view) ? null : newest.value
}

export const newestMs = (series: SampleSeries, { nowMs }: MetricView) =>
  series.rows[series.firstAfter(nowMs) - 1]?.atMs ?? Number.NEGATIVE_INFINITY

/** False for the values that the latest poll still wrote, such as the member's alarms. */
export const isOfRemovedMember = (series: SampleSeries, view: MetricView) =>
  membershipOf(view, series.labels.member_id) === 'removed' && newestMs(series, view) < (latestPollMs(view) ?? 0)

export const isOfDownMember = (series: SampleSeries, view: MetricView) =>
  lastSeenDownMs(view, series.labels.member_id) > newestMs(series, view)

/** Returns the time of the member's latest scrape if that scrape failed, otherwise negative infinity. */
function lastSeenDownMs(view: MetricView, memberId: string | undefined): number {
  if (memberId === undefined) return Number.NEGATIVE_INFINITY
  for (const up of view.series('up')) {
    if (up.labels.member_id !== memberId) continue
    const newest = up.rows[up.firstAfter(view.nowMs) - 1]
    if (newest !== undefined) return newest.value === 0 ? newest.atMs : Number.NEGATIVE_INFINITY
  }
  return Number.NEGATIVE_INFINITY
}
