import { causeKinds, type Incident, type IncidentCause } from '../../../contract'
import { unhedgedTitle } from '../../../format/incident'
import { faultIdsOf, faultLine, lastingFaults } from '../../../format/incidentFaults'
import { logGroupText } from '../../../format/logGroup'
import { severeKinds } from '../incidents/corrections'
import type { Brief } from '../notification'
import { fitEvidence, wordsOf } from './fitEvidence'
import { churnLine } from './incidentText'

/** A message has 70 words. Its prefix, times, labels and link take the rest. */
const maxWords = 59
const maxOtherFaults = 3

/** Fits an incident into one message. The step is never cut, because its end can be what makes it safe (ADR 0080). */
export function incidentBrief(incident: Incident, health: string | undefined, heading: string, nowMs: number): Brief {
  const [cause] = incident.causes
  const impact = incident.impact.summary
  if (cause === undefined) return { impact, health }
  const next = cause.firstStep ?? cause.nextStep
  let room = maxWords - wordsOf(heading, impact, health, next).length
  const take = (text: string | undefined) => {
    if (wordsOf(text).length > room) return undefined
    room -= wordsOf(text).length
    return text
  }
  const isStated = cause.confidence === 'confirmed' && !cause.summary.startsWith(cause.title)
  const stated = isStated ? take(cause.summary) : undefined
  const [first, ...others] =
    stated || cause.fact?.kind === 'pod-exit'
      ? []
      : evidenceOf(incident, cause).filter((text) => text !== impact && !text.startsWith(cause.title))
  const isQuotation = cause.evidence[0]?.source === 'log' || cause.kind === 'unknown'
  const main = first && take(fitEvidence(first, room, isQuotation))
  const evidence = [main, take(others[0])].filter(Boolean).join(' ')
  return {
    impact,
    health,
    cause: stated,
    evidence,
    next,
    churn: churnLine(incident),
    also: otherFaultsOf(incident, cause, nowMs),
  }
}

/** A line of the log or the history names the error, the client or the keys, so it follows the main evidence. */
function evidenceOf({ logGroups = [], observations, precededBy }: Incident, cause: IncidentCause): string[] {
  if (cause.kind === 'unknown') return [...logGroups.slice(0, 1).map(logGroupText), ...observations]
  const named = cause.evidence
    .filter(({ supports }) => supports)
    .filter(({ source }, at) => at === 0 || source !== 'metric')
  const ordered = cause.confidence === 'confirmed' ? named.toReversed() : named
  const edits = precededBy.map(({ summary }) => summary).filter((text) => cause.summary.startsWith(text))
  return [...edits, ...ordered.map(({ text }) => text.replace(/\.?$/, '.'))]
}

/** Gives each other fault that lasts a line with its duration. */
function otherFaultsOf(incident: Incident, cause: IncidentCause, nowMs: number): string[] {
  const { faults = [] } = incident
  const isTitled = (id: string) => id === faultIdsOf(cause).join() || faultIdsOf(cause).includes(id)
  const lines = lastingFaults(faults)
    .filter(({ id }) => !isTitled(id))
    .map((fault) => `${faultLine(fault, nowMs)}.`)
  const texts = [...lines, ...otherFindingsOf(incident, cause)]
  if (texts.length <= maxOtherFaults) return texts
  return [...texts.slice(0, maxOtherFaults - 1), texts.slice(maxOtherFaults - 1).join(' ')]
}

/** Returns what the first cause does not explain and no fault stands for, and the severe causes of the other faults. */
function otherFindingsOf(incident: Incident, { kind, members, title, unexplained: all = [] }: IncidentCause): string[] {
  const faultsOf = (subject: { readonly kind: string; readonly members: readonly string[] }) =>
    (incident.faults ?? []).filter(
      (fault) =>
        fault.id === subject.kind ||
        fault.kind === subject.kind ||
        faultIdsOf(subject).some((id) => fault.id.split(',').includes(id)),
    )
  const unexplained = all.filter((finding) => faultsOf(finding).length === 0)
  const faults = unexplained.filter((one) => causeKinds.some((known) => known === one.kind))
  const named = faults.flatMap((one) => one.members)
  const outages = unexplained.filter(
    (one) =>
      one.kind === 'quorum' ||
      (one.kind === 'outage' && one.members.some((name) => ![...members, ...named].includes(name))),
  )
  // The line of a member that is down does not say that its disk is full.
  const explainsMore = (other: IncidentCause) =>
    faultsOf(other).every((fault) => fault.to === null && (fault.kind === 'down' || fault.kind === 'no-leader'))
  const severe = incident.causes
    .filter(explainsMore)
    .filter(
      (one) =>
        kind !== 'unknown' && one.kind !== kind && severeKinds.has(one.kind) && !title.includes(unhedgedTitle(one)),
    )
  const texts = [...[...faults, ...outages].map(({ text }) => text), ...severe.map(({ title }) => `${title}.`)]
  return [...new Set(texts)]
}
