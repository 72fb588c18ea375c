import type { ClusterSettings } from '../../../config/settings'
import { type Member, quorumSize, type Restriction } from '../../../contract'
import { listText } from '../../../core/text/listText'
import { grantRootCommand } from '../../../format/etcdctl'
import { areComparable } from './hashCheck'
import type { RevisionDifference } from './revisionCheck'

/** Whether a member's data matches that of a majority of the voters, by revision and, where permitted, by hash. */

export interface Agreement {
  /** Null until something has been compared, and while no majority decides. */
  readonly agrees: boolean | null
  readonly isDisputed: boolean
  /** Describes the difference, without a final period. Null if there is none. */
  readonly difference: string | null
}

export interface ComparisonResults {
  readonly hashes: ReadonlyMap<string, NonNullable<Member['hash']>>
  readonly differences: readonly RevisionDifference[]
  /** Members whose revisions were compared. */
  readonly revisions: ReadonlySet<string>
}

/** `status` is null while the member does not respond. */
type Compared = Pick<Member, 'id' | 'name' | 'isLearner'> & { readonly status: object | null }

export function agreementOf(id: string, members: readonly Compared[], results: ComparisonResults): Agreement {
  const hash = results.hashes.get(id)
  const byRevision = revisionAgreement(id, members, results)
  if (hash?.agrees === false) {
    const difference =
      byRevision.difference ?? `Its data at revision ${hash.revision} differs from that of the majority`
    return { agrees: false, isDisputed: false, difference }
  }
  if (hash?.dispute !== undefined) {
    const rivals = members.filter((one) => {
      const other = results.hashes.get(one.id)
      return other !== undefined && areComparable(hash, other) && other.value !== hash.value
    })
    const names = listText(rivals.map((one) => one.name || one.id)) || 'another member'
    return {
      agrees: null,
      isDisputed: true,
      difference: `Its data at revision ${hash.revision} differs from that of ${names}`,
    }
  }
  return byRevision.difference === null ? { ...byRevision, agrees: hash?.agrees ?? byRevision.agrees } : byRevision
}

function revisionAgreement(
  id: string,
  members: readonly Compared[],
  { differences, revisions }: ComparisonResults,
): Agreement {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const needed = quorumSize(voters.length)
  const differencesOf = (one: string) =>
    differences.filter(({ ahead, behind }) =>
      voters.some((other) => (ahead === one && behind === other.id) || (behind === one && ahead === other.id)),
    )
  // A silent member shows no difference, which must not count as siding with everyone.
  const witnesses = voters.filter(
    (one) => (revisions.has(one.id) && one.status !== null) || differencesOf(one.id).length > 0,
  )
  const isWithMajority = (one: string) => witnesses.length - differencesOf(one).length >= needed
  const [first] = differencesOf(id)
  if (first === undefined || isWithMajority(id)) {
    const isCompared = revisions.has(id) && members.filter((one) => revisions.has(one.id)).length > 1
    return { agrees: isCompared ? true : null, isDisputed: false, difference: null }
  }
  const isOutvoted = witnesses.filter((one) => isWithMajority(one.id)).length >= needed
  return {
    agrees: isOutvoted ? false : null,
    isDisputed: !isOutvoted,
    difference: describeRevisionDifference(first, id, members),
  }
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
  { endpoints, auth }: ClusterSettings,
): Restriction[] {
  const remedy = auth ? grantRootCommand(endpoints, auth.user) : null
  const hashes = 'Hash checks require the root role, so members are compared by revision only'
  const alarms = 'Alarms may be missing, because Status requires the root role on this cluster'
  return [...(hashesDenied ? [{ what: hashes, remedy }] : []), ...(alarmsDenied ? [{ what: alarms, remedy }] : [])]
}
