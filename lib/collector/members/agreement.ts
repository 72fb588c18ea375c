import type { Member, Restriction } from '../../contract'
import type { RevisionDifference } from './revisionCheck'

/** Whether each member holds what the majority holds, of everything that was compared: revisions, and hashes where allowed. */

export interface Agreement {
  /** Null while nothing was compared. */
  readonly agrees: boolean | null
  /** One sentence, without a full stop, on what sets it apart; null while nothing does. */
  readonly difference: string | null
}

export interface Compared {
  readonly hashes: ReadonlyMap<string, NonNullable<Member['hash']>>
  readonly differences: readonly RevisionDifference[]
  /** Members whose revisions were compared. */
  readonly revisions: ReadonlySet<string>
}

export function agreementOf(
  id: string,
  members: readonly Pick<Member, 'id' | 'name'>[],
  { hashes, differences, revisions }: Compared,
): Agreement {
  const own = differences.filter(({ ahead, behind }) => ahead === id || behind === id)
  const compared = members.filter((member) => revisions.has(member.id)).length
  const [first] = own
  // Who differs from one only is still with the majority, where there is one.
  if (first !== undefined && (compared - own.length) * 2 <= compared) {
    return { agrees: false, difference: revisionWords(first, id, members) }
  }
  const hash = hashes.get(id)
  if (hash?.agrees === false) {
    return { agrees: false, difference: `Its data at revision ${hash.revision} differs from the other members` }
  }
  const told = revisions.has(id) && compared > 1 ? true : null
  return { agrees: hash?.agrees ?? told, difference: null }
}

function revisionWords(
  { ahead, aheadRevision, behind, behindRevision }: RevisionDifference,
  id: string,
  members: readonly Pick<Member, 'id' | 'name'>[],
): string {
  const nameOf = (wanted: string) => members.find((member) => member.id === wanted)?.name || wanted
  const [own, other, otherRevision] =
    id === ahead ? [aheadRevision, behind, behindRevision] : [behindRevision, ahead, aheadRevision]
  return `After the same raft entries it is at revision ${own}, and ${nameOf(other)} at ${otherRevision}`
}

/** What of it this user is not allowed to see, each with the command that would show it. */
export function comparisonRestrictions(
  hashesDenied: boolean,
  alarmsDenied: boolean,
  user: string | undefined,
): Restriction[] {
  const remedy = user === undefined ? null : `etcdctl user grant-role ${user} root`
  const hashes = 'Hash checks require the root role, so members are compared by revision only'
  const alarms = 'Alarms may be missing, because Status requires the root role on this cluster'
  return [...(hashesDenied ? [{ what: hashes, remedy }] : []), ...(alarmsDenied ? [{ what: alarms, remedy }] : [])]
}
