import { newestValue } from '@/app/_charts/prepareSeries'
import type { SteadyCluster } from '@/app/_client/queries'
import {
  type Cluster,
  clusterWideMemberId,
  type Member,
  type MemberRole,
  roleOf,
  type SeriesResponse,
} from '@/lib/contract/plain'
import { sortMembers } from './memberNames'
import { memberSeries } from './prepareMemberSeries'

/** A row of the members table, which combines a member's current status with its metrics. */
export interface MemberRow {
  readonly member: Member
  /** `unknown` while no collector is running, because the last status may be out of date. */
  readonly role: MemberRole
  /** When the member became leader, as an RFC 3339 time. Null for other members, or if it is unknown. */
  readonly since: string | null
  /** How many entries the member is behind the cluster's highest Raft index. Null if the member does not respond. */
  readonly raftLag: bigint | null
  /** The number of entries in the member's Raft log that it has not applied yet. */
  readonly applyLag: bigint | null
  readonly fsyncSeconds: number | null
  readonly commitSeconds: number | null
  readonly roundTripSeconds: number | null
  /** Alarms on this member or on the whole cluster. Null while alarms cannot be read. */
  readonly alarms: readonly Cluster['alarms'][number]['type'][] | null
}

export interface MemberMetrics {
  readonly fsync: SeriesResponse | undefined
  readonly commit: SeriesResponse | undefined
  readonly roundTrip: SeriesResponse | undefined
}

export function prepareMembers(
  cluster: SteadyCluster,
  unsorted: readonly Member[],
  metrics: MemberMetrics,
  leaderSince: string | null,
): readonly MemberRow[] {
  const members = sortMembers(unsorted)
  const newest = newestIndex(members)
  const [fsync, commit, roundTrip] = [metrics.fsync, metrics.commit, metrics.roundTrip].map((response) =>
    memberSeries(response, members).map((series) => newestValue(series)),
  )
  return members.map((member, index) => ({
    member,
    role: cluster.state === 'stopped' ? 'unknown' : roleOf(member, cluster.leader !== null),
    since: member.isLeader ? leaderSince : null,
    raftLag: lagBehind(newest, member.raftIndex),
    applyLag: member.raftIndex === null ? null : lagBehind(BigInt(member.raftIndex), member.raftAppliedIndex),
    fsyncSeconds: currentValue(member, fsync?.[index]),
    commitSeconds: currentValue(member, commit?.[index]),
    roundTripSeconds: currentValue(member, roundTrip?.[index]),
    alarms: alarmsOn(member, cluster),
  }))
}

function alarmsOn(member: Member, { alarms, alarmsKnown }: SteadyCluster): MemberRow['alarms'] {
  const raised = alarms.filter(({ memberId }) => memberId === member.id || memberId === clusterWideMemberId)
  return raised.length === 0 && !alarmsKnown ? null : [...new Set(raised.map(({ type }) => type))]
}

/** Discards the last measurement of a member that does not respond, because it is no longer current. */
const currentValue = (member: Member, value: number | null | undefined) =>
  member.latencyMs === null ? null : (value ?? null)

function newestIndex(members: readonly Member[]): bigint | null {
  return members.reduce<bigint | null>((newest, { raftIndex }) => {
    if (raftIndex === null) return newest
    const index = BigInt(raftIndex)
    return newest === null || index > newest ? index : newest
  }, null)
}

/** Members are polled at slightly different times, so a negative lag is clamped to zero. */
function lagBehind(newest: bigint | null, index: string | null): bigint | null {
  if (newest === null || index === null) return null
  const lag = newest - BigInt(index)
  return lag < 0n ? 0n : lag
}
