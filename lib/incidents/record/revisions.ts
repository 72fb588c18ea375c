import type { IncidentCause } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { severitiesDescending } from '../../format/severity'
import type { IncidentRecord } from '../../store'
import { mergedFacts, quotedFacts } from '../facts/listFacts'
import { mergedFaults } from '../faults'
import type { Sighting } from './sightings'

/** The rules by which a stored incident may change. */

type Diagnosis = IncidentRecord['diagnosis']
type Assessment = IncidentRecord['assessments'][number]

const maxAssessments = 20
const maxLeaderChanges = 500

export const isWorse = (a: Pick<Diagnosis, 'severity'>, b: Pick<Diagnosis, 'severity'>) =>
  severitiesDescending.indexOf(a.severity) < severitiesDescending.indexOf(b.severity)

const longestWaitMs = ({ writePause, slowestRequestMs = 0 }: Diagnosis['impact']) =>
  Math.max(writePause?.longestMs ?? 0, slowestRequestMs)

/** A wait does not replace a cluster that served nothing, as with a full quota. */
const isHarsher = (a: Diagnosis['impact'], b: Diagnosis['impact']) =>
  longestWaitMs(a) > longestWaitMs(b) && (a.level === 'unavailable' || b.level !== 'unavailable')

/** The worst moment of a long incident can be outside the part that has the better diagnosis. */
function worstImpact(found: Diagnosis['impact'], better: Diagnosis['impact'], other: Diagnosis['impact']) {
  if (found.harm !== undefined || found.writePause?.precision === 'at-least') return found
  return better.harm === undefined && (other.harm !== undefined || isHarsher(other, better)) ? other : better
}

const beliefOf = ([first]: readonly IncidentCause[]) => `${first?.kind} ${first?.members} ${first?.confidence}`
const strengthOf = ([first]: readonly IncidentCause[]) => first?.score ?? 0
export const logEvidenceOf = (causes: readonly IncidentCause[]) =>
  causes.flatMap(({ evidence }) => evidence.flatMap(({ source, text }) => (source === 'log' ? text : [])))

function appended(all: readonly Assessment[], { title, causes }: Diagnosis, basis: Assessment['basis'], nowMs: number) {
  return [...(all.length < maxAssessments ? all : all.toSpliced(1, 1)), { at: timeOf(nowMs), basis, title, causes }]
}

export function newRecord(id: string, sighting: Sighting, diagnosis: Diagnosis, nowMs: number): IncidentRecord {
  const { fromMs, toMs, isOpen, hasStart, hasEnd } = sighting
  const assessments = appended([], diagnosis, isOpen ? 'live' : 'recorded-data', nowMs)
  return { id, fromMs, toMs, isOpen, hasStart, hasEnd, diagnosis, assessments, mergedInto: null, capturedMs: 0 }
}

/** Updates an incident that is still developing. */
export function developed(record: IncidentRecord, sighting: Sighting, found: Diagnosis, nowMs: number): IncidentRecord {
  const known = record.diagnosis
  const start =
    sighting.fromMs <= record.fromMs || (sighting.hasStart && sighting.fromMs < record.fromMs + 60_000)
      ? sighting
      : record
  const end = sighting.hasEnd || sighting.toMs >= record.toMs ? sighting : record
  // A sighting that misses the start has no healthy baseline, so it replaces the diagnosis only if it knows more.
  const isBetter = start === sighting || isWorse(found, known) || strengthOf(found.causes) > strengthOf(known.causes)
  const changes = new Map([...known.leaderChanges, ...found.leaderChanges].map((one) => [one.at, one]))
  const seesAll = start === sighting && end === sighting
  const [better, other] = isBetter ? [found, known] : [known, found]
  const diagnosis = {
    ...better,
    impact: seesAll ? better.impact : worstImpact(found.impact, better.impact, other.impact),
    severity: (isWorse(found, known) ? found : known).severity,
    ...(known.remainder && { remainder: known.remainder }),
    faults: mergedFaults(start === sighting ? [] : (known.faults ?? []), found.faults ?? []),
    ...mergedFacts(known, found, seesAll),
    precededBy: (start === sighting ? found : known).precededBy,
    leaderChanges: [...changes.values()].sort((a, b) => a.at.localeCompare(b.at)).slice(0, maxLeaderChanges),
  }
  const { title, causes } = diagnosis
  const last = record.assessments.at(-1)
  const assessments =
    last !== undefined && beliefOf(last.causes) === beliefOf(causes)
      ? record.assessments.with(-1, { ...last, title, causes })
      : appended(record.assessments, diagnosis, record.isOpen || end.isOpen ? 'live' : 'recorded-data', nowMs)
  const { toMs, isOpen, hasEnd } = end
  return { ...record, fromMs: start.fromMs, hasStart: start.hasStart, toMs, isOpen, hasEnd, diagnosis, assessments }
}

/**
 * Adds an assessment to an ended incident if there is new evidence. Its times, severity and earlier assessments stay.
 * An analysis of rollups can know less than the original one, so only the log counts as new evidence then.
 */
export function reassessed(
  record: IncidentRecord,
  found: Diagnosis,
  hasRawSamples: boolean,
  nowMs: number,
): IncidentRecord {
  const { diagnosis: known, assessments } = record
  const quoted = new Set(assessments.flatMap(({ causes }) => logEvidenceOf(causes)))
  const hasNewLog = logEvidenceOf(found.causes).some((text) => !quoted.has(text))
  const isAsStrong = strengthOf(found.causes) >= strengthOf(known.causes)
  const withFacts =
    known.facts === undefined && !hasRawSamples
      ? known
      : { ...known, ...mergedFacts(known, hasRawSamples ? found : quotedFacts(found), false) }
  if (!hasNewLog && !(hasRawSamples && isAsStrong && beliefOf(found.causes) !== beliefOf(known.causes)))
    // A log that arrives late can add a fact that no detector quotes.
    return (withFacts.facts?.length ?? 0) > (known.facts?.length ?? Infinity)
      ? { ...record, diagnosis: withFacts }
      : record
  return {
    ...record,
    diagnosis: hasRawSamples || isAsStrong ? { ...withFacts, title: found.title, causes: found.causes } : withFacts,
    assessments: appended(assessments, found, 'later-evidence', nowMs),
  }
}
