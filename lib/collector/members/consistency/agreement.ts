import type { Member, Restriction } from '../../../contract'
import { grantRootCommand } from '../../../format/etcdctl'
import type { RevisionDifference } from './revisionCheck'

/** Whether a member's data matches the majority, by revision and, where permitted, by hash. */

export interface Agreement {
  /** Null until something has been compared. */
  readonly agrees: boolean | null
  /** Describes the difference, without a final period. Null if there is none. */
  readonly difference: string | null
}

export interface ComparisonResults {
  readonly hashes: ReadonlyMap<string, NonNullable<Member['hash']>>
  readonly differences: readonly RevisionDifference[]
  /** Members whose revisions were compared. */
  readonly revisions: ReadonlySet<string>
}

export function agreementOf(
  id: string,
  members: readonly Pick<Member, 'id' | 'name'>[],
  { hashes, differences, revisions }: ComparisonResults,
): Agreement {
  const own = differences.filter(({ ahead, behind }) => ahead === id || behind === id)
  const compared = members.filter((member) => revisions.has(member.id)).length
  const [first] = own
  // Mark this member as differing only if it and the members that match it are not a majority of those compared.
  if (first !== undefined && (compared - own.length) * 2 <= compared) {
    return { agrees: false, difference: describeRevisionDifference(first, id, members) }
  }
  const hash = hashes.get(id)
  if (hash?.agrees === false) {
    return { agrees: false, difference: `Its data at revision ${hash.revision} differs from the other members` }
  }
  const revisionsAgree = revisions.has(id) && compared > 1 ? true : null
  return { agrees: hash?.agrees ?? revisionsAgree, difference: null }
}

function describeRevisionDifference(
  { ahead, aheadRevision, behind, behindRevision }: RevisionDifference,
  id: string,
  members: readonly Pick<Member, 'id' | 'name'>[],
): string {
  const nameOf = (wanted: string) => members.find((member) => member.id === wanted)?.name || wanted
  const [own, other, otherRevision] =
    id === ahead ? [aheadRevision, behind, behindRevision] : [behindRevision, ahead, aheadRevision]
  return `After the same raft entries it is at revision ${own}, and ${nameOf(other)} at ${otherRevision}`
}

/** Lists the checks that this user lacks permission for, each with the command that grants it. */
export function comparisonRestrictions(
  hashesDenied: boolean,
  alarmsDenied: boolean,
  user: string | undefined,
): Restriction[] {
  const remedy = user === undefined ? null : grantRootCommand(user)
  const hashes = 'Hash checks require the root role, so members are compared by revision only'
  const alarms = 'Alarms may be missing, because Status requires the root role on this cluster'
  return [...(hashesDenied ? [{ what: hashes, remedy }] : []), ...(alarmsDenied ? [{ what: alarms, remedy }] : [])]
}
