import { type Incident, type IncidentCause, type IncidentFault, roleOf } from '../../../contract'
import { memberName } from '../../../core/cluster/memberName'
import { listText } from '../../../core/text/listText'
import { timeOf } from '../../../core/time/instant'
import { faultIdsOf, lastingFaults } from '../../../format/incidentFaults'
import { pauseCaution } from '../../../format/pauseCaution'
import { unknownCause } from '../../../incidents/diagnose'
import { hasSubject, isAboutQuorum, withPresentEnds } from '../../../incidents/faultEnds'
import { incidentOf } from '../../../incidents/findIncidents'
import { asOfNow } from '../../../incidents/present'
import type { Present } from '../../../members/endOf'
import type { IncidentRecord, MemberStateInterval } from '../../../store'

/**
 * The stored diagnosis follows a repair only after most of a minute, so that a brief recovery changes nothing. A message
 * cannot wait for that. This file takes its title and step from the faults that last according to the members' states.
 */

export interface PresentIncident extends Incident {
  readonly faults: IncidentFault[]
  /** The faults that the title and the first cause are about. */
  readonly leading: readonly IncidentFault[]
  /** True if the members' states show that those faults have ended, and nothing else lasts. */
  readonly isRepaired: boolean
  readonly whole: Incident
}

export const isAbsence = ({ kind }: IncidentFault) => kind === 'down' || kind === 'no-leader'

/** What only a detector finds, such as a restore or a slow disk, leaves its step to be done after it has ended. */
export const isRepaired = (fault: IncidentFault) =>
  fault.to !== null && !fault.isEndUnseen && (fault.kind !== 'other' || isAboutQuorum(fault))

export function faultsOfCause(cause: IncidentCause | undefined, faults: readonly IncidentFault[]): IncidentFault[] {
  if (cause === undefined) return []
  const ids = faultIdsOf(cause)
  // A removal does not end the change that it is.
  if (cause.kind === 'membership-change' && faults.some(({ id, isRemoved }) => isRemoved && ids.includes(id))) return []
  const whole = faults.filter(({ id }) => id === ids.join())
  if (cause.kind === 'unknown') return faults.filter(({ title }) => title === cause.title)
  return whole.length > 0 ? whole : faults.filter(({ id }) => ids.includes(id))
}

interface Observation {
  readonly present: Present | null
  /** The members' recent states, which date an end that the incident does not have yet. */
  readonly states: readonly MemberStateInterval[]
  readonly nowMs: number
}

