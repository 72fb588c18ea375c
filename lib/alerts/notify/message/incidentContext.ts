import type { AlertRuleInput, Cluster, Incident, IncidentFault } from '../../../contract'
import { removalText } from '../../../format/endReasons'
import { faultLine, faultText, lastingFaults, progressText } from '../../../format/incidentFaults'
import { needsRecovery } from '../../../format/recovery/needsRecovery'
import { formatDuration } from '../../../format/units'
import { criticalFaultsOf, hasSubject } from '../../../incidents/faultEnds'
import { rejectedWritesText } from '../../../incidents/impact/harms'
import { sustainedMs } from '../../../incidents/timeline/episodes'
import { incidentDescription, incidentSummary } from '../../builtin/memberRules'
import { hasCauseEnded } from '../incidents/corrections'
import { hasPreventiveStep } from '../incidents/explains'
import { faultsOfCause, isRepaired, type PresentIncident } from '../incidents/presentIncident'
import { type Context, correctionOf, type NotificationReason, type NotifiedAlert } from '../notification'
import { incidentBrief } from './incidentBrief'
import { incidentText } from './incidentText'
import { incidentTitleLength } from './messageText'
import { needsSpace, shortHealthOf } from './presentState'
import { shortenNames } from './shorten'
import { clockIn } from './zonedTime'

/** Words the alert of an incident. Its texts and its `state` are made from the same faults. */

interface Input {
  readonly alert: NotifiedAlert
  readonly incident: PresentIncident
  readonly rule: AlertRuleInput
  readonly cluster: Cluster
  readonly reason: NotificationReason | undefined
  readonly timeZone: string | undefined
  readonly nowMs: number
}

const minTitleLength = 40

const idsOf = (faults: readonly IncidentFault[]) => faults.map(({ id }) => id)

/** Selects what the alert's title is about. It also names what it pages for, if that has ended. */
function focusOf({ alert, incident: present, cluster }: Input) {
  const { faults, whole } = present
  const [cause] = present.causes
  // The cluster's status shows a disarmed alarm even if the incident has no fault for it.
  const isDisarmed =
    cause?.kind === 'quota-exceeded' && cluster.state === 'live' && cluster.alarmsKnown && cluster.alarms.length === 0
  const isOver = present.isRepaired || Boolean((present.to ?? present.quietSince) || (isDisarmed && cause.fact))
  const critical = alert.severity === 'critical' ? criticalFaultsOf({ faults, causes: whole.causes }) : []
  const isRest =
    critical.length > 0 &&
    (present.severity !== 'critical' || (present.remainder === undefined && cause?.kind !== whole.causes[0]?.kind))
  const reasons = isRest ? critical : faults.filter(({ id }) => alert.pagesFor?.includes(id))
  const passed = isOver ? [] : reasons.filter(isPast)
  const incident: PresentIncident =
    isRest && isOver
      ? { ...present, title: whole.title, causes: whole.causes, impact: whole.impact, leading: critical }
      : { ...present, ...(isRest && passed.length > 0 && { impact: whole.impact }) }
  const { leading } = incident
  const removed = leading.filter(({ isRemoved }) => isRemoved).flatMap(({ members }) => members)
  const isUnseen = leading.some((fault) => fault.isEndUnseen && hasSubject(fault))
  const note = removed.length > 0 ? removalText(removed) : isUnseen ? 'no longer observed' : 'already over'
  // A title is cut at its end, where the note must stay.
  const room = incidentTitleLength - `[critical] ${cluster.name}:  (${note})`.length
  const title = isOver ? `${shortenNames(incident.title, Math.max(room, minTitleLength))} (${note})` : incident.title
  return {
    incident,
    isOver: isOver && !isUnseen,
    isDisarmed,
    title: [title, ...passed.map(pastText)].join('. '),
    titled: [...leading, ...passed],
    // The end of a critical alert names the critical part, even if the rest goes on.
    end: { title: isRest ? whole.title : incident.title, faults: critical.length > 0 ? critical : leading },
  }
}

