'use client'

import { useMemo } from 'react'
import { useIsolation } from '@/app/_charts/Legend'
import { plural } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { type SteadyCluster, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { StaleNote } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import { healthOf, type Member, screenHref } from '@/lib/contract/plain'
import { memberColumns } from './memberColumns'
import { memberMetrics, recently } from './memberMetrics'
import { memberName } from './memberNames'
import { prepareMembers, type VersionTrouble, versionTroubles } from './prepareMembers'
import { alarmWords, troubleOf } from './prepareVerdict'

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
  const p99 = (metric: string) => ({ metric, ...recently, stepMs: NOW_STEP_MS, agg: 'p99' as const })
  const fsync = useSeries(cluster.name, p99(memberMetrics.fsync)).data
  const commit = useSeries(cluster.name, p99(memberMetrics.commit)).data
  const roundTrip = useSeries(cluster.name, p99(memberMetrics.roundTrip)).data
  const rows = useMemo(
    () => prepareMembers(cluster, members, { fsync, commit, roundTrip }, leaderSince),
    [cluster, members, fsync, commit, roundTrip, leaderSince],
  )
  const chosen = rows.filter(({ member }) => only.includes(member.id))
  const columns = useMemo(() => memberColumns(nowMs), [nowMs])
  const silent = cluster.state === 'stopped' || cluster.state === 'archived'
  return (
    <Panel
      title="Members"
      note={silent ? <StaleNote>last known state: the collector is not reporting</StaleNote> : 'now'}
      flush
      foot={
        <div className="member-troubles">
          <Troubles cluster={cluster} members={members} nowMs={nowMs} />
          <Restrictions of={cluster} />
        </div>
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

/** Lists unhealthy and diverged members, alarms, and the known bugs of the running versions. */
function Troubles({ cluster, members, nowMs }: { cluster: SteadyCluster; members: readonly Member[]; nowMs: number }) {
  if (cluster.state === 'archived') return null
  if (cluster.state === 'stopped')
    return <Status tone="unknown">{cluster.error ?? 'The collector is not reporting'}</Status>
  const unhealthy = members.filter((member) => healthOf(member) === 'unhealthy')
  const uncertain = members.filter(
    (member) => healthOf(member) === 'unknown' || (member.healthy && member.observed && member.error !== null),
  )
  const versions = versionTroubles(members)
  const diverged = members.flatMap((member) =>
    member.difference === null ? [] : [`${memberName(member)} differs from the others. ${member.difference}`],
  )
  const troubles = [
    ...unhealthy.map((member) => troubleOf(member, nowMs)),
    ...diverged,
    ...alarmWords(cluster, members),
  ]
  if (troubles.length === 0 && uncertain.length === 0 && versions.length === 0)
    return <span>No member problems and no known bugs in the running version</span>
  return (
    <ul className="member-troubles">
      {troubles.map((sentence) => (
        <li key={sentence}>
          <Status tone="critical">{sentence}</Status>
        </li>
      ))}
      {uncertain.map((member) => (
        <li key={member.id}>
          <Status tone={member.healthy ? 'progress' : 'unknown'}>{troubleOf(member, nowMs)}</Status>
        </li>
      ))}
      {versions.map((trouble) => (
        <li key={trouble.version}>
          <VersionTroubleLine trouble={trouble} />
        </li>
      ))}
    </ul>
  )
}

/** Names the most severe data loss bug and only counts the others, which the table's popover lists. */
function VersionTroubleLine({ trouble }: { trouble: VersionTrouble }) {
  const { version, members, losing, others, fixedIn, fixedCount } = trouble
  const remedy = fixedIn === null ? 'No patch release has a fix' : `${fixedIn} fixes ${fixedCount}`
  const who = `${version}${members === null ? '' : ` (${members})`}`
  const [gravest] = losing
  if (gravest === undefined) {
    return (
      <Status tone="warn">
        {who} has {plural(others.length, 'known bug')}. {remedy}
      </Status>
    )
  }
  return (
    <Status tone="critical">
      <b>{who} may lose data</b> because of {plural(losing.length, 'known bug')}
      {others.length === 0 ? '' : ` and has ${others.length} more`}. {remedy}. Most severe: {gravest.title}
    </Status>
  )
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
