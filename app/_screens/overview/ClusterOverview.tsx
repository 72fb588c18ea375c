'use client'

import { useEffect, useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useWorkloadCounts } from '@/app/_client/workloadQueries'
import { Deferred } from '@/app/_ui/Deferred'
import { DemoBanner } from '@/app/_ui/frame/Tour'
import { Headline } from '@/app/_ui/Headline'
import { LoadingState } from '@/app/_ui/States'
import { hasMemberData } from '@/lib/contract/plain'
import { awaitingCollector, overviewSummary } from '@/lib/format/overviewSummary'
import { useApplications } from '../applications/useApplications'
import { AuditLogNote, MissingMetricsNote } from '../managed/ManagedNotes'
import { PrometheusNote } from '../PrometheusNote'
import { RecordingNotes } from '../RecordingNotes'
import { KeyFigures } from './KeyFigures'
import { OverviewCharts } from './OverviewCharts'
import { ProblemsPanel, useProblems } from './ProblemsPanel'
import { RecentChangesPanel } from './RecentChangesPanel'
import { useClusterFacts } from './useClusterFacts'
import './overview.css'

const MAX_WAIT_MS = 1_500

/** Shows one cluster's health, its problems with their causes, the main charts and recent changes. */
export function ClusterOverview({ cluster: name }: { cluster: string }) {
  const cluster = useCluster(name).data
  const { nowMs } = useRange()
  const factsOf = useClusterFacts()
  const applications = useApplications(name).data?.items
  const problems = useProblems(name, useHasKubernetes(name) && cluster?.state !== 'archived')
  const isWaiting = useIsWaitingForProblems(problems.query.isLoading)
  // The sidebar uses the same query, so both show the same number at every moment.
  const counted = useWorkloadCounts(name).data
  if (cluster === undefined) return <LoadingState />
  const facts = { ...factsOf(name), ...(counted && { workloads: counted }) }
  const otherProblems = problems.data?.otherProblems
  const { tone, sentence, reasons } =
    cluster.state === 'archived'
      ? ({ tone: 'unknown', sentence: `${name} is an archive`, reasons: '' } as const)
      : cluster.error === awaitingCollector
        ? ({ tone: 'unknown', sentence: `Connecting to ${name}…`, reasons: awaitingCollector } as const)
        : overviewSummary([cluster], () => ({ ...facts, otherProblems }), nowMs)
  const isManaged = cluster.source === 'apiserver'
  return (
    <>
      {cluster.demo && <DemoBanner cluster={name} />}
      <Headline reservesLine tone={tone} sentence={sentence} reasons={reasons === '' ? undefined : reasons} />
      {cluster.error !== awaitingCollector && <RecordingNotes cluster={cluster} />}
      <PrometheusNote cluster={name} />
      {isManaged && <MissingMetricsNote cluster={cluster} />}
      <KeyFigures cluster={cluster} facts={facts} applications={applications} />
      <ProblemsPanel cluster={name} {...problems} />
      <div className={isWaiting ? 'hidden' : 'stack'}>
        <OverviewCharts
          cluster={name}
          hasStorage={isManaged && cluster.dbSizeBytes !== null}
          hasMembers={isManaged ? hasMemberData(cluster) : cluster.state !== 'archived' || cluster.quorum.voters > 0}
        />
        <Deferred>
          <RecentChangesPanel clusters={[cluster]} isAllClusters={false} noise={facts.written?.noise ?? null} />
          {isManaged && <AuditLogNote cluster={name} />}
        </Deferred>
      </div>
    </>
  )
}

/**
 * True during the first load of the Problems panel, for at most `MAX_WAIT_MS`. The number of its rows is unknown, so no
 * space can be reserved for them. The content below the panel is hidden instead, so that it does not jump.
 */
function useIsWaitingForProblems(isLoading: boolean): boolean {
  const [isOverdue, setOverdue] = useState(false)
  useEffect(() => {
    const timer = setTimeout(setOverdue, MAX_WAIT_MS, true)
    return () => clearTimeout(timer)
  }, [])
  return !isOverdue && isLoading
}
