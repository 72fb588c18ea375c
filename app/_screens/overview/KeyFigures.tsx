'use client'

import { useCountedAlerts } from '@/app/_client/alertCounts'
import { useAsOf } from '@/app/_client/freshness'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useIsManaged } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { useStorageError } from '@/app/_screens/useStorageError'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Cluster } from '@/lib/contract'
import { nodesInput, screenHref } from '@/lib/contract/plain'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { useApplications } from '../applications/useApplications'
import { useNodes } from '../managed/nodes'
import { useLeaderSince } from '../members/useLeaderSince'
import { prepareKeyFigures } from './prepareKeyFigures'

export function KeyFigures({ cluster, facts }: { cluster: Cluster; facts: ClusterFacts }) {
  const isManaged = useIsManaged(cluster.name)
  const isPresent = cluster.state !== 'archived'
  const applications = useApplications(cluster.name, { withLeases: isManaged, isChart: true, isPresent })
  const asOfMs = useAsOf(cluster.name, 'workloads')
  const nodesAsOfMs = useAsOf(cluster.name, nodesInput)
  const { nowMs } = useRange()
  const search = useSharedSearch()
  const mayReadMembers = useDenialReason('members') === null
  const pending = useCountedAlerts('pending', cluster.name)
  const leaderSince = useLeaderSince(cluster.name)
  const isStorageFailing = useStorageError() !== null
  const nodes = useNodes(cluster.name, 1, isManaged).data
  return (
    <section className="key-figures" aria-label="Key figures">
      {isPresent && <h2>Now</h2>}
      {prepareKeyFigures(
        cluster,
        { ...facts, leaderSince, isStorageFailing },
        nowMs,
        applications.isError ? null : applications.data?.items,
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
