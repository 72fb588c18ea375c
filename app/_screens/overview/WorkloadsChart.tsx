'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { Lanes } from '@/app/_charts/Lanes'
import { Swatch } from '@/app/_charts/Legend'
import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { Segmented } from '@/app/_ui/Segmented'
import { queryState } from '@/app/_ui/States'
import { RemovedStatesNote } from '../workloads/RemovedStatesNote'
import { useRangeEnd } from '../workloads/useRangeEnd'
import { prepareWorkloadLanes } from './prepareWorkloadLanes'

interface Props {
  readonly cluster: string
  readonly onPick: (ms: number) => void
}

const NAMED_LANES = 4
const views = [
  { value: 'workloads', label: 'Workloads' },
  { value: 'replicas', label: 'Replica totals' },
] as const

/** Desired versus actual state. The totals are only the second view, because old Pods hide a stuck rollout in them. */
export function WorkloadsChart(props: Props) {
  const [param, setParam] = useUrlParam('desired')
  const view = param === 'replicas' ? param : 'workloads'
  return (
    <div className="overview-lanes overview-workloads">
      <div className="overview-workloads-head">
        <span>Desired versus actual</span>
        {view === 'workloads' && (
          <span className="legend">
            <span>
              <Swatch color="var(--info-mark)" box /> Progressing
            </span>
            <span>
              <Swatch color="var(--critical-mark)" box /> Degraded
            </span>
          </span>
        )}
        <Segmented
          label="View"
          value={view}
          options={views}
          onChange={(next) => setParam(next === 'replicas' ? next : null)}
        />
      </div>
      {view === 'replicas' ? <Replicas {...props} /> : <Unconverged {...props} />}
    </div>
  )
}

function Unconverged({ cluster, onPick }: Props) {
  const { params } = useRange()
  const shared = useSharedSearch()
  const query = useApi('workloadLanes', { cluster, limit: NAMED_LANES, ...params })
  const { endMs, isConfirmed } = useRangeEnd()
  const { data } = query
  const lanes = useMemo(
    () => data && prepareWorkloadLanes(cluster, data, { endMs, isConfirmed, shared }),
    [cluster, data, endMs, isConfirmed, shared],
  )
  if (lanes === undefined) return queryState(query, { failed: 'The workloads could not be loaded' })
  if (data?.derivedThrough === '0') return <p className="mid">The workloads are not computed yet.</p>
  return (
    <>
      <RemovedStatesNote of={data} />
      {lanes.order.length === 0 ? (
        <p className="mid">
          No recorded workload differed from its desired state{data?.removedBefore && ' since then'}.
        </p>
      ) : (
        <Lanes label="Workloads that differ from their desired state" markTitle={null} onPick={onPick} {...lanes} />
      )}
    </>
  )
}

function Replicas({ cluster, onPick }: Props) {
  const { params } = useRange()
  const { endMs } = useRangeEnd()
  const query = useApi('workloadSummary', { cluster, by: 'kind', ...params })
  const replicas = query.data?.replicas
  const series = useMemo((): ChartSeries[] => {
    if (replicas === undefined || replicas.desired.length === 0) return []
    const line = (id: keyof typeof replicas, color: string) => ({
      id,
      name: id,
      color,
      holds: true as const,
      points: replicas[id],
    })
    return [{ ...line('desired', 'var(--text)'), style: 'dashed' }, line('available', 'var(--chart-1)')]
  }, [replicas])
  return (
    <>
      <RemovedStatesNote of={query.data} />
      <Chart
        label="Desired versus actual replicas"
        kind="step"
        unit="count"
        series={series}
        filled="available"
        endMs={endMs}
        heightPx={96}
        track={{ title: 'Replicas' }}
        onPick={onPick}
        state={queryState(query, {
          plot: true,
          failed: 'The replicas could not be loaded',
          isEmpty: series.length === 0,
          empty: { title: 'No Deployments, StatefulSets or DaemonSets in this range' },
        })}
      />
    </>
  )
}
