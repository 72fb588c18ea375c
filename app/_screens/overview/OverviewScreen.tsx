'use client'

import { useClusters } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useUrlList, useUrlParam } from '@/app/_client/useUrlState'
import { GrowthPanel } from '@/app/_screens/GrowthPanel'
import { Deferred } from '@/app/_ui/Deferred'
import { DemoBanner } from '@/app/_ui/frame/Tour'
import { Headline } from '@/app/_ui/Headline'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { Cluster } from '@/lib/contract'
import { hasMemberData } from '@/lib/contract/plain'
import { attentionReasons, overviewSummary } from '@/lib/format/overviewSummary'
import { ClusterBar } from './ClusterBar'
import { ClusterTable } from './ClusterTable'
import { withLabels } from './clusterLabels'
import { FiringNow } from './FiringNow'
import { LeaderStrip } from './LeaderStrip'
import { RecentChangesPanel } from './RecentChangesPanel'
import { type OverviewFacts, useClusterFacts } from './useClusterFacts'
import './overview.css'

export function OverviewScreen() {
  const query = useClusters()
  const { nowMs } = useRange()
  const [labelFilters] = useUrlList('label')
  const [need] = useUrlParam('need')
  const factsOf = useClusterFacts()
  const labelled = withLabels(query.data ?? [], labelFilters)
  const needingAttention = labelled.filter(
    (cluster) => attentionReasons(cluster, factsOf(cluster.name), nowMs).length > 0,
  )
  const clusters = need === '1' ? needingAttention : labelled
  const mayReadLeaderChanges = useDenialReason('leaderChanges') === null
  const mayReadGrowth = useDenialReason('growth') === null
  const state = queryState(query, { failed: 'The clusters could not be loaded' })
  if (state !== null) return <section className="panel">{state}</section>
  if (query.data?.length === 0) {
    return (
      <section className="panel">
        <EmptyState title="No cluster is watched">Run etcdscope connect to add one.</EmptyState>
      </section>
    )
  }
  const { tone, sentence, reasons } = overviewSummary(labelled, factsOf, nowMs)
  const demo = clusters.find((cluster) => cluster.demo)
  const fullest = fullestOf(clusters)
  return (
    <>
      {demo !== undefined && <DemoBanner cluster={demo.name} />}
      <Headline tone={tone} sentence={sentence} reasons={reasons === '' ? undefined : reasons} />
      <ClusterBar clusters={query.data ?? []} attentionCount={needingAttention.length} />
      <ClusterTable clusters={clusters} factsOf={factsOf} />
      <Deferred>
        <div className="grid-12">
          <div className="stack col-span-12 lg:col-span-8">
            <RecentChangesPanel
              clusters={clusters}
              isAllClusters={clusters.length === query.data?.length}
              noise={noiseOf(clusters, factsOf)}
            />
            {mayReadGrowth && fullest !== null && <GrowthPanel cluster={fullest} named={clusters.length > 1} />}
          </div>
          <div className="stack col-span-12 lg:col-span-4">
            <FiringNow clusters={clusters} />
            {mayReadLeaderChanges && clusters.some(hasMemberData) && (
              <LeaderStrip
                clusters={clusters}
                changesOf={(name) => factsOf(name).leaderChanges ?? undefined}
                nowMs={nowMs}
              />
            )}
          </div>
        </div>
      </Deferred>
    </>
  )
}

/** Totals the heartbeat and status writes in the time range. Returns null while any cluster's count is unknown. */
function noiseOf(clusters: readonly Cluster[], factsOf: (cluster: string) => OverviewFacts): number | null {
  const all = clusters.map(({ name }) => factsOf(name).written)
  return all.includes(undefined) ? null : all.reduce((sum, written) => sum + (written?.noise ?? 0), 0)
}

/** Returns the name of the cluster that is closest to its quota, or null if none has recorded history. */
function fullestOf(clusters: readonly Cluster[]): string | null {
  const share = ({ dbSizeBytes, quotaBytes }: Cluster) => (dbSizeBytes ?? 0) / (quotaBytes ?? Number.POSITIVE_INFINITY)
  const live = clusters.filter(({ state, coverage }) => state !== 'archived' && coverage.length > 0)
  return live.toSorted((a, b) => share(b) - share(a))[0]?.name ?? null
}
