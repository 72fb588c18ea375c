import type { RecoveryMember } from '../../contract'
import { distinctName, type Identified, identityChecks, sharedIdentity } from '../../format/sharedIdentity'

/** Keeps a plan from confusing members that have the same name or client URL. */

type Candidate = Identified & Pick<RecoveryMember, 'state'> & { readonly listedName?: string }

/** Steps, files and option IDs are named after the members, so their names must be unique. */
export const withDistinctNames = <One extends Candidate>(members: readonly One[]): One[] =>
  members.map((one) => {
    const name = distinctName(one, members)
    return name === one.name ? one : { ...one, name, listedName: one.name }
  })

const asListed = (members: readonly Candidate[]) => members.map((one) => ({ ...one, name: one.listedName ?? one.name }))

/** Whether stopping a member could stop a responding voter instead. A host that is gone gets no steps. */
export function isAmbiguous(candidates: readonly Candidate[]): boolean {
  const members = asListed(candidates).filter(({ state }) => state !== 'gone')
  const voters = members.filter(({ state, isLearner }) => state === 'responding' && !isLearner)
  return members.some((one) => sharedIdentity(one, voters, candidates) !== null)
}

export function namesakeNotes(candidates: readonly Candidate[], isPlanned: boolean): string[] {
  const members = asListed(candidates)
  const facts = members.flatMap((one, at) => sharedIdentity(one, members.slice(at + 1), members) ?? [])
  const renamed =
    'The plan adds the ID to a name that is not unique. Find the host of such a member by its peer URL, and give it a name of its own before you start it.'
  const withheld =
    'No rebuild or restore is offered, because a step for one of these members could stop a responding voter instead. If the host of one will not return, give its ID to --gone.'
  return [
    ...facts,
    ...(candidates.some(({ listedName }) => listedName !== undefined) ? [renamed] : []),
    ...(isPlanned && isAmbiguous(candidates) ? [withheld, ...identityChecks] : []),
  ]
}
