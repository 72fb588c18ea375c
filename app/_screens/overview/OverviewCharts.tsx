'use client'

import { memo, useMemo } from 'react'
import { useChartScope } from '@/app/_charts/ChartScope'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { termOfMark } from '@/app/_charts/prepareMarks'
import { Tracks, TracksAxis } from '@/app/_charts/Tracks'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import type { Application } from '@/lib/contract'
import { storageLatencyMetric } from '@/lib/contract/plain'
import { HolderLanes } from '../applications/HolderLanes'
import { churnOf, hasLeaderElection, sortByChurn } from '../applications/prepareApplications'
import { useApplications } from '../applications/useApplications'
import { StorageChart } from '../managed/StorageChart'
import { EditMarks } from './EditMarks'
import { LeadersChart } from './LeadersChart'
import { RevisionsChart } from './RevisionsChart'
import { TrackHead } from './TrackHead'
import { useOpen } from './useOpen'
import { WorkloadsChart } from './WorkloadsChart'

interface ClusterProps {
  readonly cluster: string
}

const MAX_LEADER_LANES = 6

/** Charts revisions, leaders and workloads on one time axis. A click opens the related screen at the clicked time. */
export const OverviewCharts = memo(function OverviewCharts({
  cluster,
  hasMembers,
  hasWorkloads,
  hasStorage,
}: ClusterProps & { hasMembers: boolean; hasWorkloads: boolean; hasStorage: boolean }) {
  const isManaged = useIsManaged(cluster)
  const mayReadMembers = useDenialReason('members') === null
  const hasKubernetes = useHasKubernetes(cluster)
  const { span } = useRange()
  const { open } = useOpen(cluster)
  // An archive has no present members, but it can have recorded their leader changes.
  const hasLeaderChanges = useChartScope().marks.some((mark) => termOfMark(mark) !== null)
  const hasTimeline = mayReadMembers && (hasMembers || hasLeaderChanges)
  const applications = <ApplicationLeaders cluster={cluster} isManaged={isManaged} />
  return (
    <section className="panel overview-charts" aria-label="Charts">
      <Tracks hasAxis={false}>
        {mayReadMembers && <RevisionsChart cluster={cluster} />}
        <EditMarks cluster={cluster} />
        <TracksAxis />
        {hasTimeline ? <LeadersChart cluster={cluster} /> : applications}
        {hasKubernetes && (
          <WorkloadsChart
            cluster={cluster}
            hasWorkloads={hasWorkloads}
            onPick={(ms) => open('workloads', { fromMs: Math.min(span.fromMs, ms - 1000), toMs: ms })}
          />
        )}
        {hasTimeline && applications}
        {mayReadMembers && hasStorage && <StorageLatency cluster={cluster} />}
        {mayReadMembers && !hasTimeline && !isManaged && (
          <div className="overview-track">
            <TrackHead title="Leader changes" summary="Unknown. They need a live connection to etcd." />
          </div>
        )}
      </Tracks>
      {!hasTimeline && <MarkLegend />}
    </section>
  )
})

function StorageLatency({ cluster }: ClusterProps) {
  const { open, around } = useOpen(cluster)
  return (
    <StorageChart
      cluster={cluster}
      label="etcd request latency p99"
      track={{ title: 'etcd request latency', isAxisRight: true }}
      query={{ metric: storageLatencyMetric, agg: 'p99' }}
      mergedAs="p99"
      onPick={(ms) => open('metrics', around(ms))}
    />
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
    <div className="overview-track overview-lanes">
      <HolderLanes cluster={cluster} title={isManaged ? 'Controller leaders' : 'Applications'} items={items} />
      {items.some(({ truncated }) => truncated) && <p className="mid">Only the newest leader changes are shown.</p>}
    </div>
  )
}
