'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { type ChartSeries, stepForSpan } from '@/app/_charts/prepareSeries'
import { formatBytes, formatShare } from '@/app/_client/format'
import { type SteadyCluster, useCluster, useMemberStates, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { timeToQuota, wasNeverCompacted } from '@/lib/format/clusterHealth'
import { missingQuotaLabel } from '@/lib/format/clusterStatus'
import { memberMetrics } from './memberMetrics'
import { isUnmeasured, maxSeries } from './prepareMemberSeries'
import { useUnobservedGaps } from './useUnobservedGaps'

/** Charts the total and in-use database size of the largest member, which reaches the quota first. */
export function DatabasePanel({ cluster }: { cluster: SteadyCluster }) {
  const { params, span } = useRange()
  const { marks } = useChartScope()
  const stepMs = stepForSpan(span.toMs - span.fromMs)
  const gaps = useUnobservedGaps(cluster.name, useMemberStates(cluster.name, params, stepMs))
  const size = useSeries(cluster.name, { metric: memberMetrics.dbSize, ...params, stepMs, agg: 'max' })
  const inUse = useSeries(cluster.name, { metric: memberMetrics.dbInUse, ...params, stepMs, agg: 'max' })
  const series = useMemo<readonly ChartSeries[]>(
    () => [
      { ...maxSeries(size.data, 'db-size', 'size', 'var(--chart-1)'), style: 'solid' },
      { ...maxSeries(inUse.data, 'db-in-use', 'in use', 'var(--chart-1)'), style: 'dashed' },
    ],
    [size.data, inUse.data],
  )
  const { quotaBytes } = cluster
  const thresholds = useMemo(
    () =>
      quotaBytes === null
        ? []
        : [{ value: quotaBytes, label: `quota ${formatBytes(quotaBytes)}`, severity: 'critical' as const }],
    [quotaBytes],
  )
  return (
    <Panel
      title="Database"
      note="largest member"
      foot={<QuotaForecast cluster={cluster.name} />}
      className="database-panel"
    >
      <ChartScope cluster={cluster.name} marks={marks} gaps={gaps}>
        <Chart
          label="Database size and the part in use, of the largest member"
          kind="line"
          unit="bytes"
          series={series}
          heightPx={104}
          thresholds={thresholds}
          state={queryState(size, {
            plot: true,
            failed: 'The database size could not be loaded',
            isEmpty: isUnmeasured(series),
            empty: { title: 'No data in this range' },
          })}
        />
      </ChartScope>
    </Panel>
  )
}

function QuotaForecast({ cluster: name }: { cluster: string }) {
  const { nowMs } = useRange()
  const cluster = useCluster(name).data
  if (cluster === undefined) return null
  const { dbSizeBytes, quotaBytes, quota } = cluster
  const used =
    dbSizeBytes === null || quotaBytes === null
      ? missingQuotaLabel(cluster)
      : `${formatShare(dbSizeBytes / quotaBytes)} of the quota of ${formatBytes(quotaBytes)}`
  const forecast = timeToQuota(cluster, nowMs)
  const isWaiting = dbSizeBytes !== null && quotaBytes !== null && quota.growthBytesPerDay === null
  const full = forecast === null ? (isWaiting ? 'too little data for a forecast' : null) : `full in ${forecast.left}`
  const growing = quota.mainPrefix === null ? null : `${quota.mainPrefix} is growing fastest`
  const compaction = wasNeverCompacted(cluster) ? 'never compacted' : null
  const reclaimable =
    quota.reclaimableBytes === null
      ? null
      : `${formatBytes(quota.reclaimableBytes)} can be reclaimed by defragmentation`
  return <span>{[used, full, growing, compaction, reclaimable].filter((part) => part !== null).join(', ')}</span>
}
