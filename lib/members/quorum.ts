import { hasTooFewVoters } from '../contract/clusters/quorum'
import type { MemberState } from './observations'

export { quorumSize } from '../contract/clusters/quorum'

/**
 * Judges the quorum by the states of all voters. An unobserved voter is undefined. The quorum is `lost` if too few
 * voters can still have a leader. It is `doubtful` if those that respond have no leader and the rest are unobserved.
 */
export function quorumLoss(voters: readonly (MemberState | undefined)[]): 'lost' | 'doubtful' | null {
  const failed = voters.filter((state) => state === 'down' || state === 'no-leader').length
  if (hasTooFewVoters(voters.length, failed)) return 'lost'
  const hasLeader = voters.some((state) => state === 'leader' || state === 'follower')
  return voters.includes('no-leader') && !hasLeader ? 'doubtful' : null
}
