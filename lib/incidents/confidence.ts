import type { IncidentCause } from '../contract'
import { chained, hullOf, intersect, lengthOf, type TimeSpan, widened } from '../core/time/timeSpan'
import { detectorOf } from './detectors'
import type { DetectorFinding } from './finding'
import type { IncidentGroup } from './groupIncidents'
import { sumOf } from './timeline/timeline'

/** A detector can confirm that a condition existed. This file decides whether it also caused the incident (ADR 0034). */

/** Scrapes can show a cause and its effect this far apart. */
const lagMs = 15_000

const isSlowing = ({ kind }: DetectorFinding) => detectorOf[kind].slowsClients === 'often'

const uncapitalized = ({ title, members }: DetectorFinding) =>
  members.some((name) => title.startsWith(name)) ? title : title.charAt(0).toLowerCase() + title.slice(1)

/** Returns a cause's confidence, with a title and a summary that claim no more than that, and the known damage. */
export function assess(
  cause: DetectorFinding,
  incident: IncidentGroup,
): Pick<IncidentCause, 'confidence' | 'check' | 'title' | 'summary' | 'damagedMemberIds'> {
  const { title, summary, suspectedTitle, isConfirmed, damagedMemberIds = [] } = cause
  // Damage is a fact even if it did not cause this incident.
  const damage = damagedMemberIds.length > 0 && { damagedMemberIds: [...damagedMemberIds] }
  const [alternatives = 'other causes', check = "Read the members' logs for that time."] =
    cause.rivals ?? detectorOf[cause.kind].rivals ?? []
  const doubt = isConfirmed ? coincidence(cause, incident) : `The evidence also fits ${alternatives}.`
  if (doubt === null) return { confidence: 'confirmed', check: null, title, summary, ...damage }
  return {
    confidence: 'possible',
    check: isConfirmed ? 'Check whether clients recover when this condition alone has ended.' : check,
    title: (!isConfirmed && suspectedTitle) || `Suspected: ${uncapitalized(cause)}`,
    summary: `${summary} ${doubt}`,
    ...damage,
  }
}

function coincidence(cause: DetectorFinding, { causes, symptoms }: IncidentGroup): string | null {
  const harm = symptoms.filter(({ kind, opens }) => opens !== null && kind !== 'election')
  if (detectorOf[cause.kind].slowsClients === 'never' && harm.some(({ kind }) => kind === 'reads'))
    return 'This does not explain the slow or failed reads.'
  const spans = chained(harm, 0).map(hullOf)
  const explainedMs = (span: TimeSpan) => Math.max(0, lengthOf(intersect(span, widened(cause, lagMs))))
  if (2 * sumOf(spans.map(explainedMs)) < sumOf(spans.map(lengthOf)))
    return 'Clients were also affected for a long time without it.'
  const [first = cause] = causes
  if (2 * lengthOf(widened(cause, 0, lagMs)) < lengthOf(first))
    return 'It lasted for only a small part of the incident.'
  const rival = causes.find(
    (one) => one.kind !== cause.kind && isSlowing(one) && one.score >= Math.max(0.5, cause.score - 0.2),
  )
  return rival && isSlowing(cause) ? `Another cause also fits: ${uncapitalized(rival)}.` : null
}
