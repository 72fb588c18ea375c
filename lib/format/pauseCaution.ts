import { type Member, quorumSize } from '../contract/plain'
import { listText } from '../core/text/listText'

export type Voter = Pick<Member, 'name' | 'displayName' | 'isLearner' | 'healthy' | 'observed'>

export interface PauseCaution {
  /** `restore` if a member has to be repaired first, and `warn` if the cluster has no member to spare anyway. */
  readonly kind: 'restore' | 'warn'
  readonly text: string
}

/** Returns what must precede a step that pauses or stops a member, or null if the quorum survives that step. */
export function pauseCaution(members: readonly Voter[]): PauseCaution | null {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const missing = voters.filter(({ healthy }) => !healthy)
  const needed = quorumSize(voters.length)
  if (voters.length === 0 || voters.length - missing.length > needed) return null
  if (missing.length === 0) return { kind: 'warn', text: 'The cluster serves nothing while a member pauses.' }
  const names = listText(missing.map(({ name, displayName = name }) => displayName || 'the new member'))
  if (missing.every(({ observed }) => !observed))
    return { kind: 'restore', text: `First check that ${names} ${missing.length === 1 ? 'is' : 'are'} healthy.` }
  if (voters.length - missing.length < needed) return { kind: 'restore', text: 'First restore the quorum.' }
  return { kind: 'restore', text: `First restore ${names}, or pausing another member costs the quorum.` }
}
