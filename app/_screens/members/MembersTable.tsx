'use client'

import { useMemo } from 'react'
import { useIsolation } from '@/app/_charts/Legend'
import { goTo } from '@/app/_client/navigation'
import { type SteadyCluster, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { StaleNote } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import { type Member, screenHref } from '@/lib/contract/plain'
import { memberName } from '@/lib/core/cluster/memberName'
import { factsOfSilent, lastKnownText } from '@/lib/format/recovery/lastKnown'
import { linksColumn, memberColumns } from './memberColumns'
import { memberMetrics, recentRange } from './memberMetrics'
import { prepareMembers } from './prepareMembers'

const NOW_STEP_MS = 15_000

export interface MembersTableProps {
  readonly cluster: SteadyCluster
  readonly members: readonly Member[]
  /** An RFC 3339 time, or null if the start of the leader's term was not observed. */
  readonly leaderSince: string | null
}

/** Shows the current state of the members, regardless of the page's time range. */
export function MembersTable({ cluster, members, leaderSince }: MembersTableProps) {
  const { nowMs } = useRange()
  const { only } = useIsolation(members)
  const shared = useSharedSearch()
  const p99 = (metric: string) => ({ metric, ...recentRange, stepMs: NOW_STEP_MS, agg: 'p99' as const })
  const fsync = useSeries(cluster.name, p99(memberMetrics.fsync)).data
  const commit = useSeries(cluster.name, p99(memberMetrics.commit)).data
  const roundTrip = useSeries(cluster.name, p99(memberMetrics.roundTrip)).data
  const rows = useMemo(
    () => prepareMembers(cluster, members, { fsync, commit, roundTrip }, leaderSince),
    [cluster, members, fsync, commit, roundTrip, leaderSince],
  )
  const chosen = rows.filter(({ member }) => only.includes(member.id))
  const hasLinks = cluster.links?.some((link) => link.for === 'members')
  const columns = useMemo(
    () => [...memberColumns(nowMs), ...(hasLinks ? [linksColumn(cluster.name)] : [])],
    [nowMs, hasLinks, cluster.name],
  )
  const isNotReporting = cluster.state === 'stopped' || cluster.state === 'archived'
  const hasNotes = cluster.restrictions.length > 0 || members.some((member) => factsOfSilent(member))
  return (
    <Panel
      title="Members"
      note={isNotReporting ? <StaleNote>last known state: the collector is not reporting</StaleNote> : 'now'}
      flush
      foot={
        hasNotes ? (
          <div className="member-troubles">
            <LastReports members={members} nowMs={nowMs} />
            <Restrictions of={cluster} />
          </div>
        ) : undefined
      }
      className="members-panel"
    >
      <DataTable
        id="members"
        label="Members"
        rows={chosen.length > 0 ? chosen : rows}
        columns={columns}
        rowKey={({ member }) => member.id}
        onOpen={({ member }) => goTo(screenHref(cluster.name, 'metrics', { only: member.id }, shared))}
        twoLines
      />
    </Panel>
  )
}

function LastReports({ members, nowMs }: { members: readonly Member[]; nowMs: number }) {
  return members.map((member) => {
    const facts = factsOfSilent(member)
    return facts && <span key={member.id}>{`${memberName(member)} last reported: ${lastKnownText(facts, nowMs)}`}</span>
  })
}

/** Lists what etcdscope cannot read from the cluster, which explains unknown values in the table. */
function Restrictions({ of: { restrictions } }: { of: SteadyCluster }) {
  if (restrictions.length === 0) return null
  return (
    <ul className="member-troubles member-restrictions">
      {restrictions.map(({ what, remedy }) => (
        <li key={what}>
          <Status tone="unknown">
            {what}
            {remedy !== null && (
              <>
                . Run: <code>{remedy}</code>
              </>
            )}
          </Status>
        </li>
      ))}
    </ul>
  )
}
