import type { Member } from '../../contract'

/**
 * Gives each member the facts of its newest response, which stay when it falls silent. A member that was restarted
 * without a quorum serves no status, so these facts are the only way to find the member with the newest data.
 */
export function withLastKnown(members: readonly Member[], previous: readonly Member[]): Member[] {
  return members.map((member) => {
    const before = previous.find(({ id }) => id === member.id)
    // A member keeps its last status through one missed poll, in which it has already lost its role.
    const isNew = member.seenAt !== before?.lastKnown?.at
    // A status document of an earlier release has no `lastKnown`, but it can have the member's last response.
    const lastKnown = (isNew ? factsOf(member) : undefined) ?? before?.lastKnown ?? (before && factsOf(before))
    return lastKnown ? { ...member, lastKnown, seenAt: member.seenAt ?? lastKnown.at } : member
  })
}

function factsOf(member: Member): Member['lastKnown'] {
  const { seenAt, raftIndex, revision, version, dbSizeBytes } = member
  if (seenAt === null || (revision === null && raftIndex === null)) return undefined
  const role = member.isLeader ? 'leader' : member.isLearner ? 'learner' : member.healthy ? 'follower' : 'no leader'
  return { at: seenAt, role, raftIndex, revision, version, dbSizeBytes }
}