/** `newIds` has the faults that the message is sent for. They lead, unless the quorum is lost. */
export function presentIncident(
  record: IncidentRecord,
  { present, states, nowMs }: Observation,
  newIds: readonly string[] = [],
): PresentIncident {
  const isObserved = record.isOpen && present !== null && present.members.length > 0
  const caution = isObserved ? (pauseCaution(present.members) ?? undefined) : record.diagnosis.caution
  const whole = incidentOf({ ...record, diagnosis: { ...record.diagnosis, caution } })
  const { faults: stored = [] } = whole
  const asNow = (fault: IncidentFault) =>
    fault.to === timeOf(nowMs) ? withObservedEnd(fault, states) : withRemoval(fault, whole, present)
  const faults = record.isOpen ? withPresentEnds(stored, present, nowMs).map(asNow) : stored
  const incident = asOfNow({ ...whole, faults })
  const lasting = lastingFaults(faults)
  const isLost = lasting.some(({ kind }) => kind === 'quorum')
  const news = isLost ? [] : lasting.filter(({ id }) => newIds.includes(id))

  const holds = (cause: IncidentCause) => {
    if (faultsOfCause(cause, faults).some(isRepaired)) return false
    // The plain step for a lost quorum names the members to start.
    const namesDown = cause.kind === 'quorum-lost' && !cause.stepKind && isObserved
    return !namesDown || cause.members.every((name) => roleNow(name, present) === 'down')
  }
  const [first] = incident.causes
  const own = faultsOfCause(first, faults)
  if (lasting.length === 0) {
    const ended = faults.filter(({ id }) => newIds.includes(id))
    const named = whole.causes.find((one) => faultsOfCause(one, faults).some((fault) => ended.includes(fault)))
    if (named !== undefined)
      return {
        ...incident,
        title: named.title,
        causes: [named],
        faults,
        whole,
        leading: ended,
        isRepaired: ended.every(isRepaired),
      }
    const about = own.length > 0 || first?.kind !== 'unknown' ? own : faults
    return { ...incident, faults, whole, leading: about, isRepaired: about.length > 0 && about.every(isRepaired) }
  }
  if (first === undefined || (holds(first) && news.length === 0))
    return { ...incident, faults, whole, leading: own, isRepaired: false }

  const lead = news[0] ?? lasting.find(({ kind }) => kind === 'quorum') ?? lasting.find(hasSubject) ?? lasting[0]
  const found = [...incident.causes, ...whole.causes].find(
    (one) => holds(one) && faultsOfCause(one, faults).some(({ id }) => id === lead?.id),
  )
  const cause = found ?? causeOfFault(lead as IncidentFault, present)
  const others = incident.causes.filter((one) => one !== cause && holds(one))
  const leading = found ? faultsOfCause(found, faults) : lasting.filter((one) => one === lead)
  return { ...incident, title: cause.title, causes: [cause, ...others], faults, whole, leading, isRepaired: false }
}

/** A fault ended when its member began to work, or when a member began to lead. */
function withObservedEnd(fault: IncidentFault, states: readonly MemberStateInterval[]): IncidentFault {
  if (fault.isRemoved || !(isAbsence(fault) || fault.kind === 'quorum')) return fault
  const own = states.filter(({ name }) => fault.kind === 'quorum' || fault.members.includes(name))
  const works = ({ state }: MemberStateInterval) =>
    fault.kind === 'quorum' ? state === 'leader' : state !== 'down' && state !== 'no-leader'
  const starts = own.filter((row) => works(row) && row.fromMs > Date.parse(fault.from)).map(({ fromMs }) => fromMs)
  return starts.length === 0 ? fault : { ...fault, to: timeOf(Math.min(...starts)) }
}

/** Without a quorum, the present list of members proves no removal. One that the incident has seen still counts. */
function withRemoval(fault: IncidentFault, { facts = [] }: Incident, present: Present | null): IncidentFault {
  const [name = ''] = fault.members
  if (!isAbsence(fault) || fault.to !== null || roleNow(name, present) !== undefined) return fault
  const removal = facts.findLast(({ kind, members }) => kind === 'member-removed' && members.includes(name))
  return removal && removal.from >= fault.from ? { ...fault, to: removal.from, isRemoved: true } : fault
}

function roleNow(name: string, present: Present | null) {
  const member = present?.members.find((one) => memberName(one) === name)
  return member && roleOf(member, true)
}

/** Is used until the diagnosis has a cause for the fault. It states nothing but the members' states. */
function causeOfFault({ kind, title, members }: IncidentFault, present: Present | null): IncidentCause {
  const cause = { ...unknownCause(title, []), members }
  const names = listText(members)
  if (kind === 'down')
    return { ...cause, nextStep: `Check that the host of ${names} is up and that etcd is running there.` }
  if (kind === 'no-leader') return { ...cause, nextStep: `Check the network between ${names} and its peers.` }
  if (kind !== 'quorum') return cause
  const down = (present?.members ?? []).filter((one) => roleOf(one, true) === 'down').map(memberName)
  const step = down.length > 0 ? `Bring ${listText(down)} back` : 'Check the network between the members'
  return {
    ...cause,
    kind: 'quorum-lost',
    members: down,
    summary: 'No majority of the members has a leader.',
    nextStep: `${step}, and remove no member. If that fails, run \`etcdscope recover\`.`,
  }
}
