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
import { leaderSince } from '../members/prepareMembersSummary'
import { prepareKeyFigures } from './prepareKeyFigures'

export function KeyFigures({ cluster, facts }: { cluster: Cluster; facts: ClusterFacts }) {
  const isManaged = useIsManaged(cluster.name)
  const applications = useApplications(cluster.name, { withLeases: isManaged, isChart: true }).data?.items
  const asOfMs = useAsOf(cluster.name, 'workloads')
  const nodesAsOfMs = useAsOf(cluster.name, nodesInput)
  const { nowMs } = useRange()
  const search = useSharedSearch()
  const mayReadMembers = useDenialReason('members') === null
  const pending = unsuppressed(useAlerts({ state: 'pending', cluster: cluster.name }).data?.items ?? [])
  // The collector knows only the elections since its own start.
  const isElectionUnseen = mayReadMembers && cluster.leader?.since === null
  const elections = useLeaderChanges(cluster.name, { from: '-30d', to: 'now' }, { enabled: isElectionUnseen }).data
  const isStorageFailing = useStorageError() !== null
  const nodes = useNodes(cluster.name, 1, isManaged).data
  return (
    <section className="key-figures" aria-label="Key figures">
      {cluster.state !== 'archived' && <h2>Now</h2>}
      {prepareKeyFigures(
        cluster,
        {
          ...facts,
          leaderSince: isElectionUnseen && elections === undefined ? undefined : leaderSince(cluster, elections ?? []),
          isStorageFailing,
        },
        nowMs,
        applications,
        pending,
        nodes,
        asOfMs,
        nodesAsOfMs,
      )
        .filter(({ screen }) => mayReadMembers || (screen !== 'members' && screen !== 'metrics'))
        .map(({ title, screen, tone, value, detail }) => (
          <a key={title} className="key-figure" href={screenHref(cluster.name, screen, {}, search)}>
            <span className="key-figure-title">{title}</span>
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
