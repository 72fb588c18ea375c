import { causeKinds, type Incident, type IncidentCause } from '../../../contract'
import { listText } from '../../../core/text/listText'
import { unhedgedTitle } from '../../../format/incident'
import { logGroupText } from '../../../format/logGroup'
import { severeKinds } from '../incidents/corrections'
import type { Brief } from '../notification'
import { churnLine } from './incidentText'

/** A message has 70 words. Its prefix, times, labels and link take the rest. */
const maxWords = 58
const maxImpactWords = 10
/** A shorter part of a sentence says nothing. */
const minCutWords = 8

const wordsOf = (...texts: (string | undefined)[]) => texts.join(' ').match(/\S+/g) ?? []

/** Fits an incident into one message. The step is never cut, because its end can be what makes it safe (ADR 0097). */
export function incidentBrief(incident: Incident, health: string | undefined, heading: string): Brief {
  const [cause] = incident.causes
  const impact = impactOf(incident)
  if (cause === undefined) return { impact, health }
  const next = cause.firstStep ?? cause.nextStep
  let room = maxWords - wordsOf(heading, impact, next).length
  const take = (text: string | undefined) => {
    if (wordsOf(text).length > room) return undefined
    room -= wordsOf(text).length
    return text
  }
  // Members count as healthy while an alarm rejects their writes.
  const shownHealth = cause.kind === 'quota-exceeded' ? undefined : take(health)
  const isStated = cause.confidence === 'confirmed' && !cause.summary.startsWith(cause.title)
  const stated = isStated ? take(cause.summary) : undefined
  const [first, ...others] =
    stated || cause.fact?.kind === 'pod-exit'
      ? []
      : evidenceOf(incident, cause).filter((text) => text !== impact && !text.startsWith(cause.title))
  // A quoted error has its reason at the end.
  const kept = cause.evidence[0]?.source === 'log' || cause.kind === 'unknown' ? 2 : room - 1
  const cut = () =>
    room < minCutWords
      ? undefined
      : take(
          wordsOf(first)
            .toSpliced(kept, wordsOf(first).length - room + 1, '…')
            .join(' '),
        )
  const main = first && (take(first) ?? cut())
  const evidence = [main, take(others[0])].filter(Boolean).join(' ')
  return {
    impact,
    health: shownHealth,
    cause: stated,
    evidence,
    next,
    churn: churnLine(incident),
    also: otherFaultsOf(incident, cause),
  }
}

/** No measurement of requests shows these harms. */
const harms: Partial<Record<IncidentCause['kind'], string>> = {
  restore: 'Recent writes can be missing.',
  'cluster-mismatch': 'Clients can reach the wrong data.',
}

function impactOf({ impact: { level, members, summary }, causes: [cause], facts = [] }: Incident): string {
  const harm = cause && harms[cause.kind]
  if (harm) return harm
  if (level !== 'unavailable' && facts.some(({ kind }) => kind === 'data-differs'))
    return 'Clients can read wrong data.'
  if (level === 'none') return 'No effect on clients was measured.'
  if (wordsOf(summary).length <= maxImpactWords) return summary
  if (level === 'unknown') return 'The effect on clients was not measured.'
  if (level === 'unavailable') return 'The cluster failed to serve requests.'
  return `Requests ${members.length === 0 ? '' : `to ${listText(members)} `}were slow or failed.`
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

function otherFaultsOf(incident: Incident, { kind, members, title, unexplained = [] }: IncidentCause): string[] {
  const faults = unexplained.filter((one) => causeKinds.some((known) => known === one.kind))
  const named = faults.flatMap((one) => one.members)
  const outages = unexplained.filter(
    (one) =>
      one.kind === 'quorum' ||
      (one.kind === 'outage' && one.members.some((name) => ![...members, ...named].includes(name))),
  )
  const severe = incident.causes.filter(
    (one) =>
      kind !== 'unknown' && one.kind !== kind && severeKinds.has(one.kind) && !title.includes(unhedgedTitle(one)),
  )
  const texts = [...[...faults, ...outages].map(({ text }) => text), ...severe.map(({ title }) => `${title}.`)]
  return [...new Set(texts)]
}
