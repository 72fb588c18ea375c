'use client'

import { useMemo } from 'react'
import { formatClockShort, formatMetric } from '@/app/_client/format'
import { useActivity, useSeries } from '@/app/_client/queries'
import type { LeaderChange } from '@/lib/contract'
import { memberMetrics } from '../memberMetrics'
import { ratePerSecond } from '../prepareMemberSeries'
import { comparisonWindows, memberPoints, prepareComparison } from './prepareComparison'

/** Query steps. Metrics are scraped every 5 seconds, and change counts are stored in 10-second buckets. */
const STEP_MS = 5_000
const ACTIVITY_STEP_MS = 10_000

/** Compares the previous leader's metrics in the two minutes around the change with their baseline. */
export function ComparisonSection({ cluster, change }: { cluster: string; change: LeaderChange }) {
  const windows = useMemo(() => comparisonWindows(change), [change])
  const range = { from: String(windows.whole.fromMs), to: String(windows.whole.toMs) }
  const seriesParams = (metric: string, agg: 'p99' | 'max' | 'rate') => ({ metric, ...range, stepMs: STEP_MS, agg })
  const fsync = useSeries(cluster, seriesParams(memberMetrics.fsync, 'p99'))
  const roundTrip = useSeries(cluster, { ...seriesParams(memberMetrics.roundTrip, 'p99'), by: 'destination' })
  const pending = useSeries(cluster, seriesParams(memberMetrics.pending, 'max'))
  const cpu = useSeries(cluster, seriesParams(memberMetrics.cpu, 'rate'))
  const changes = useActivity(cluster, { metric: 'changes', by: 'op', ...range, stepMs: ACTIVITY_STEP_MS })
  const leader = change.fromMemberId
  const rows = useMemo(
    () =>
      prepareComparison(
        {
          fsync: memberPoints(fsync.data, leader),
          roundTrip: memberPoints(roundTrip.data, leader),
          pending: memberPoints(pending.data, null),
          cpu: memberPoints(cpu.data, leader),
          changes: ratePerSecond(changes.data),
        },
        windows,
      ),
    [fsync.data, roundTrip.data, pending.data, cpu.data, changes.data, leader, windows],
  )
  const loading = [fsync, roundTrip, pending, cpu, changes].some((query) => query.isPending)
  return (
    <section aria-label="Baseline and the two minutes around the change">
      <h3>Baseline and the two minutes around the change</h3>
      <table className="incident-comparison" data-loading={loading}>
        <thead>
          <tr>
            <th scope="col" className="mono">
              {change.fromName ?? 'all members'}
            </th>
            <th scope="col" className="num" title="Median of the half hour before">
              {formatClockShort(windows.usual.fromMs)} to {formatClockShort(windows.usual.toMs)}
            </th>
            <th scope="col" className="num" title="Highest">
              {formatClockShort(windows.around.fromMs)} to {formatClockShort(windows.around.toMs)}
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ metric, label, unit, usual, around, tone }) => (
            <tr key={metric}>
              <th scope="row">{label}</th>
              <td className="num">{renderValue(usual, unit, loading)}</td>
              <td className={`num ${tone === undefined ? '' : `tone-${tone} strong`}`}>
                {renderValue(around, unit, loading)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function renderValue(value: number | null, unit: string, loading: boolean) {
  if (value === null) return <span className="dim">{loading ? '' : 'No data'}</span>
  return formatMetric(value, unit)
}
