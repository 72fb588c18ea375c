import type { CauseKind, IncidentFault } from '../contract'
import { groupBy } from '../core/groupBy'
import { timeOf } from '../core/time/instant'
import { hullOf, lengthOf, overlaps, type TimeSpan } from '../core/time/timeSpan'
import { faultIdsOf, lastingFaults } from '../format/incidentFaults'
import type { MemberStateInterval } from '../store'
import { hedgedTitleOf } from './confidence'
import type { DetectorFinding } from './finding'
import type { IncidentGroup } from './groupIncidents'
import { overAfterMs } from './present'

/**
 * Lists what is broken in an incident, with the times of each fault. A detector can lose sight of a fault while it
 * lasts, as it does of a partition once the quorum is lost. So the times come from the members' stored states, and
 * `faultEnds.ts` decides about the present.
 */

/** An election or a quick restart is no fault of its own. */
const minAbsenceMs = 10_000
/** A finding can end this long after the absence that it explains. */
const lagMs = 15_000
/** With these causes, a member that does not respond to etcdscope can still be running. */
const runningKinds: readonly CauseKind[] = ['client-tls', 'unreachable', 'cpu-starvation', 'defragmentation']

interface Observation {
  readonly states: readonly MemberStateInterval[]
  /** The end of the analyzed data. */
  readonly observedMs: number
}

interface Fault extends TimeSpan, Pick<IncidentFault, 'id' | 'kind' | 'title' | 'memberIds' | 'alarm'> {
  readonly members: readonly string[]
  readonly end: 'seen' | 'unseen' | null
}

const isWorking = ({ state }: MemberStateInterval) => state !== 'down' && state !== 'no-leader'

const isAboutMembers = ({ kind, detector }: DetectorFinding) => kind !== 'quota-exceeded' && !detector.isClusterWide

const loopKinds: readonly CauseKind[] = ['restart-loop', 'member-rejoin']

/** Other causes also keep their incident open in case they return, but only a loop is a fault while its member works. */
const lastsUntil = ({ kind, toMs, holdMs = 0 }: DetectorFinding) => toMs + (loopKinds.includes(kind) ? holdMs : 0)

/** A member that `known` lists as absent is followed until it works again, even if no finding names it any more. */
export function faultsOf(
  incident: IncidentGroup,
  observation: Observation,
  known: readonly IncidentFault[] = [],
): IncidentFault[] {
  const causes = incident.causes.filter(({ opens }) => opens !== null)
  // A symptom can open the incident, and its title then still names the members of the first cause.
  const named = [...incident.causes.slice(0, 1), ...causes, ...incident.effects.filter(({ opens }) => opens !== null)]
  const ofMembers = named.filter(isAboutMembers)
  const mayRun = (name: string) =>
    ofMembers.some(
      ({ kind, stepKind, members }) =>
        members.includes(name) && (runningKinds.includes(kind) || stepKind === 'client port'),
    )
  const absent = lastingFaults(known).filter(({ kind }) => kind === 'down' || kind === 'no-leader')
  const unexplained = incident.symptoms.filter(({ kind, opens }) => causes.length === 0 && opens && kind !== 'quorum')
  const absences = [...new Set([...ofMembers, ...unexplained, ...absent].flatMap(({ members }) => members))]
    .filter((name) => !mayRun(name))
    .flatMap((name) => lastAbsenceOf(name, incident, observation) ?? [])
  const standsFor = (absence: Fault, cause: DetectorFinding) =>
    absence.members.some((name) => cause.members.includes(name)) &&
    (absence.end === null || lastsUntil(cause) <= absence.toMs + lagMs)
  const withAbsent = (fault: Fault): Fault => {
    const ids = fault.members.filter(mayRun).map((name) => lastAbsenceOf(name, incident, observation)?.memberIds)
    return fault.kind === 'other' && ids.some(Boolean) ? { ...fault, memberIds: Object.assign({}, ...ids) } : fault
  }
  const others = causes
    .filter((cause) => !isAboutMembers(cause) || !absences.some((absence) => standsFor(absence, cause)))
    .map((cause) => withAbsent(faultOfCause(cause, incident, observation)))
  // A lost quorum is no cause if something else explains it, such as a change of the membership.
  const losses = incident.symptoms
    .filter(({ kind, members }) => kind === 'quorum' && members.length > 1)
    .slice(-1)
    .map(({ fromMs, toMs }): Fault => {
      const end = isSeenOver(toMs, observation) ? 'seen' : null
      return { id: 'quorum-lost', kind: 'quorum', title: 'Quorum lost', members: [], fromMs, toMs, end }
    })
    .filter((loss) => !others.some(({ id }) => id === loss.id))
  // A cause that outlasts an absence, such as a restart loop, replaces it.
  return [...groupBy([...others, ...losses, ...absences], ({ id }) => id).values()]
    .flatMap((same) => same.find(({ end }) => end === null) ?? same.slice(0, 1))
    .sort((a, b) => a.fromMs - b.fromMs)
    .map(({ fromMs, toMs, end, members, ...fault }) => ({
      ...fault,
      members: [...members],
      from: timeOf(Math.round(fromMs)),
      to: end === null ? null : timeOf(Math.round(toMs)),
      ...(end === 'unseen' && { isEndUnseen: true }),
    }))
}

