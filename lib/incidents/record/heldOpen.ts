import { type Incident, type IncidentFault, roleOf } from '../../contract'
import { asShown } from '../../core/cluster/memberName'
import { timeOf } from '../../core/time/instant'
import { lastingFaults } from '../../format/incidentFaults'
import { endOfAll, type Present } from '../../members/endOf'
import type { IncidentRecord } from '../../store'
import { unknownCause } from '../diagnose'
import { criticalFaultsOf, hasSubject, isAboutQuorum, subjectsOf, withPresentEnds, withSeenEnds } from '../faultEnds'

/** An incident that can have notified stays open, and severe enough, until the subjects of its faults have ended. */

type Diagnosis = IncidentRecord['diagnosis']

/** The faults for which a stored incident was held open in the last pass. */
export const heldFaultsOf = (record: IncidentRecord | undefined): IncidentFault[] =>
  record?.isOpen && record.diagnosis.severity !== 'info'
    ? lastingFaults(record.diagnosis.faults).filter(hasSubject)
    : []

/** `next` is what the analysis has made of the incident, and `before` is what was stored. */
export function heldOpen(
  next: IncidentRecord,
  before: IncidentRecord | undefined,
  present: Present | null,
  nowMs: number,
): IncidentRecord {
  if (present === null || !(next.isOpen || before?.isOpen)) return next
  const held = next.diagnosis.severity === 'info' ? next : withLastingFaults(next, before, present, nowMs)
  const { isOpen, mergedInto, diagnosis, toMs } = held
  // A finding that another incident has taken over can last while its member works.
  if (isOpen || mergedInto !== null || diagnosis.faults === undefined) return held
  return { ...held, diagnosis: { ...diagnosis, faults: withSeenEnds(diagnosis.faults, present, timeOf(toMs)) } }
}

function withLastingFaults(
  next: IncidentRecord,
  before: IncidentRecord | undefined,
  present: Present,
  nowMs: number,
): IncidentRecord {
  const known = before?.isOpen ? (before.diagnosis.faults ?? []) : []
  const own = withPresentEnds(next.diagnosis.faults ?? [], present, nowMs, known)
  const faults = [...own, ...leftBehind(own, before?.diagnosis.faults ?? [], present)]
  const diagnosis = { ...next.diagnosis, faults }
  const lasting = lastingFaults(faults).filter((fault) => endOfAll(subjectsOf(fault), present) === 'lasts')
  const [first] = lasting
  // The analysis may have lost sight of a fault long before its end.
  if (first === undefined)
    return {
      ...next,
      diagnosis,
      toMs: next.isOpen || heldFaultsOf(before).length === 0 ? next.toMs : Math.max(next.toMs, before?.toMs ?? 0),
    }

  const { remainder, quietSince, ...whole } = diagnosis
  const isFound = next.isOpen && quietSince === undefined
  const isCritical = whole.severity === 'critical' && criticalFaultsOf(whole).some((fault) => lasting.includes(fault))
  const { severity } = remainder ?? whole
  const isSevereEnough = isCritical ? severity === 'critical' : isFound && severity !== 'info'
  const rest = isSevereEnough ? remainder : isCritical ? undefined : warningAbout(first, diagnosis)
  return {
    ...next,
    isOpen: true,
    mergedInto: null,
    toMs: isFound ? next.toMs : Math.max(next.toMs, nowMs),
    diagnosis: { ...whole, ...(rest && { remainder: rest }) },
  }
}

/** Without a quorum no member has a leader, so only its return shows which members have a fault of their own. */
function leftBehind(
  faults: readonly IncidentFault[],
  known: readonly IncidentFault[],
  present: Present,
): IncidentFault[] {
  const loss = faults.find(isAboutQuorum)
  if (loss === undefined || !present.hasQuorum || known.some(({ id, to }) => id === loss.id && to !== null)) return []
  return asShown(present.members).flatMap((member) => {
    const { id, name, isLearner } = member
    const role = roleOf(member, true)
    const isListed = faults.some((fault) => fault.id.split(',').includes(`member ${name}`))
    if ((role !== 'down' && role !== 'no leader') || isLearner || name === '' || isListed) return []
    const [kind, title] =
      role === 'down' ? (['down', `${name} down`] as const) : (['no-leader', `${name} without a leader`] as const)
    return { id: `member ${name}`, kind, title, members: [name], memberIds: { [name]: id }, from: loss.from, to: null }
  })
}

/** Describes what is left by the cause that was last given for it. */
function warningAbout(fault: IncidentFault, { remainder, causes, impact }: Diagnosis): Incident['remainder'] {
  const cause =
    [...(remainder?.causes ?? []), ...causes].find(
      ({ kind, members }) =>
        kind !== 'quorum-lost' && kind !== 'quota-exceeded' && members.some((name) => fault.members.includes(name)),
    ) ?? unknownCause(fault.title, [])
  return { severity: 'warning', title: cause.title, impact: remainder?.impact ?? impact, causes: [cause] }
}
