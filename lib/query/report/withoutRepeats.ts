import type { IncidentDetail } from '../../contract'

const sentencesOf = (text: string) => text.split(/(?<=\.) /)
const isQuotedIn = (summary: string, text: string) => summary.includes(/ logged: .*/.exec(text)?.[0] ?? text)

/**
 * Removes the sentences that an incident repeats. Its parts stand alone in the UI and in notifications, but a report
 * shows them together. The summary of a cause stays whole, because its later sentences refer to the first.
 */
export function withoutRepeats(incident: IncidentDetail): IncidentDetail {
  const stated = new Set(incident.causes.flatMap(({ summary }) => sentencesOf(summary)))
  const unstated = (text: string) =>
    sentencesOf(text)
      .filter((sentence) => !stated.has(sentence) && stated.add(sentence))
      .join(' ')
  // Evidence against a cause says something new even if its text is known.
  const causes = incident.causes.map((cause) => ({
    ...cause,
    evidence: cause.evidence.filter(
      ({ text, supports }) => !supports || (unstated(text) !== '' && !isQuotedIn(cause.summary, text)),
    ),
  }))
  return { ...incident, causes, observations: incident.observations.map(unstated).filter(Boolean) }
}
