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
import { memberName, sortMembers } from './memberNames'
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

/**
 * Whether a known bug makes this etcd version critical. That requires a bug that loses data, and one of two conditions:
 * a patch release of the same minor version fixes the bug, or the running version is older than 3.4.
 */
export function needsPatch(version: string, { losesData, fixedIn }: Member['knownBugs'][number]): boolean {
  return losesData && (minorVersion(fixedIn) === minorVersion(version) || compareVersions(version, '3.4') < 0)
}

export interface VersionBugs {
  readonly version: string
  /** The members that run this version, or null if all do. */
  readonly members: string | null
  readonly losing: readonly Member['knownBugs'][number][]
  readonly others: readonly Member['knownBugs'][number][]
  /** The patch release that fixes the most bugs. Null if every fix needs a newer minor version. */
  readonly fixedIn: string | null
  readonly fixedCount: number
}

/** Returns one entry per running version with known bugs. There can be several during an upgrade. */
export function bugsByVersion(members: readonly Member[]): readonly VersionBugs[] {
  const running = members.filter((member) => member.version !== null)
  const versions = [...new Set(running.map((member) => member.version ?? ''))].sort(compareVersions)
  return versions.flatMap((version) => {
    const own = running.filter((member) => member.version === version)
    const bugs = own[0]?.knownBugs ?? []
    if (bugs.length === 0) return []
    const patches = bugs.map((bug) => bug.fixedIn).filter((release) => minorVersion(release) === minorVersion(version))
    return [
      {
        version,
        members: versions.length === 1 ? null : own.map(memberName).join(', '),
        losing: bugs.filter((bug) => needsPatch(version, bug)),
        others: bugs.filter((bug) => !needsPatch(version, bug)),
        fixedIn: patches.toSorted(compareVersions).at(-1) ?? null,
        fixedCount: patches.length,
      },
    ]
  })
}

const minorVersion = (release: string) => release.split('.', 2).join('.')

/** Compares version components numerically, so that 3.10 sorts after 3.9. */
const compareVersions = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true })
