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
  // For a removed member, keep only values that the latest poll still wrote, such as the member's alarms.
  if (membershipOf(view, series.labels.member_id) === 'removed' && newest.atMs < (latestPollMs(view) ?? 0)) return null
  return lastSeenDownMs(view, series.labels.member_id) > newest.atMs ? null : newest.value
}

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
