import { latestPollMs, membershipOf } from './currentMembers'
import { lookbackMs } from './dependencies'
import { endedMs } from './endedSamples'
import type { StateView } from './states/state'
import type { MetricView, SampleSeries } from './view'

/**
 * Returns a gauge's newest value. Returns null if that value is too old or has ended, or if its member has since stopped responding.
 * Counters give null, because only their increases are stored. Validation rejects rules that need a counter's total.
 */
export function latestOf(metric: string, series: SampleSeries, view: MetricView): number | null {
  if (series.kind !== 'gauge') return null
  return isOfRemovedMember(series, view) || isOfDownMember(series, view) ? null : currentValue(metric, series, view)
}

/** Returns the newest value unless it is too old or has ended, even if its member is down or was removed. */
export const currentValue = (metric: string, series: SampleSeries, view: StateView) =>
  endedMs(metric, series, view) === null ? newestWithin(series, view.nowMs) : null

export function newestWithin(series: SampleSeries, nowMs: number): number | null {
  const newest = series.rows[series.firstAfter(nowMs) - 1]
  return newest === undefined || newest.atMs <= nowMs - lookbackMs ? null : newest.value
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
  let latest = { atMs: Number.NEGATIVE_INFINITY, value: 1 }
  // A member that is named by its address has another series after it has moved.
  for (const up of memberId === undefined ? [] : view.series('up')) {
    const newest = up.labels.member_id === memberId ? up.rows[up.firstAfter(view.nowMs) - 1] : undefined
    if (newest !== undefined && newest.atMs > latest.atMs) latest = newest
  }
  return latest.value === 0 ? latest.atMs : Number.NEGATIVE_INFINITY
}
