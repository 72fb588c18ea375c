import type { Incident, IncidentFault } from '../contract'
import { memberName } from '../core/cluster/memberName'
import { timeOf } from '../core/time/instant'
import { lastingFaults } from '../format/incidentFaults'
import { endOfAll, type Present, type Subject } from '../members/endOf'

/** Applies the members' present states to the faults of an incident. What a detector finds cannot end such a fault. */

/** A cluster that cannot be reached is seen to work once it shows a quorum. */
export const isAboutQuorum = ({ id }: Pick<IncidentFault, 'id'>) => id === 'quorum-lost' || id === 'unreachable'

/** Returns nothing for a fault that only its detector can judge, such as a slow disk. */
export function subjectsOf({ id, kind, members, memberIds = {}, alarm }: IncidentFault): Subject[] {
  if (isAboutQuorum({ id })) return [{ kind: 'quorum' }]
  if (id === 'quota-exceeded') return [{ kind: 'alarm', type: 'NOSPACE' }]
  const absent = kind === 'other' ? Object.keys(memberIds) : members
  return [
    ...absent.map((name): Subject => ({ kind: 'member', id: memberIds[name], name })),
    ...(alarm === undefined ? [] : [{ kind: 'alarm', type: alarm } as const]),
  ]
}

export const hasSubject = (fault: IncidentFault) => subjectsOf(fault).length > 0

/** Returns the faults that make an incident critical: those of the whole cluster, or else those of its first cause. */
export function criticalFaultsOf({ faults = [], causes: [first] }: Pick<Incident, 'faults' | 'causes'>) {
  const ofCluster = faults.filter((fault) => subjectsOf(fault).some(({ kind }) => kind !== 'member'))
  if (ofCluster.length > 0) return ofCluster
  return faults.filter((fault) => hasSubject(fault) && fault.members.some((name) => first?.members.includes(name)))
}

/** Returns the faults of the members that an incident's title names. That of a lost quorum names none. */
export function faultsOfTitle({ faults = [], causes: [first] }: Pick<Incident, 'faults' | 'causes'>) {
  if (first === undefined || first.kind === 'quorum-lost') return []
  return faults.filter((fault) => !isAboutQuorum(fault) && fault.members.some((name) => first.members.includes(name)))
}

/** Returns the faults as they are now. One that lasted in `known` stays, whether or not it was found again. */
export function withPresentEnds(
  found: readonly IncidentFault[],
  present: Present | null,
  nowMs: number,
  known: readonly IncidentFault[] = [],
): IncidentFault[] {
  const lasted = lastingFaults(known).filter(hasSubject)
  const lost = lasted
    .filter(({ id }) => !found.some((fault) => fault.id === id))
    .map((fault) => ({ ...fault, to: timeOf(nowMs), isEndUnseen: true }))
  return [...found, ...lost].map((one) => {
    // A removal is final, even if contact is lost afterwards.
    const removal = known.find(({ id, to, isRemoved }) => id === one.id && isRemoved && to !== null && one.from <= to)
    // A finding without a subject, such as a restart loop, can go on with a successor of the same name.
    const hasSuccessor = present?.members.some((member) => one.members.includes(memberName(member)))
    if (removal !== undefined && (hasSubject(one) || !hasSuccessor)) return removal
    const before = lasted.find(({ id }) => id === one.id)
    const fault = before && !hasSubject(one) ? { ...one, memberIds: memberIdsOf(before) } : one
    if (!hasSubject(fault) || (fault.to !== null && !fault.isEndUnseen && before === undefined)) return fault
    const end = endOfAll(subjectsOf(fault), present)
    if (end === 'unknowable') return fault
    const { isEndUnseen: _, ...seen } = fault
    if (end === 'lasts') return { ...seen, to: null }
    // A finding such as a restart loop goes on while its member works.
    if (fault.kind === 'other' && fault.to === null && !isAboutQuorum(fault)) return fault
    return { ...seen, to: fault.to ?? timeOf(nowMs), ...(end === 'removed' && { isRemoved: true }) }
  })
}

/** Ends the faults that a closing incident has left open, if their members are seen to work. `to` is its end. */
export function withSeenEnds(faults: readonly IncidentFault[], present: Present, to: string): IncidentFault[] {
  return faults.map((fault) => {
    const named = fault.members.map((name): Subject => ({ kind: 'member', id: fault.memberIds?.[name], name }))
    const isSeen =
      fault.to === null && endOfAll([{ kind: 'quorum' }, ...named, ...subjectsOf(fault)], present) === 'works'
    return isSeen ? { ...fault, to } : fault
  })
}

const memberIdsOf = (fault: IncidentFault) =>
  Object.fromEntries(subjectsOf(fault).flatMap((one) => (one.kind === 'member' ? [[one.name, one.id ?? '']] : [])))
