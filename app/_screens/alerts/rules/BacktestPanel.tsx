'use client'

import { useEffect, useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope } from '@/app/_charts/ChartScope'
import { leaderMarks } from '@/app/_charts/prepareMarks'
import { useStableValue } from '@/app/_charts/useStableValue'
import { useBacktest, useCluster, useLeaderChanges } from '@/app/_client/queries'
import { useClock } from '@/app/_client/range'
import { backfilledSinceMs } from '@/app/_client/urlState'
import { useUrlParam } from '@/app/_client/useUrlState'
import { QueryCaveats } from '@/app/_ui/Caveats'
import { errorForField } from '@/app/_ui/FormParts'
import { Segmented } from '@/app/_ui/Segmented'
import { EmptyState, queryState, StaleNote } from '@/app/_ui/States'
import type { AlertRuleInput, LeaderChange } from '@/lib/contract'
import { hasCaveat } from '@/lib/contract/plain'
import { dayMs } from '@/lib/core/time/lengths'
import { FiringsTable } from './FiringsTable'
import { OtherThresholds } from './OtherThresholds'
import {
  backtestRequest,
  backtestSeries,
  backtestSummary,
  defaultLookback,
  firingBands,
  firingRows,
  type Lookback,
  lookbackSpan,
  lookbacks,
} from './prepareBacktest'
import { formatThreshold } from './thresholdValue'

interface BacktestPanelProps {
  readonly cluster: string
  readonly rule: AlertRuleInput
  readonly unit: string
  /** Shows only the result, without the chart and the tables. */
  readonly isBrief: boolean
  readonly onUnit: (unit: string) => void
  /** Called with the server's reason for rejecting the PromQL expression, or with null. */
  readonly onExpressionError: (message: string | null) => void
  /** Called when the user drags or picks a threshold. Null if the rule is read-only. */
  readonly onThreshold: ((index: number, value: number) => void) | null
}

const noChanges: readonly LeaderChange[] = []

/** Previews a rule on recorded data. It charts the measured values, the firings and the draggable thresholds. */
export function BacktestPanel({
  cluster,
  rule,
  unit,
  isBrief,
  onUnit,
  onExpressionError,
  onThreshold,
}: BacktestPanelProps) {
  const nowMs = useClock(5_000)
  const [chosen, choose] = useUrlParam('back')
  const info = useCluster(cluster).data
  const firstMs = Math.min(Date.parse(info?.firstTime ?? '1970-01-01'), backfilledSinceMs(info))
  const lookback: Lookback = lookbacks.find((one) => one === chosen) ?? defaultLookback(nowMs, firstMs)
  const span = useStableValue(lookbackSpan(lookback, nowMs, firstMs))
  const query = useBacktest(backtestRequest(rule, cluster, span), { isAuxiliary: true })
  const result = query.data
  const changes =
    useLeaderChanges(cluster, { from: String(span.fromMs), to: String(span.toMs) }, { isAuxiliary: true }).data ??
    noChanges
  const marks = useMemo(() => leaderMarks(changes), [changes])
  const below = rule.comparison === '<' || rule.comparison === '<='
  const series = useMemo(() => backtestSeries(result, below), [result, below])
  const bands = useMemo(() => firingBands(result, span), [result, span])
  useEffect(() => {
    if (result !== undefined && result.unit !== unit) onUnit(result.unit)
  }, [result, unit, onUnit])
  const expressionError = errorForField(query.error, 'measure.expr')
  useEffect(() => onExpressionError(expressionError), [expressionError, onExpressionError])
  const summary = result === undefined ? null : backtestSummary(result, lookback)
  const isStale = query.isFetching || query.isError
  const missing = hasCaveat(result, 'scope')
  // They change with each edit, so at the top of the screen they would move the form.
  const caveats = <QueryCaveats query={query} />
  if (isBrief)
    return (
      <>
        <p className="rule-note mid">{summary?.sentence ?? query.error?.message ?? 'Loading the preview…'}</p>
        {caveats}
      </>
    )
  return (
    <>
      <div className="backtest-head">
        <div>
          <b>{summary?.sentence ?? 'Preview'}</b>
          <span className="dim">{summary?.note ?? ''}</span>
          {query.isError && result !== undefined && <StaleNote>before the last edit: {query.error.message}</StaleNote>}
        </div>
        <Segmented
          label="Preview range"
          value={lookback}
          options={lookbacks.map((value) => ({ value, label: value }))}
          onChange={choose}
        />
      </div>
      {caveats}
      <div className="backtest-chart">
        <ChartScope cluster={cluster} span={span} marks={marks}>
          <Chart
            label="What the rule measures, with its thresholds and the times at which it would have fired"
            kind="line"
            stepMs={undefined}
            unit={unit}
            series={series}
            heightPx={300}
            bands={bands}
            stale={isStale && result !== undefined}
            thresholds={(rule.comparison === 'any' ? [] : rule.thresholds).map(({ severity, value }, index) => ({
              value,
              label: formatThreshold(value, unit),
              severity: severity === 'critical' ? 'critical' : 'warn',
              ...(onThreshold === null ? {} : { onMove: (next: number) => onThreshold(index, next) }),
            }))}
            state={
              expressionError !== null ? (
                <EmptyState plot title="Correct the expression to see a preview" />
              ) : (
                queryState(query, {
                  plot: true,
                  failed: 'The rule could not be previewed',
                  // A count of something that is not recorded is unknown, not zero.
                  isEmpty: series.every(({ points }) =>
                    points.every(([, value]) => value === null || (missing && value === 0)),
                  ),
                  empty: { title: 'No data in this range', children: !missing && 'Try a longer range.' },
                })
              )
            }
          />
        </ChartScope>
      </div>
      {result !== undefined && (
        <div className="backtest-foot">
          <FiringsTable rows={firingRows(result, changes)} unit={unit} cluster={cluster} />
          <OtherThresholds
            rows={result.atThresholds}
            currentValue={rule.thresholds[0]?.value ?? null}
            unit={unit}
            days={(span.toMs - span.fromMs) / dayMs}
            onChoose={onThreshold === null ? null : (value) => onThreshold(0, value)}
          />
        </div>
      )}
    </>
  )
}
