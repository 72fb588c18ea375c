import type {
  ClusterSnapshot,
  ForeignEndpoint,
  LostSight,
  Member,
  Restriction,
  UnreadableResource,
} from '../../contract'
import { asShown } from '../../core/cluster/memberName'
import { maxBigInt } from '../../core/int64'
import { knownBugs } from '../../doctor/knownBugs'
import { compareVersions } from '../../etcd'
import { currentLeader, type LeaderState } from '../../members/polls/leaderDerivation'
import type { ClusterAlarms } from './alarms'
import { type Agreement, agreementOf, type ComparisonResults } from './consistency/agreement'
import { type ClusterObservation, headOf, healthFields, type KnownMember } from './polling/knownMembers'

/** The current state of a cluster's members. Unknown values are null, never estimated. */
export interface MembersView extends ClusterAlarms {
  /** The ID that the members report. If it differs from the epoch's, the cluster was restored or replaced. */
  readonly clusterId: string | null
  /** The lowest version among the responding members. */
  readonly version: string | null
  /** Null if there is no leader. `sinceMs` is null if it was already the leader at the first poll. */
  readonly leader: { readonly memberId: string; readonly name: string; readonly sinceMs: number | null } | null
  readonly raftTerm: bigint | null
  /** The newest revision that a majority of members has reached. */
  readonly revision: bigint | null
  readonly compactRevision: bigint | null
  /** Whether linearizable reads succeed. Null before the first attempt. */
  readonly healthy: boolean | null
  readonly members: readonly Member[]
  readonly foreign: readonly ForeignEndpoint[]
  /** Information that this cluster does not expose to the collector, without duplicates. */
  readonly restrictions: readonly Restriction[]
  /** Only an API server source sets it. */
  readonly storage?: ClusterSnapshot['storage']
  /** Only an API server source sets it, while it observes no member. */
  readonly lastObserved?: ClusterSnapshot['lastObserved']
  /** The known members whose state the newest scrapes do not show. Only an API server source sets it. */
  readonly unscraped?: LostSight | null
  /** Only an API server source sets it. */
  readonly unreadable?: readonly UnreadableResource[]
  readonly error: string | null
}

/** Data that does not come from Status, by member ID. */
export interface MemberExtras {
  readonly seenMs: ReadonlyMap<string, number>
  readonly quotaBytes: ReadonlyMap<string, number>
  readonly compared: ComparisonResults
  readonly degradationOf: (member: KnownMember) => Pick<Member, 'degraded' | 'readLatencyMs'>
}

export interface ViewInput {
  readonly observed: ClusterObservation
  readonly leader: LeaderState | null
  readonly healthy: boolean | null
  readonly readError: string | null
  readonly compactRevision: bigint | null
  readonly extras: MemberExtras
  readonly alarms: ClusterAlarms
  readonly restrictions: readonly Restriction[]
}

export function membersView(input: ViewInput): MembersView {
  const { observed, leader, healthy } = input
  const statuses = observed.members.flatMap((m) => (m.status === null ? [] : [m.status]))
  const leading = statuses.length > 0 ? currentLeader(leader) : null
  const shown = asShown(observed.members)
  const terms = statuses.map((s) => s.raftTerm)
  return {
    clusterId: observed.clusterId,
    version: lowestVersion(statuses.flatMap((s) => s.version ?? [])),
    leader: leading && {
      memberId: leading.leader.memberId,
      name: shown.find((m) => m.id === leading.leader.memberId)?.name ?? '',
      sinceMs: leading.sinceMs,
    },
    // The leader's term is preferred, because a partitioned member increments its term on its own.
    raftTerm: leading?.leader.term ?? (terms.length > 0 ? terms.reduce(maxBigInt) : null),
    revision: headOf(observed.members),
    compactRevision: input.compactRevision,
    // If no member responds, an earlier successful read no longer shows that the cluster is healthy.
    healthy: healthy === true && statuses.length === 0 ? (isAwaited(observed) ? null : false) : healthy,
    members: observed.members.map((member) => ({
      ...memberOf(member, leading, input.extras),
      ...agreementOf(member.id, shown, input.extras.compared),
    })),
    foreign: observed.foreign,
    ...input.alarms,
    restrictions: input.restrictions,
    error: clusterError(input, statuses.length),
  }
}

function memberOf(
  member: KnownMember,
  leading: ReturnType<typeof currentLeader>,
  extras: MemberExtras,
): Omit<Member, keyof Agreement> {
  const { status } = member
  const seenMs = extras.seenMs.get(member.id)
  const quotaBytes = status?.quotaBytes ?? extras.quotaBytes.get(member.id) ?? null
  return {
    id: member.id,
    name: member.name,
    ...(member.displayName && { displayName: member.displayName }),
    clientUrls: [...member.clientUrls],
    peerUrls: [...member.peerUrls],
    isLeader: leading?.leader.memberId === member.id,
    version: status?.version ?? null,
    ...healthFields(member),
    ...extras.degradationOf(member),
    latencyMs: member.latencyMs === null ? null : Math.round(member.latencyMs * 100) / 100,
    error: member.error ?? (member.healthy === false ? 'Responding, but has no leader' : null),
    raftTerm: status?.raftTerm.toString() ?? null,
    raftIndex: status?.raftIndex?.toString() ?? null,
    raftAppliedIndex: status?.raftAppliedIndex?.toString() ?? null,
    revision: status?.revision.toString() ?? null,
    dbSizeBytes: status?.dbSizeBytes ?? null,
    dbSizeInUseBytes: status?.dbSizeInUseBytes ?? null,
    // etcd reports a negative quota if it is disabled.
    quotaBytes: quotaBytes !== null && quotaBytes > 0 ? quotaBytes : null,
    noQuota: quotaBytes !== null && quotaBytes < 0,
    hash: extras.compared.hashes.get(member.id) ?? null,
    ...(member.isForeign && { isForeign: true as const }),
    seenAt: seenMs === undefined ? null : new Date(seenMs).toISOString(),
    knownBugs: status?.version == null ? [] : [...knownBugs(status.version)],
  }
}

/** True if no member has responded or timed out yet, for example during the first poll of a busy collector. */
const isAwaited = ({ members, error }: ClusterObservation) =>
  error === null && members.every(({ liveness }) => liveness === 'awaited')

function clusterError({ observed, healthy, leader, readError }: ViewInput, responding: number): string | null {
  if (responding === 0) {
    if (isAwaited(observed)) return null
    const cause = observed.error ?? observed.members.find((m) => m.error !== null)?.error
    return cause == null ? 'No member responds' : `No member responds: ${cause}`
  }
  if (leader !== null && !leader.isLeading) return 'The cluster has no leader'
  if (healthy === false) return `Linearizable reads fail: ${readError ?? 'no quorum'}`
  return observed.error
}

/** Compares numerically, so 3.10 is higher than 3.9. */
function lowestVersion(versions: readonly string[]): string | null {
  return [...versions].filter((v) => v !== '').sort(compareVersions)[0] ?? null
}
