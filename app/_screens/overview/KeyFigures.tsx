'use client'

import { useAsOf } from '@/app/_client/freshness'
import { useAlerts, useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useIsManaged } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { useStorageError } from '@/app/_screens/useStorageError'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Cluster } from '@/lib/contract'
import { nodesInput, screenHref } from '@/lib/contract/plain'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { unsuppressed } from '@/lib/format/severity'
import { useApplications } from '../applications/useApplications'
import { useNodes } from '../managed/nodes'
import { prepareKeyFigures } from './prepareKeyFigures'

export function KeyFigures({ cluster, facts }: { cluster: Cluster; facts: ClusterFacts }) {
  const isManaged = useIsManaged(cluster.name)
  const applications = useApplications(cluster.name, { withLeases: isManaged, isChart: true }).data?.items
  const asOfMs = useAsOf(cluster.name, 'workloads')
  const nodesAsOfMs = useAsOf(cluster.name, nodesInput)
  const { nowMs, params, isSettled } = useRange()
  const search = useSharedSearch()
  const mayReadMembers = useDenialReason('members') === null
  const pending = unsuppressed(useAlerts({ state: 'pending', cluster: cluster.name }).data?.items ?? [])
  // Fetch the leader changes in the page's range, because those in `facts` always cover the last day.
  const enabled = useDenialReason('leaderChanges') === null && isSettled && !isManaged
  const leaderChanges = useLeaderChanges(cluster.name, params, { enabled }).data
  const isStorageFailing = useStorageError() !== null
  const nodes = useNodes(cluster.name, 1, isManaged).data
  return (
    <section className="key-figures" aria-label="Key figures">
      {prepareKeyFigures(
        cluster,
        { ...facts, leaderChanges, isStorageFailing },
        nowMs,
        applications,
        pending,
        nodes,
        asOfMs,
        nodesAsOfMs,
      )
        .filter(({ screen }) => mayReadMembers || (screen !== 'members' && screen !== 'metrics'))
        .map(({ title, screen, tone, value, detail }) => (
          <a key={title} className="panel key-figure" href={screenHref(cluster.name, screen, {}, search)}>
            <span>{title}</span>
            <b>
              <StatusMark tone={tone} />
              {value}
            </b>
            <small title={detail}>{detail}</small>
          </a>
        ))}
    </section>
  )
}
