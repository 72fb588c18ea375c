'use client'

import { useMemo } from 'react'
import { leaderChangeLabel, leaderlessText } from '@/app/_charts/leaderChangeLabels'
import { useStableValue } from '@/app/_charts/useStableValue'
import { formatTimestamp } from '@/app/_client/format'
import { useCluster, useLeaderChanges, useMembers } from '@/app/_client/queries'
import { useClock, useRange, useScreenDefaultRange } from '@/app/_client/range'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { LinkButton } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { FailedState, LoadingState, UnknownState } from '@/app/_ui/States'
import { WithCode } from '@/app/_ui/WithCode'
import type { LeaderChange } from '@/lib/contract'
import { leaderChangeHref, leaderChangeId, screenHref } from '@/lib/contract/plain'
import { leaderChangeWhen } from '@/lib/format/leaderChangeText'
import { LeaderPanel } from '../LeaderPanel'
import { namedMember, sortMembers } from '../memberNames'
import { BusiestSections } from './BusiestSections'
import { Causes, labelledCause } from './Causes'
import { ComparisonSection } from './ComparisonSection'
import { LeaderChangeFacts } from './LeaderChangeFacts'
import { NearbySection } from './NearbySection'
import { comparisonWindows } from './prepareComparison'
import { RelatedAlerts } from './RelatedAlerts'
import { RelatedIncident, useIncidentOf } from './RelatedIncident'
import { rangeAround } from './rangeAround'
import { useSelectedChange } from './useSelectedChange'
import '../members.css'

const noChanges: readonly LeaderChange[] = []

/** Shows one leader change on its own page, with its likely causes and related events. */
export function LeaderChangeScreen({ cluster, parts: [term = ''] }: ScreenProps) {
  const selected = useSelectedChange(cluster, term)
  const { change } = selected
  useRangeAround(cluster, change)
  if (change !== null) return <LeaderChangeDetails cluster={cluster} change={change} />
  return (
    <div className="panel">
      {selected.missing ? (
        <UnknownState title={`No leader change to term ${term}`}>
          No such change was recorded for this cluster.
        </UnknownState>
      ) : selected.error !== null ? (
        <FailedState title="Leader changes could not be loaded" error={selected.error} />
      ) : (
        <LoadingState />
      )}
    </div>
  )
}

/** Centers the time range on the change, unless the URL specifies a range. */
function useRangeAround(cluster: string, change: LeaderChange | null) {
  const { data } = useCluster(cluster)
  const nowMs = useClock(10_000)
  useScreenDefaultRange(change && { kind: 'absolute', ...rangeAround(Date.parse(change.at), data, nowMs) })
}

function LeaderChangeDetails({ cluster, change }: { cluster: string; change: LeaderChange }) {
  const { nowMs, params } = useRange()
  const members = useMembers(cluster)
  const incident = useIncidentOf(cluster, change)
  const changes = useLeaderChanges(cluster, params).data ?? noChanges
  const named = useStableValue(useMemo(() => sortMembers(members.data ?? []).map(namedMember), [members.data]))
  const { around, atMs } = comparisonWindows(change)
  const range = `${new Date(around.fromMs).toISOString()}..${new Date(around.toMs).toISOString()}`
  const cause = change.causes.find(({ score }) => score > 0)
  const { title, tone } = leaderChangeLabel(change)
  return (
    <div className="stack members">
      <Headline
        tone={tone}
        sentence={`${title} ${change.earliestAt ? leaderChangeWhen(change, (ms) => formatTimestamp(ms, nowMs)) : formatTimestamp(atMs, nowMs)}, ${leaderlessText(change)}`}
        reasons={
          cause === undefined ? (
            'The recorded data shows no cause.'
          ) : (
            <WithCode text={`${labelledCause(cause)}. ${cause.evidence}`} />
          )
        }
        actions={
          <>
            <LinkButton href={leaderChangeHref(cluster, leaderChangeId(change))} icon="clock">
              Reset time range
            </LinkButton>
            <LinkButton href={screenHref(cluster, 'members')}>All leader changes</LinkButton>
          </>
        }
      />
      <div className="grid-12">
        <div className="stack col-span-12 lg:col-span-8">
          <LeaderPanel
            cluster={cluster}
            members={named}
            changes={changes}
            selected={change}
            withMetrics
            onSelect={(other) => window.location.assign(leaderChangeHref(cluster, other))}
          />
          {incident !== undefined && <RelatedIncident cluster={cluster} incident={incident} />}
          <Panel
            title="Related events"
            className="incident-part"
            actions={<LinkButton href={screenHref(cluster, 'history', { range })}>All changes</LinkButton>}
          >
            <NearbySection cluster={cluster} change={change} />
          </Panel>
        </div>
        <div className="stack col-span-12 lg:col-span-4">
          <Panel title="Summary" className="incident-part">
            <LeaderChangeFacts change={change} />
          </Panel>
          <Panel title="Likely causes" className="incident-part">
            <Causes causes={change.causes} />
          </Panel>
          <RelatedAlerts cluster={cluster} change={change} />
          {incident === undefined && (
            <Panel title="Before and during" className="incident-part">
              <ComparisonSection cluster={cluster} change={change} />
            </Panel>
          )}
          <Panel title="Top writers" className="incident-part">
            <BusiestSections cluster={cluster} around={around} />
          </Panel>
        </div>
      </div>
    </div>
  )
}
