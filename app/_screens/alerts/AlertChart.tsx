'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope } from '@/app/_charts/ChartScope'
import { formatMetric, formatTimestamp } from '@/app/_client/format'
import { useBacktest } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { queryState } from '@/app/_ui/States'
import type { Alert } from '@/lib/contract'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { alertSeries, chartRequest, chartSpan } from './prepareAlertChart'

/** Charts the rule's measured value around an alert, with the threshold and the firing period. */
export function AlertChart({ alert, heightPx = 64 }: { alert: Alert; heightPx?: number }) {
  const { nowMs } = useRange()
  const minute = Math.floor(nowMs / 60_000)
  const span = useMemo(() => chartSpan(alert, (minute + 1) * 60_000), [alert.activeAt, alert.endsAt, minute])
  const query = useBacktest(chartRequest(alert, span))
  const series = useMemo(() => alertSeries(alert, query.data), [alert.id, query.data])
  const severity = alert.severity === 'critical' ? 'critical' : 'warn'
  const condition = `${alert.comparison} ${formatMetric(alert.threshold, alert.unit)}`
  return (
    <ChartScope cluster={alert.cluster} span={span}>
      <div className="alert-chart">
        <Chart
          label={`${ruleTitle(alert.rule)}, measured since ${formatTimestamp(span.fromMs, nowMs)}`}
          kind={series.length === 1 ? 'area' : 'line'}
          stepMs={undefined}
          unit={alert.unit}
          series={series}
          heightPx={heightPx}
          thresholds={
            alert.comparison === 'any' ? [] : [{ value: alert.threshold, label: `fires ${condition}`, severity }]
          }
          bands={[
            {
              fromMs: Date.parse(alert.startsAt),
              toMs: alert.endsAt === null ? span.toMs : Date.parse(alert.endsAt),
              tone: severity,
            },
          ]}
          state={queryState(query, {
            plot: true,
            failed: 'The measured values could not be loaded',
            isEmpty: series.every(({ points }) => points.every(([, value]) => value === null)),
            empty: { title: 'No data in this range' },
          })}
        />
      </div>
    </ChartScope>
  )
}