export function firingIncidentContext(input: Input): Context {
  const { alert, rule, cluster, reason, timeZone, nowMs } = input
  const isUpdate = reason === 'updated'
  const isUpdateTitle = isUpdate || reason === 'changed'
  const { incident, isOver, isDisarmed, title, titled, end } = focusOf(input)
  const {
    faults,
    leading,
    causes: [cause],
  } = incident
  const hasOwnSummary = rule.annotations.summary !== incidentSummary
  const summaryOf = (text: string) => (hasOwnSummary ? alert.summary : `${cluster.name}: ${text}`)
  const summary = summaryOf(title)
  // The incident's own text replaces the rule's generic description.
  const annotations = Object.entries({ ...alert.annotations, summary }).filter(
    ([, text]) => text !== incidentDescription,
  )

  const hasEnded = incident.isRepaired || isDisarmed || (isUpdate && !leadsOn(incident) && hasCauseEnded(incident))
  const hasNoStep = hasEnded && !hasPreventiveStep(cause?.kind)
  const shown = hasNoStep ? withoutAdvice(incident) : incident
  const recovery = incident.to === null && !incident.isRepaired && needsRecovery(incident)
  const heading = [
    summary,
    // A summary that the title cuts is repeated in the text.
    `[critical] ${summary}`.length > incidentTitleLength && summary,
    correctionOf(alert),
    recovery && 'Recovery: URL',
    needsSpace(alert, cluster) && 'Steps: URL',
  ]
  const health = shortHealthOf(cluster, nowMs, timeZone, cause?.kind)
  const brief = incidentBrief(shown, health, heading.filter(Boolean).join(' '), nowMs)
  const lasting = lastingFaults(faults)
  const news = alert.faultNews && (lasting.length > 0 ? alert.faultNews : { ended: idsOf(faults), begun: [] })
  const progress = news && progressText(faults, news)
  const past = faults.filter((fault) => isPast(fault) && !titled.includes(fault))
  const inTitle = progress && isUpdateTitle ? [...progress.ended, ...lasting] : titled
  const step = cause && {
    faults: hasEnded ? [] : idsOf(leading),
    // These steps bring no particular member back.
    members: cause.stepKind === 'network' || hasPreventiveStep(cause.kind) ? [] : cause.members,
    pausesMember: cause.pausesMember === true,
    caution: (cause.pausesMember && incident.caution?.kind) || null,
  }
  return {
    summary,
    annotations: Object.fromEntries(annotations),
    surroundings: incidentText(shown, clockIn(timeZone)),
    brief: {
      ...brief,
      saysOver: isOver && !hasOwnSummary,
      // The text about the progress names every fault that lasts.
      ...(progress
        ? { progress: progress.full, shortProgress: progress.short, also: [] }
        : { also: [...(brief.also ?? []), ...linesOf(past, nowMs)] }),
    },
    needsRecovery: recovery,
    subject: { summary: summaryOf(end.title), faultIds: idsOf(end.faults) },
    event: eventOf(incident, leading, isOver),
    state: {
      faults: [...new Set([...titled, ...lasting, ...(progress?.ended ?? past)])],
      titleFaults: idsOf(inTitle),
      ...(step && !hasNoStep && { step }),
    },
  }
}

/** A resolution has the times of the faults that its title names. Each other fault has a line with its own duration. */
export function endedIncidentContext({ alert, incident, nowMs }: Pick<Input, 'alert' | 'incident' | 'nowMs'>): Context {
  const { faults, whole } = incident
  const known = faults.filter(({ id }) => alert.subject?.faultIds.includes(id))
  const guessed =
    alert.severity === 'critical'
      ? criticalFaultsOf({ faults, causes: whole.causes })
      : faultsOfCause(whole.remainder?.causes[0] ?? whole.causes[0], faults)
  const titled = known.length > 0 ? known : guessed
  const others = faults.filter((fault) => isPast(fault) && !titled.includes(fault))
  return {
    event: eventOf(incident, titled, true),
    brief: { also: linesOf(others, nowMs) },
    state: { faults: [...titled, ...others], titleFaults: idsOf(titled) },
  }
}

/** A fault that is all of its incident has the incident's times, as on its page. */
function eventOf({ from, to, quietSince, faults }: PresentIncident, own: readonly IncidentFault[], isOver: boolean) {
  const ends = own.map((fault) => (fault.to === null ? Number.NaN : Date.parse(fault.to)))
  const ownEndMs = own.length > 0 && !ends.includes(Number.NaN) ? Math.max(...ends) : null
  const endMs = (to ?? quietSince) ? Date.parse(to ?? quietSince ?? '') : null
  const beganIt = own.every((fault) => Date.parse(fault.from) - Date.parse(from) < sustainedMs)
  if (own.length === 0 || (faults.length < 2 && beganIt))
    return { fromMs: Date.parse(from), toMs: isOver ? (endMs ?? ownEndMs) : null }
  return { fromMs: Math.min(...own.map((fault) => Date.parse(fault.from))), toMs: isOver ? (ownEndMs ?? endMs) : null }
}

const isPast = (fault: IncidentFault) => isRepaired(fault) && lengthMsOf(fault) >= 1_000
const lengthMsOf = ({ from, to }: IncidentFault) => Date.parse(to ?? from) - Date.parse(from)

const leadsOn = ({ leading }: PresentIncident) => lastingFaults(leading).length > 0

const pastText = (fault: IncidentFault) => `${faultText(fault)} for ${formatDuration(lengthMsOf(fault))}`

/** One line, because what has ended must not displace what lasts. */
const linesOf = (faults: readonly IncidentFault[], nowMs: number) =>
  faults.length === 0 ? [] : [faults.map((fault) => `${faultLine(fault, nowMs)}.`).join(' ')]

/** The advice for a condition that has ended can contradict the repair that is under way. */
function withoutAdvice(incident: Incident): Incident {
  const nextStep = 'This condition has ended. Open the incident to see what is left to do.'
  const { impact } = incident
  return {
    ...incident,
    impact: impact.harm === 'rejected-writes' ? { ...impact, summary: rejectedWritesText } : impact,
    causes: incident.causes.map((cause) => ({ ...cause, check: null, nextStep, firstStep: nextStep })),
  }
}
