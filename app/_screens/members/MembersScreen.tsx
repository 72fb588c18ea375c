'use client'

import { useMemo } from 'react'
import { useStableValue } from '@/app/_charts/useStableValue'
import { useLeaderChanges, useMembers, useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Deferred } from '@/app/_ui/Deferred'
import { WithSide } from '@/app/_ui/SidePanel'
import { queryState, UnknownState } from '@/app/_ui/States'
import type { LeaderChange } from '@/lib/contract'
import { PrometheusNote } from '../PrometheusNote'
import { AdvicePanel } from './AdvicePanel'
import { ChangeMetricsPanel } from './ChangeTracks'
import { LeaderPanel } from './LeaderPanel'
import { LeaderChangePanel } from './leaderChanges/LeaderChangePanel'
import { LeaderChangesList } from './leaderChanges/LeaderChangesList'
import { useSelectedChange } from './leaderChanges/useSelectedChange'
import { MembersHeadline } from './MembersHeadline'
import { MembersTable } from './MembersTable'
import { namedMember, sortMembers } from './memberNames'
import { RecoveryPanel } from './RecoveryPanel'
import { RoundTripPanel } from './RoundTripPanel'
import { useLeaderSince } from './useLeaderSince'
import './members.css'

const noChanges: readonly LeaderChange[] = []

export function MembersScreen({ cluster: name }: { cluster: string }) {
  const range = useRange()
  const cluster = useSteadyCluster(name)
  const members = useMembers(name)
  const changes = useLeaderChanges(name, range.params)
  const since = useLeaderSince(name)
  const [term, setTerm] = useUrlParam('change')
  const selected = useSelectedChange(name, term)
  const ordered = useMemo(() => sortMembers(members.data ?? []), [members.data])
  const named = useStableValue(ordered.map(namedMember))
  const silent = useStableValue(ordered.flatMap(({ id, latencyMs }) => (latencyMs === null ? id : [])))
  const fallback = queryState(members, { failed: 'The members could not be loaded' })
  if (fallback !== null || cluster === undefined) return <div className="panel">{fallback}</div>
  const hasMembers = ordered.length > 0
  return (
    <div className="stack members">
      <MembersHeadline name={name} members={ordered} changes={changes.data} since={since} />
      <RecoveryPanel cluster={name} />
      {hasMembers ? (
        <>
          <WithSide
            wide
            side={
              term === null ? null : (
                <LeaderChangePanel cluster={name} selected={selected} onClose={() => setTerm(null)} />
              )
            }
          >
            <LeaderPanel
              cluster={name}
              members={named}
              changes={changes.data ?? noChanges}
              selected={selected.change}
              onSelect={setTerm}
            />
            <LeaderChangesList query={changes} selectedTerm={term} onSelect={setTerm} />
            {selected.change !== null && <ChangeMetricsPanel cluster={name} members={named} change={selected.change} />}
          </WithSide>
          <MembersTable cluster={cluster} members={ordered} leaderSince={since ?? null} />
        </>
      ) : (
        <div className="panel">
          <UnknownState title="No members to show">Members appear here as soon as one of them responds.</UnknownState>
        </div>
      )}
      <AdvicePanel cluster={name} members={ordered} />
      <PrometheusNote cluster={name} always />
      {cluster.source === 'apiserver' && (
        <p className="recording-note mid">
          The members are read from their metrics. A direct connection to etcd would add more precise leader changes,
          consistency checks and leases.
        </p>
      )}
      {hasMembers && (
        <Deferred>
          <RoundTripPanel cluster={name} members={named} silent={silent} />
        </Deferred>
      )}
    </div>
  )
}
