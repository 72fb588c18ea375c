import { type ChartSeries, seriesAppearance } from '@/app/_charts/prepareSeries'
import type { Alert, BacktestInput, BacktestResponse } from '@/lib/contract'
import { dayMs } from '@/lib/core/time/lengths'
import type { TimeSpan } from '@/lib/core/time/timeSpan'

/** Prepares an alert's chart, which is a backtest of its rule over the time before and during the alert. */

const MIN_SPAN_MS = 30 * 60_000
const MAX_SPAN_MS = 7 * dayMs
/** The share of the chart that precedes the alert. */
const LEAD_IN_SHARE = 0.6
const POINTS = 120

/** Returns the chart's time range in whole minutes, so that a live page reuses the same query for a minute. */
export function chartSpan(alert: Pick<Alert, 'activeAt' | 'endsAt'>, nowMs: number): TimeSpan {
  const fromMs = Date.parse(alert.activeAt)
  const endMs = alert.endsAt === null ? nowMs : Math.min(nowMs, Date.parse(alert.endsAt) + 5 * 60_000)
  const toMs = Math.ceil(endMs / 60_000) * 60_000
  const length = Math.min(MAX_SPAN_MS, Math.max(MIN_SPAN_MS, (toMs - fromMs) / (1 - LEAD_IN_SHARE)))
  return { fromMs: toMs - Math.ceil(length / 60_000) * 60_000, toMs }
}

export function chartRequest(alert: Alert, span: TimeSpan): BacktestInput {
  return {
    rule: alert.rule,
    cluster: alert.cluster,
    from: String(span.fromMs),
    to: String(span.toMs),
    intervalMs: Math.max(15_000, Math.round((span.toMs - span.fromMs) / POINTS / 1000) * 1000),
    series: true,
  }
}

/** Selects the backtest series whose labels match the alert. */
export function alertSeries(alert: Alert, response: BacktestResponse | undefined): readonly ChartSeries[] {
  const matching = (response?.series ?? []).filter(({ labels }) =>
    Object.entries(labels).every(([name, value]) => alert.labels[name] === value),
  )
  return matching.slice(0, 8).map(({ labels, points }, index) => ({
    id: JSON.stringify(labels),
    name: labels.member ?? labels.name ?? (Object.values(labels).join(' ') || 'cluster'),
    points,
    ...seriesAppearance(index),
  }))
}
