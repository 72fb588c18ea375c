'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { useMembers, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { memberMetrics } from './memberMetrics'
import { sortMembers } from './memberNames'
import { isUnmeasured, memberSeries } from './prepareMemberSeries'

/** Charts the CPU usage of etcd members, for screens about load. Renders nothing if there is no data. */
export function CpuChart({ cluster }: { cluster: string }) {
  const { params, span } = useRange()
  const members = useMembers(cluster).data
  const stepMs = stepForSpan(span.toMs - span.fromMs)
  const { data } = useSeries(cluster, { metric: memberMetrics.cpu, ...params, stepMs, agg: 'rate' })
  const series = useMemo(() => memberSeries(data, sortMembers(members ?? []), 2 * stepMs), [data, members, stepMs])
  // Reserve the space until it is known whether there is data.
  if (data === undefined || members === undefined) return <div />
  if (isUnmeasured(series)) return null
  return (
    <>
      <h3>etcd CPU usage, percent of one core</h3>
      <Chart
        label="CPU usage of etcd by member"
        kind="line"
        stepMs={data.stepMs}
        unit="ratio"
        series={series}
        heightPx={64}
      />
    </>
  )
}
