import type { Cluster } from './cluster'
import type { Member } from './member'

/** The only definition of member health and quorum. The API, the UI, `/metrics` and alerts all use it. */

export type MemberHealth = 'healthy' | 'unhealthy' | 'unknown'

export function healthOf({ healthy, observed }: Pick<Member, 'healthy' | 'observed'>): MemberHealth {
  if (healthy) return 'healthy'
  return observed ? 'unhealthy' : 'unknown'
}

/**
 * Counts the current voting members. A member that was added but has not started counts, as it does for etcd.
 * `readOk` is the result of the latest linearizable reads, or null if none was attempted.
 */
export function quorumOf(
  members: readonly Pick<Member, 'healthy' | 'observed' | 'isLearner' | 'latencyMs'>[],
  readOk: boolean | null,
): Cluster['quorum'] {
  const voters = members.filter((member) => !member.isLearner)
  const count = (health: MemberHealth) => voters.filter((member) => healthOf(member) === health).length
  const [healthy, unhealthy, unknown] = [count('healthy'), count('unhealthy'), count('unknown')]
  const needed = voters.length === 0 ? 0 : Math.floor(voters.length / 2) + 1
  const responding = voters.filter((member) => member.latencyMs !== null).length
  const tolerates = Math.max(0, healthy - needed)
  return { state: stateOf(), voters: voters.length, healthy, unknown, responding, needed, tolerates }

  function stateOf(): Cluster['quorum']['state'] {
    // A linearizable read needs a majority, so it confirms quorum even if most members are unreachable from here.
    if (healthy > 0 && (readOk ?? healthy >= needed)) return 'available'
    if (healthy + unknown < needed) return 'lost'
    // Behind a load balancer, the only evidence may be one member that has no leader and cannot serve reads.
    return readOk === false && healthy === 0 && unhealthy > 0 ? 'lost' : 'unknown'
  }
}

/** Whether the cluster has a leader. Returns null if there is no evidence either way. */
export function hasLeader({ leader, quorum, dbSizeBytes }: Pick<Cluster, 'leader' | 'quorum' | 'dbSizeBytes'>) {
  if (leader !== null) return true
  if (quorum.state === 'lost') return false
  // A known size means that Status or /metrics responded, and both would have named a leader if there were one.
  if (dbSizeBytes !== null) return false
  return quorum.state === 'available' ? true : null
}
