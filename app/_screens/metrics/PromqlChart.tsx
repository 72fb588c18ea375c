'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { useBacktest } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { QueryCaveats } from '@/app/_ui/Caveats'
import { queryState } from '@/app/_ui/States'
import { dayMs } from '@/lib/core/time/lengths'
import type { NamedMember } from '../members/memberNames'
import { labelledSeries } from './prepareMetrics'

const MIN_STEP_MS = 10_000
/** A backtest returns at most this many series. */
const MAX_SERIES = 100

interface PromqlChartProps {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  readonly expr: string
}

/** Charts a PromQL expression. It gets the values by backtesting an alert rule that never fires. */
export function PromqlChart({ cluster, members, expr }: PromqlChartProps) {
  const { span } = useRange()
  const intervalMs = Math.min(dayMs, Math.max(MIN_STEP_MS, stepForSpan(span.toMs - span.fromMs)))
  const aligned = (ms: number) => String(ms - (ms % intervalMs))
  const query = useBacktest(
    {
      rule: {
        name: 'Explore',
        measure: { kind: 'promql', expr },
        comparison: '>',
        thresholds: [{ severity: 'info', value: Number.MAX_VALUE }],
      },
      cluster,
      from: aligned(span.fromMs),
      to: aligned(span.toMs),
      intervalMs,
      series: true,
    },
    { isAuxiliary: true },
  )
  const { data } = query
  const series = useMemo(() => {
    // Drop `job`, because the page already names the cluster. Drop `instance` if a `member` label names the member.
    const named = (data?.series ?? []).map(({ labels: { job: _job, instance, ...labels }, points }) => ({
      labels: instance === undefined || 'member' in labels ? labels : { ...labels, instance },
      points,
    }))
    return labelledSeries({ series: named }, members, 0)
  }, [data, members])
  if (query.isError) {
    return (
      <p className="explore-error" role="alert">
        {query.error.message.replace('measure.expr: at', 'At')}
      </p>
    )
  }
  return (
    <>
      {series.length === MAX_SERIES && <p className="metric-normal">Only the first {MAX_SERIES} series are shown.</p>}
      <QueryCaveats query={query} />
      <Chart
        label={expr}
        kind="line"
        stepMs={undefined}
        unit={data?.unit ?? ''}
        series={series}
        heightPx={220}
        state={queryState(query, {
          plot: true,
          failed: 'The expression could not be evaluated',
          isEmpty: series.length === 0,
          empty: { title: 'No data in this range' },
        })}
      />
    </>
  )
}
