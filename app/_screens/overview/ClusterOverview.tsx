'use client'

import { useCluster } from '@/app/_client/queries'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useWorkloadCounts } from '@/app/_client/workloadQueries'
import { Deferred } from '@/app/_ui/Deferred'
import { DemoBanner } from '@/app/_ui/frame/Tour'
import { Headline } from '@/app/_ui/Headline'
import { LoadingState } from '@/app/_ui/States'
import { hasMemberData } from '@/lib/contract/plain'
import { awaitingCollector } from '@/lib/format/overviewSummary'
import { AuditLogNote, MissingMetricsNote } from '../managed/ManagedNotes'
import { PrometheusNote } from '../PrometheusNote'
import { RecordingNotes } from '../RecordingNotes'
import { KeyFigures } from './KeyFigures'
import { OverviewCharts } from './OverviewCharts'
import { ProblemsPanel } from './ProblemsPanel'
import { RecentChangesPanel } from './RecentChangesPanel'
import { useClusterFacts } from './useClusterFacts'
import './overview.css'

/** Shows one cluster's key figures, its open problems with their causes, the main charts and recent changes. */
export function ClusterOverview({ cluster: name }: { cluster: string }) {
  const cluster = useCluster(name).data
  // The response also has the caveats of other clusters.
  const factsOf = useClusterFacts({ isAuxiliary: true })
  const hasKubernetes = useHasKubernetes(name)
  // The sidebar uses the same query, so both show the same number at every moment.
  const counted = useWorkloadCounts(name).data
  if (cluster === undefined) return <LoadingState />
  const facts = { ...factsOf(name), ...(counted && { workloads: counted }) }
  const isManaged = cluster.source === 'apiserver'
  const isArchive = cluster.state === 'archived'
  return (
    <>
      {cluster.demo && <DemoBanner cluster={name} />}
      {isArchive && <Headline tone="unknown" sentence={`${name} is an archive`} />}
      {cluster.error === awaitingCollector ? (
        <Headline tone="unknown" sentence={`Connecting to ${name}…`} reasons={awaitingCollector} />
      ) : (
        <RecordingNotes cluster={cluster} />
      )}
      <div className="panel overview-present">
        <KeyFigures cluster={cluster} facts={facts} />
        <ProblemsPanel cluster={name} hasKubernetes={hasKubernetes && !isArchive} isArchive={isArchive} />
      </div>
      <div className="overview-past">
        <div className="stack">
          <OverviewCharts
            cluster={name}
            hasWorkloads={hasKubernetes && (counted?.healthCounts.total !== 0 || counted.derivedThrough === '0')}
            hasStorage={isManaged && cluster.dbSizeBytes !== null}
            hasMembers={isManaged ? hasMemberData(cluster) : !isArchive || cluster.quorum.voters > 0}
          />
          <PrometheusNote cluster={name} />
          {isManaged && <MissingMetricsNote cluster={cluster} />}
        </div>
        <Deferred>
          <div className="stack">
            <RecentChangesPanel cluster={cluster} noise={facts.written?.noise ?? null} />
            {isManaged && <AuditLogNote cluster={name} />}
          </div>
        </Deferred>
      </div>
    </>
  )
}
