import type { Incident } from '../../../contract'
import { likelyCauseLabel, unexplainedLabel, unexplainedText } from '../../../format/incident'
import { factLines, factsHeading, mainFacts } from '../../../format/incidentFacts'
import { logGroupsHeading, logGroupText, unquotedLogGroups } from '../../../format/logGroup'
import { clockIn } from './zonedTime'

const maxFacts = 5
const maxUnexplained = 2
const maxChanges = 3

export function churnLine({ leaderChanges }: Incident): string | undefined {
  const elections = leaderChanges.filter(({ planned }) => !planned).length
  return elections > 1 ? `Leader churn: ${elections} unplanned leader changes.` : undefined
}

/** Describes an incident as plain text: what was observed, and then its first cause, impact and next step. */
export function incidentText(incident: Incident, clock = clockIn()): string {
  const {
    causes: [cause],
    impact,
    facts = [],
  } = incident
  if (cause === undefined) return impact.summary
  const isKnown = cause.kind !== 'unknown'
  const stated = mainFacts(facts, maxFacts).map(({ text }) => text)
  const precededBy = incident.precededBy.filter(({ summary }) => !stated.includes(summary))
  const unexplained = unexplainedText(cause, maxUnexplained)
  const omitted = precededBy.length > maxChanges ? ` (the last ${maxChanges} of ${precededBy.length} changes)` : ''
  const changes = precededBy.slice(-maxChanges).map(({ summary }) => asSentence(summary))
  return [
    ...factLines(incident, clock, maxFacts).map((line) => `${factsHeading}: ${line}`),
    causeLine(incident) ?? cause.summary,
    unexplained && `${unexplainedLabel}: ${unexplained}`,
    cause.check && !cause.summary.includes(cause.check) && `To confirm: ${cause.check}`,
    ...unquotedLogGroups(incident).map((group) => `${logGroupsHeading}: ${logGroupText(group)}`),
    isKnown && `Impact: ${impact.level === 'none' ? 'No effect on clients was measured.' : impact.summary}`,
    churnLine(incident),
    changes.length > 0 && `Just before${omitted}: ${changes.join(' ')}`,
    `Next step: ${cause.nextStep}`,
  ]
    .flatMap((line) => (line ? asSentence(line.replaceAll('`', '')) : []))
    .join('\n')
}

/** Names the cause of an incident in the notification of an alert that it explains. */
export const causeLine = ({ causes: [cause] }: Incident): string | null =>
  cause === undefined || cause.kind === 'unknown'
    ? null
    : asSentence(`${likelyCauseLabel}: ${cause.summary}`.replaceAll('`', ''))

const asSentence = (text: string) => (text.endsWith('.') ? text : `${text}.`)
