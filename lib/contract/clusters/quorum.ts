import type { Cluster } from './cluster'
import type { Member } from './member'

/** Current member health and quorum, for the API, the UI, `/metrics` and alerts. `lib/members` judges past times. */

export const quorumSize = (voters: number) => Math.floor(voters / 2) + 1

/** Whether too few voters are left. A voter whose state is unknown has not failed. */
export const hasTooFewVoters = (voters: number, failed: number) => failed > 0 && voters - failed < quorumSize(voters)

export type MemberHealth = 'healthy' | 'degraded' | 'unhealthy' | 'unknown'

export function healthOf(
  member: Pick<Member, 'healthy' | 'observed'> & Partial<Pick<Member, 'degraded'>>,
): MemberHealth {
  if (member.healthy) return member.degraded ? 'degraded' : 'healthy'
  return member.observed ? 'unhealthy' : 'unknown'
}

export type MemberRole = 'leader' | 'follower' | 'learner' | 'no leader' | 'down' | 'unknown'

/** `isLeaderKnown` is false if etcd does not identify the leader. No member can then be reported as a follower. */
export function roleOf(member: Member, isLeaderKnown: boolean): MemberRole {
  if (member.isLeader) return 'leader'
  if (healthOf(member) === 'unhealthy')
    return member.latencyMs === null && member.revision === null ? 'down' : 'no leader'
  if (member.isLearner) return 'learner'
  return member.healthy && isLeaderKnown ? 'follower' : 'unknown'
}

/** The collector reports this restriction if it cannot know how many members there are. */
export const memberListDeniedMessage =
  'The number of members is unknown, because this etcd version requires the root role for the member list. Upgrade to etcd 3.5.29, 3.6.10 or later, or grant the role'

/** Like {@link memberListDeniedMessage}, for members that are known only from their metrics. */
export const unscrapedMembersMessage = 'The number of members is unknown, because some have never been scraped'

export const hasPartialMemberList = ({ restrictions }: { readonly restrictions: readonly { what: string }[] }) =>
  restrictions.some(({ what }) => what === memberListDeniedMessage || what === unscrapedMembersMessage)

/** False if only the API server is observed, which exposes no members or leader changes. */
export const hasMemberData = ({ source, prometheus, quorum }: Pick<Cluster, 'source' | 'prometheus' | 'quorum'>) =>
  source === 'etcd' || prometheus !== undefined || quorum.voters > 0

/** The log alone can also show an incident. */
export const hasIncidentData = (cluster: Pick<Cluster, 'source' | 'prometheus' | 'quorum' | 'readsLog'>) =>
  hasMemberData(cluster) || cluster.readsLog === true

/**
 * Counts the current voting members. Like etcd, it includes a member that was added but has not started. A degraded
 * member still votes, so it counts as healthy. `readOk` is the result of the latest linearizable reads, or null if none
 * was attempted. `isPartial` means that the member list may be incomplete, so only a read can confirm quorum.
 */
export function quorumOf(
  members: readonly Pick<Member, 'healthy' | 'observed' | 'isLearner' | 'latencyMs'>[],
  readOk: boolean | null,
  isPartial = false,
): Cluster['quorum'] {
  const voters = members.filter((member) => !member.isLearner)
  const count = (health: MemberHealth) => voters.filter((member) => healthOf(member) === health).length
  const [healthy, unhealthy, unknown] = [count('healthy') + count('degraded'), count('unhealthy'), count('unknown')]
  const needed = voters.length === 0 ? 0 : quorumSize(voters.length)
  const responding = voters.filter((member) => member.latencyMs !== null).length
  const tolerates = isPartial ? 0 : Math.max(0, healthy - needed)
  return {
    state: stateOf(),
    voters: voters.length,
    healthy,
    unknown,
    responding,
    needed,
    tolerates,
    ...(isPartial && { isPartial }),
  }

  function stateOf(): Cluster['quorum']['state'] {
    // A linearizable read needs a majority, so it confirms quorum even if most members are unreachable from here.
    if (healthy > 0 && (readOk ?? (!isPartial && healthy >= needed))) return 'available'
    if (isPartial) return 'unknown'
    if (hasTooFewVoters(voters.length, unhealthy)) return 'lost'
    // Behind a load balancer, the only evidence may be one member that has no leader and cannot serve reads.
    return readOk === false && healthy === 0 && unhealthy > 0 ? 'lost' : 'unknown'
  }
}

/** Whether the cluster has a leader. Returns null if there is no evidence either way. */
export function hasLeader({
  leader,
  quorum,
  dbSizeBytes,
  source,
}: Pick<Cluster, 'source' | 'leader' | 'quorum' | 'dbSizeBytes'>) {
  if (leader !== null) return true
  if (quorum.state === 'lost') return false
  // A known database size means that a member answered Status or /metrics. If the cluster had a leader, that response
  // would have reported it. A follower that is only scraped does not name its leader.
  if (dbSizeBytes !== null && source !== 'apiserver') return false
  return quorum.state === 'available' ? true : null
}
