import { newestValue } from '@/app/_charts/prepareSeries'
import type { SteadyCluster } from '@/app/_client/queries'
import { type Cluster, healthOf, type Member, type SeriesAnswer, wholeCluster } from '@/lib/contract/plain'
import { inOrder, memberName } from './memberNames'
import { memberSeries } from './prepareMemberSeries'

/** A row of the members table: what the member says now beside what its metrics say. Pure. */

export interface MemberRow {
  readonly member: Member
  /** Unknown while no collector looks: what it said last is no news of the member. */
  readonly role: 'leader' | 'learner' | 'follower' | 'down' | 'unknown'
  /** RFC 3339; of a leader, when it is known. */
  readonly since: string | null
  /** Entries behind the newest of all members; null when it does not answer. */
  readonly raftLag: bigint | null
  /** Entries written to its log and not yet applied. */
  readonly applyLag: bigint | null
  readonly fsyncSeconds: number | null
  readonly commitSeconds: number | null
  readonly roundTripSeconds: number | null
  /** Its own, and those of the whole cluster; null while they cannot be known. */
  readonly alarms: readonly Cluster['alarms'][number]['type'][] | null
}

export interface MemberMetrics {
  readonly fsync: SeriesAnswer | undefined
  readonly commit: SeriesAnswer | undefined
  readonly roundTrip: SeriesAnswer | undefined
}

export function prepareMembers(
  cluster: SteadyCluster,
  given: readonly Member[],
  metrics: MemberMetrics,
  leaderSince: string | null,
): readonly MemberRow[] {
  const members = inOrder(given)
  const newest = newestIndex(members)
  const [fsync, commit, roundTrip] = [metrics.fsync, metrics.commit, metrics.roundTrip].map((answer) =>
    memberSeries(answer, members).map((series) => newestValue(series)),
  )
  return members.map((member, index) => ({
    member,
    role: cluster.state === 'stopped' ? 'unknown' : roleOf(member),
    since: member.isLeader ? leaderSince : null,
    raftLag: behind(newest, member.raftIndex),
    applyLag: member.raftIndex === null ? null : behind(BigInt(member.raftIndex), member.raftAppliedIndex),
    fsyncSeconds: now(member, fsync?.[index]),
    commitSeconds: now(member, commit?.[index]),
    roundTripSeconds: now(member, roundTrip?.[index]),
    alarms: alarmsOn(member, cluster),
  }))
}

function alarmsOn(member: Member, { alarms, alarmsKnown }: SteadyCluster): MemberRow['alarms'] {
  const raised = alarms.filter(({ memberId }) => memberId === member.id || memberId === wholeCluster)
  return raised.length === 0 && !alarmsKnown ? null : [...new Set(raised.map(({ type }) => type))]
}

/** What a member measured last says nothing about now once it does not answer. */
const now = (member: Member, value: number | null | undefined) => (member.latencyMs === null ? null : (value ?? null))

function roleOf(member: Member): MemberRow['role'] {
  if (member.isLeader) return 'leader'
  if (member.latencyMs === null) return healthOf(member) === 'unhealthy' ? 'down' : 'unknown'
  return member.isLearner ? 'learner' : 'follower'
}

function newestIndex(members: readonly Member[]): bigint | null {
  return members.reduce<bigint | null>((newest, { raftIndex }) => {
    if (raftIndex === null) return newest
    const index = BigInt(raftIndex)
    return newest === null || index > newest ? index : newest
  }, null)
}

/** Members are asked one after another: one asked earlier is not "ahead", so a lag is never negative. */
function behind(newest: bigint | null, index: string | null): bigint | null {
  if (newest === null || index === null) return null
  const lag = newest - BigInt(index)
  return lag < 0n ? 0n : lag
}

/**
 * A data loss bug that a patch release fixes, or any in a version older than 3.4. A bug that even the latest patch
 * release still has is listed, but does not make the version critical.
 */
export function needsPatch(version: string, { losesData, fixedIn }: Member['knownBugs'][number]): boolean {
  return losesData && (line(fixedIn) === line(version) || byNumber(version, '3.4') < 0)
}

export interface VersionTrouble {
  readonly version: string
  /** Who runs it, where not all do. */
  readonly members: string | null
  readonly losing: readonly Member['knownBugs'][number][]
  readonly others: readonly Member['knownBugs'][number][]
  /** The patch release that fixes the most of them, and how many. Null if all need a newer minor version. */
  readonly fixedIn: string | null
  readonly fixedCount: number
}

/** One for each version that runs and has known faults: in the middle of an upgrade there are several. */
export function versionTroubles(members: readonly Member[]): readonly VersionTrouble[] {
  const running = members.filter((member) => member.version !== null)
  const versions = [...new Set(running.map((member) => member.version ?? ''))].sort(byNumber)
  return versions.flatMap((version) => {
    const own = running.filter((member) => member.version === version)
    const bugs = own[0]?.knownBugs ?? []
    if (bugs.length === 0) return []
    const patches = bugs.map((bug) => bug.fixedIn).filter((release) => line(release) === line(version))
    return [
      {
        version,
        members: versions.length === 1 ? null : own.map(memberName).join(', '),
        losing: bugs.filter((bug) => needsPatch(version, bug)),
        others: bugs.filter((bug) => !needsPatch(version, bug)),
        fixedIn: patches.toSorted(byNumber).at(-1) ?? null,
        fixedCount: patches.length,
      },
    ]
  })
}

const line = (release: string) => release.split('.', 2).join('.')

/** Versions part by part as numbers: 3.10 is above 3.9. */
const byNumber = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true })
