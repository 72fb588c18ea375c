import type { Incident } from '../../../contract'
import { logGroupsHeading, logGroupText, unquotedLogGroups } from '../../../format/logGroup'

export const causeLabels = { confirmed: 'Cause', possible: 'Possible cause' } as const
const maxChanges = 3

/** Describes an incident's first cause, new log messages, impact, preceding changes and next step as plain text, one on each line. */
export function incidentText(incident: Incident): string {
  const {
    causes: [cause],
    impact,
    precededBy,
  } = incident
  if (cause === undefined) return impact.summary
  const isKnown = cause.kind !== 'unknown'
  const omitted = precededBy.length > maxChanges ? ` (the last ${maxChanges} of ${precededBy.length} changes)` : ''
  const elections = incident.leaderChanges.filter(({ planned }) => !planned).length
  const changes = precededBy.slice(-maxChanges).map(({ summary }) => asSentence(summary))
  return [
    causeLine(incident) ?? cause.summary,
    cause.check && !cause.summary.includes(cause.check) && `To confirm: ${cause.check}`,
    ...unquotedLogGroups(incident).map((group) => `${logGroupsHeading}: ${logGroupText(group)}`),
    isKnown && `Impact: ${impact.level === 'none' ? 'No effect on clients was measured.' : impact.summary}`,
    elections > 1 && `Leader churn: ${elections} unplanned leader changes`,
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
    : asSentence(`${causeLabels[cause.confidence]}: ${cause.summary}`.replaceAll('`', ''))

const asSentence = (text: string) => (text.endsWith('.') ? text : `${text}.`)