/** Returns the last period of the incident in which a member was down or had no leader. */
function lastAbsenceOf(name: string, incident: TimeSpan, { states, observedMs }: Observation): Fault | undefined {
  const absences: { rows: MemberStateInterval[]; returnedMs?: number }[] = []
  for (const row of states.filter((own) => own.name === name).sort((a, b) => a.fromMs - b.fromMs)) {
    const last = absences.at(-1)
    const open = last?.returnedMs === undefined ? last : undefined
    if (open === undefined) {
      if (!isWorking(row)) absences.push({ rows: [row] })
    } else if (isWorking(row)) open.returnedMs = row.fromMs
    else open.rows.push(row)
  }
  const absence = absences.findLast(
    ({ rows }) => lengthOf(hullOf(rows)) >= minAbsenceMs && overlaps(hullOf(rows), incident),
  )
  if (absence === undefined) return undefined
  const { rows, returnedMs } = absence
  // Without a quorum no member has a leader, so that time before its own failure does not count.
  const isOwn = (row: MemberStateInterval) =>
    row.state === 'down' || states.some((other) => other.state === 'leader' && overlaps(other, row, -minAbsenceMs))
  const { fromMs } = rows.find(isOwn) ?? hullOf(rows)
  const { toMs } = hullOf(rows)
  const end = returnedMs !== undefined ? 'seen' : toMs < observedMs - 2 * overAfterMs ? 'unseen' : null
  // A member that starts has no leader for a moment.
  const shown = rows.findLast((row) => lengthOf(row) >= minAbsenceMs) ?? rows[0]
  const kind = shown?.state === 'down' ? 'down' : 'no-leader'
  const title = kind === 'down' ? `${name} down` : `${name} without a leader`
  const memberIds = { [name]: shown?.memberId ?? '' }
  return { id: `member ${name}`, kind, title, members: [name], memberIds, fromMs, toMs: returnedMs ?? toMs, end }
}

/** Only a member that works shows that an alarm is gone, or that the quorum is back. */
const isSeenOver = (toMs: number, { states, observedMs }: Observation) =>
  toMs < observedMs - overAfterMs && states.some((row) => isWorking(row) && row.toMs > toMs + overAfterMs / 2)

function faultOfCause(
  cause: DetectorFinding,
  { quietAtMs }: IncidentGroup,
  { states, observedMs }: Observation,
): Fault {
  const { toMs, holdMs = 0, resumedMs = 0, members } = cause
  const isAlarm = cause.kind === 'quota-exceeded' && cause.isAlarm
  const kind = isAlarm ? 'nospace' : cause.kind === 'quorum-lost' && !cause.suspectedTitle ? 'quorum' : 'other'
  // A cause spans all of its occurrences, but the quorum was there for as long as a member led.
  const ledUntil = states.flatMap((row) =>
    kind === 'quorum' && row.state === 'leader' && row.fromMs < toMs - overAfterMs && row.toMs < toMs ? row.toMs : [],
  )
  const fromMs = Math.max(cause.fromMs, ...ledUntil)
  const isConfirmed = kind === 'other' || isSeenOver(toMs, { states, observedMs })
  // The observation that ends an incident also ends its causes. No later pass revises them.
  const isOver = quietAtMs <= observedMs || Math.max(toMs + holdMs, resumedMs) < observedMs - overAfterMs
  const end = isOver && isConfirmed ? 'seen' : null
  const alarm = cause.kind === 'corruption' && { alarm: 'CORRUPT' as const }
  return { id: faultIdsOf(cause).join(), kind, title: hedgedTitleOf(cause), members, ...alarm, fromMs, toMs, end }
}

/** Joins the stored faults with those of an analysis that may have missed the start of a long incident. */
export function mergedFaults(known: readonly IncidentFault[], found: readonly IncidentFault[]): IncidentFault[] {
  const forgotten = known.filter(({ id, to }) => to !== null && !found.some((fault) => fault.id === id))
  const continued = found.map((fault) => {
    const earlier = known.find(({ id, to }) => id === fault.id && (to === null || to >= fault.from))
    return earlier && earlier.from < fault.from ? { ...fault, from: earlier.from } : fault
  })
  return [...forgotten, ...continued]
}
