'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { MovesWithData } from '@/app/_charts/ChartScope'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { formatMetric } from '@/app/_client/format'
import { useLeaderChanges, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useIsManaged } from '@/app/_client/useContents'
import { queryState } from '@/app/_ui/States'
import { apiServerScrapeMs } from '@/lib/contract/plain'
import type { NamedMember } from '../members/memberNames'
import { isUnmeasured } from '../members/prepareMemberSeries'
import type { MetricPanel, MetricQuery } from './metricPanels'
import { DAY_MS, electionsPerDay, labelledSeries } from './prepareMetrics'

const CHART_PX = 130
const SCRAPE_MS = 5_000
const REFRESH_MS = 10_000

interface MetricChartProps extends Pick<MetricPanel, 'title' | 'warnsAt' | 'everyMs' | 'missing'> {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  readonly query: MetricQuery
  /** True, the default, draws one line per member. False draws one for each combination of labels. */
  readonly byMember?: boolean
  readonly heightPx?: number
}

export function MetricChart({ cluster, members, title, query, warnsAt, byMember = true, ...props }: MetricChartProps) {
  const { params, span } = useRange()
  const scrapeMs = useIsManaged(cluster) ? apiServerScrapeMs : SCRAPE_MS
  const stepMs = Math.max(props.everyMs ?? scrapeMs, stepForSpan(span.toMs - span.fromMs))
  const result = useSeries(cluster, { ...query, by: byMember ? 'member' : undefined, ...params, stepMs }, REFRESH_MS)
  const maxGapMs = 3 * (props.everyMs ?? scrapeMs)
  const series = useMemo(() => labelledSeries(result.data, members, maxGapMs), [result.data, members, maxGapMs])
  const unit = result.data?.unit ?? ''
  const thresholds = useMemo(
    () =>
      warnsAt === undefined
        ? []
        : [{ value: warnsAt, label: `Warning at ${formatMetric(warnsAt, unit)}`, severity: 'warn' as const }],
    [warnsAt, unit],
  )
  return (
    <MovesWithData updatedAtMs={result.dataUpdatedAt}>
      <Chart
        label={title}
        kind="line"
        stepMs={result.data?.stepMs}
        isStorage={/mvcc_(db|keys)|compact|quota/.test(query.metric)}
        {...{ unit, series, thresholds }}
        heightPx={props.heightPx ?? CHART_PX}
        state={queryState(result, {
          plot: true,
          failed: 'The metric could not be loaded',
          isEmpty: isUnmeasured(series),
          empty: { title: 'No data in this range', children: props.missing },
        })}
      />
    </MovesWithData>
  )
}

/** Counts recorded leader changes, because etcd's own counter resets when a member restarts. */
export function ElectionsChart({ cluster, title }: { cluster: string; title: string }) {
  const { span, nowMs } = useRange()
  // Rounding to whole days keeps the query stable while the time range follows the clock.
  const day = Math.floor(span.fromMs / DAY_MS) - 1
  const changes = useLeaderChanges(
    cluster,
    {
      from: String(day * DAY_MS),
      to: String(Math.ceil(span.toMs / DAY_MS) * DAY_MS),
    },
    { isAuxiliary: true },
  )
  const series = useMemo(() => {
    const points =
      changes.data === undefined
        ? []
        : electionsPerDay(
            changes.data.map(({ at }) => Date.parse(at)),
            span,
          )
    return [{ id: 'cluster', name: 'cluster', color: 'var(--chart-1)', holds: true as const, points }]
  }, [changes.data, span])
  return (
    <Chart
      label={title}
      kind="step"
      unit="count"
      series={series}
      endMs={nowMs}
      heightPx={CHART_PX}
      state={queryState(changes, { plot: true, failed: 'Leader changes could not be loaded' })}
    />
  )
}
