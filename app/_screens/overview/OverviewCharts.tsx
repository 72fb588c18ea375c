'use client'

import { memo, useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { Lanes } from '@/app/_charts/Lanes'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { termOfMark } from '@/app/_charts/prepareMarks'
import { type ChartSeries, stepForSpan } from '@/app/_charts/prepareSeries'
import { Tracks } from '@/app/_charts/Tracks'
import { useAsOf } from '@/app/_client/freshness'
import { goTo } from '@/app/_client/navigation'
import { useActivity, useLeaderChanges, useMemberStates, useMembers, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { toServerMs } from '@/app/_client/serverClock'
import { useDenialReason } from '@/app/_client/session'
import { urlStateParams } from '@/app/_client/urlState'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { queryState, UnknownState } from '@/app/_ui/States'
import type { Application } from '@/lib/contract'
import { leaderChangeHref, revisionsMetric, screenHref, storageLatencyMetric } from '@/lib/contract/plain'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { HolderLanes } from '../applications/HolderLanes'
import { churnOf, hasLeaderElection, sortByChurn } from '../applications/prepareApplications'
import { useApplications } from '../applications/useApplications'
import { StorageChart } from '../managed/StorageChart'
import { sortMembers } from '../members/memberNames'
import { bridgeShortGaps, isUnmeasured, medianPoints, ratePerSecond } from '../members/prepareMemberSeries'
import { unobservedStates, withLeaderless } from '../members/prepareStates'
import { useUnobservedGaps } from '../members/useUnobservedGaps'
import { WorkloadsChart } from './WorkloadsChart'

interface ClusterProps {
  readonly cluster: string
}

const CHART_PX = 88
const MAX_LEADER_LANES = 6

/** Charts revisions, leaders and workloads on one time axis. A click opens the related screen at the clicked time. */
export const OverviewCharts = memo(function OverviewCharts({
  cluster,
  hasMembers,
  hasStorage,
}: ClusterProps & { hasMembers: boolean; hasStorage: boolean }) {
  const isManaged = useIsManaged(cluster)
  const mayReadMembers = useDenialReason('members') === null
  const hasKubernetes = useHasKubernetes(cluster)
  const { span } = useRange()
  const { open } = useOpen(cluster)
  const hasTimeline = mayReadMembers && (hasMembers || !isManaged)
  const applications = <ApplicationLeaders cluster={cluster} isManaged={isManaged} />
  return (
    <section className="panel overview-charts" aria-label="Charts">
      <div className="panel-body">
        <Tracks axis="top">
          {mayReadMembers && <Revisions cluster={cluster} />}
          {hasTimeline ? (
            <div className="overview-lanes">
              {hasMembers ? (
                <Leaders cluster={cluster} />
              ) : (
                <UnknownState title="No leader timeline">It needs a live connection to etcd.</UnknownState>
              )}
            </div>
          ) : (
            applications
          )}
          {hasKubernetes && (
            <WorkloadsChart
              cluster={cluster}
              onPick={(ms) => open('workloads', { fromMs: Math.min(span.fromMs, ms - 1000), toMs: ms })}
            />
          )}
          {hasTimeline && applications}
          {mayReadMembers && hasStorage && <StorageLatency cluster={cluster} />}
        </Tracks>
        <MarkLegend />
      </div>
    </section>
  )
})

/** `open` navigates to a screen zoomed to a span. `around` returns the span for a clicked time. */
function useOpen(cluster: string) {
  const { state, span } = useRange()
  const shared = useSharedSearch()
  const halfMs = Math.max(10_000, (span.toMs - span.fromMs) / 50)
  return {
    around: (ms: number): TimeSpan => ({ fromMs: ms - halfMs, toMs: ms + halfMs }),
    open: (screen: string, { fromMs, toMs }: TimeSpan, params = {}) => {
      const { zoom } = urlStateParams({ ...state, zoom: { fromMs: Math.round(fromMs), toMs: Math.round(toMs) } })
      goTo(screenHref(cluster, screen, { zoom, ...params }, shared))
    },
  }
}

/** Charts revisions per second. Without member metrics, it charts recorded key changes per second instead. */
function Revisions({ cluster }: ClusterProps) {
  const { params, span } = useRange()
  const { open, around } = useOpen(cluster)
  const stepMs = stepForSpan(span.toMs - span.fromMs)
  const measured = useSeries(cluster, { metric: revisionsMetric, ...params, stepMs: Math.max(5000, stepMs) })
  const isCounted = measured.data?.series.length === 0
  const counted = useActivity(cluster, { metric: 'changes', by: 'op', ...params, stepMs }, { enabled: isCounted })
  // The time after the last record is unknown, not quiet.
  const asOfMs = useAsOf(cluster)
  const name = isCounted ? 'Changes' : 'Revisions'
  const series = useMemo((): ChartSeries[] => {
    // Use the median, because a member that catches up after a restart has a higher rate than the cluster.
    const points = isCounted
      ? ratePerSecond(counted.data, asOfMs ?? toServerMs(counted.dataUpdatedAt))
      : bridgeShortGaps(medianPoints(measured.data?.series.map((one) => one.points) ?? []), 3 * stepMs)
    return [{ id: 'rate', name: 'rate', color: 'var(--chart-1)', points }]
  }, [isCounted, asOfMs, counted.data, counted.dataUpdatedAt, measured.data, stepMs])
  return (
    <Chart
      label={`${name} per second`}
      kind="area"
      unit="1/s"
      series={series}
      heightPx={CHART_PX}
      track={{ title: `${name} per second` }}
      onPick={(ms) => open('history', around(ms), { noise: '1' })}
      state={queryState(isCounted ? counted : measured, {
        plot: true,
        failed: 'The write rate could not be loaded',
        isEmpty: isUnmeasured(series),
        empty: { title: 'No writes are stored for this range' },
      })}
    />
  )
}

function StorageLatency({ cluster }: ClusterProps) {
  const { open, around } = useOpen(cluster)
  return (
    <StorageChart
      cluster={cluster}
      label="etcd request latency p99"
      track={{ title: 'etcd request latency' }}
      query={{ metric: storageLatencyMetric, agg: 'p99' }}
      mergedAs="p99"
      onPick={(ms) => open('metrics', around(ms))}
    />
  )
}

function Leaders({ cluster }: ClusterProps) {
  const { params, span } = useRange()
  const { marks } = useChartScope()
  const { open, around } = useOpen(cluster)
  const members = useMembers(cluster).data
  const changes = useLeaderChanges(cluster, params).data
  const states = useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs))
  const gaps = useUnobservedGaps(cluster, states)
  const order = useMemo(() => sortMembers(members ?? []).map(({ id }) => id), [members])
  const shown = useMemo(
    () => [...withLeaderless(states.data ?? [], changes ?? []), ...unobservedStates(states.data ?? [], order)],
    [states.data, changes, order],
  )
  return (
    queryState(states, { failed: 'The leader timeline could not be loaded' }) ?? (
      <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
        <Lanes
          label="Leader timeline"
          markTitle="Leader timeline"
          states={shown}
          order={order}
          onOpenMark={(mark) => {
            const term = termOfMark(mark)
            if (term === null) open('members', around(mark.ms))
            else goTo(leaderChangeHref(cluster, term))
          }}
          onPick={(ms) => open('members', around(ms))}
        />
      </ChartScope>
    )
  )
}

/** Add-ons can have dozens of Leases, which say nothing while their holders stay the same. */
const isNotable = (item: Application) => item.name.startsWith('kube-system/') || churnOf(item) > 0

/** Draws the leaders of applications. Kubernetes Leases are included only if the source is the API server. */
function ApplicationLeaders({ cluster, isManaged }: ClusterProps & { isManaged: boolean }) {
  const all = useApplications(cluster, { withLeases: isManaged, isChart: true }).data?.items
  const items = useMemo(
    () =>
      sortByChurn(all ?? [])
        .filter(
          (item) => hasLeaderElection(item) && (item.leadership?.kind !== 'lease' || (isManaged && isNotable(item))),
        )
        .slice(0, MAX_LEADER_LANES),
    [all, isManaged],
  )
  if (items.length === 0) return null
  return (
    <div className="overview-lanes">
      <HolderLanes cluster={cluster} title={isManaged ? 'Controller leaders' : 'Applications'} items={items} />
      {items.some(({ truncated }) => truncated) && <p className="mid">Only the newest leader changes are shown.</p>}
    </div>
  )
}
