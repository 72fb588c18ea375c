'use client'

import { lazy, Suspense, useState } from 'react'
import { useClusters } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { useUrlList, useUrlParam } from '@/app/_client/useUrlState'
import { GrowthPanel } from '@/app/_screens/GrowthPanel'
import { Deferred } from '@/app/_ui/Deferred'
import { DemoBanner } from '@/app/_ui/frame/Tour'
import { Headline } from '@/app/_ui/Headline'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { Cluster } from '@/lib/contract'
import { defaultRangeMs } from '@/lib/core/time/fittedRange'
import { attentionReasons, overviewSummary } from '@/lib/format/overviewSummary'
import { ClusterBar } from './ClusterBar'
import { ClusterTable } from './ClusterTable'
import { withLabels } from './clusterLabels'
import { SummaryPanel } from './summary/SummaryPanel'
import { useClusterFacts } from './useClusterFacts'
import './overview.css'

const ConnectScreen = lazy(async () => ({ default: (await import('../settings/connect/ConnectScreen')).ConnectScreen }))

const limits = { usual: 10, most: 200 }

export function OverviewScreen() {
  const query = useClusters()
  const { nowMs, params, isSettled } = useRange()
  const [labelFilters] = useUrlList('label')
  const [need] = useUrlParam('need')
  const [limit, setLimit] = useState(limits.usual)
  // A team looks at this page each morning. A younger recording keeps the range that fits it.
  const isOld = query.data?.some(({ firstTime }) => nowMs - Date.parse(firstTime ?? '') > defaultRangeMs)
  const hasRange = useScreenDefaultRange(isOld ? { kind: 'relative', duration: '24h' } : null)
  const selection = { ...params, label: labelFilters }
  const options = { enabled: isSettled && hasRange, isAuxiliary: true }
  const summary = useApi('summary', { ...selection, limit }, options)
  const factsOf = useClusterFacts()
  const labelled = withLabels(query.data ?? [], labelFilters)
  const open = new Set(summary.data?.lanes.flatMap(({ cluster, worst }) => (worst?.state === 'open' ? cluster : [])))
  const needingAttention = labelled.filter(
    (cluster) => open.has(cluster.name) || attentionReasons(cluster, factsOf(cluster.name), nowMs).length > 0,
  )
  const clusters = need === '1' ? needingAttention : labelled
  // The server applies this filter, so that the limit, the counts of omitted events and the report agree with it.
  const shown = need === '1' ? { ...selection, cluster: clusters.map(({ name }) => name) } : selection
  const shownSummary = useApi('summary', clusters.length === 0 ? null : { ...shown, limit }, options)
  const mayReadGrowth = useDenialReason('growth') === null
  const state = queryState(query, { failed: 'The clusters could not be loaded' })
  if (state !== null) return <section className="panel">{state}</section>
  if (query.data?.length === 0) {
    return (
      <>
        <section className="panel">
          <EmptyState title="No cluster is watched">An admin can add one here, or with etcdscope connect.</EmptyState>
        </section>
        <Suspense>
          <ConnectScreen />
        </Suspense>
      </>
    )
  }
  const { tone, sentence, reasons } = overviewSummary(labelled, factsOf, nowMs)
  const demo = clusters.find((cluster) => cluster.demo)
  const fullest = fullestOf(clusters)
  return (
    <>
      {demo !== undefined && <DemoBanner cluster={demo.name} />}
      <Headline tone={tone} sentence={sentence} reasons={reasons || undefined} isOneLine />
      <ClusterBar clusters={query.data ?? []} attentionCount={needingAttention.length} />
      {clusters.length > 0 && (
        <SummaryPanel
          query={shownSummary}
          report={shown}
          onMore={limit < limits.most ? () => setLimit(limits.most) : undefined}
        />
      )}
      <Deferred>
        <ClusterTable clusters={clusters} factsOf={factsOf} />
        {mayReadGrowth && fullest !== null && <GrowthPanel cluster={fullest} named={clusters.length > 1} />}
      </Deferred>
    </>
  )
}

/** Returns the name of the cluster that is closest to its quota, or null if none has recorded history. */
function fullestOf(clusters: readonly Cluster[]): string | null {
  const share = ({ dbSizeBytes, quotaBytes }: Cluster) => (dbSizeBytes ?? 0) / (quotaBytes ?? Number.POSITIVE_INFINITY)
  const live = clusters.filter(({ state, coverage }) => state !== 'archived' && coverage.length > 0)
  return live.toSorted((a, b) => share(b) - share(a))[0]?.name ?? null
}
