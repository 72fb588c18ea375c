import type { Incident } from '../../contract'
import { listText } from '../../core/text/listText'
import { contains, lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import { lostLeasesText } from '../../format/lostLeases'
import { formatDuration, plural } from '../../format/units'
import type { ClusterRef, StoreReader } from '../../store/store'
import type { Analysis } from '../analyze'
import type { Fact } from '../facts/factsOf'
import { convincingScore } from '../finding'
import type { IncidentGroup } from '../groupIncidents'
import { overAfterMs } from '../present'
import { noticedMs, type Pause, type Symptom, strongest, type Wait } from '../symptoms'
import { sustainedMs } from '../timeline/episodes'
import { sumOf } from '../timeline/timeline'
import { lostLeasesOf } from '../witnesses/lostLeases'
import { expiredLeasesIn } from './expiredLeases'
import { type Harm, harms, harmTexts, rejectedWritesText } from './harms'
import { pausesIn, pauseText, writePauseOf } from './writePause'

/**
 * Says how much an incident hurt, in the terms of a client. The page, the reports, the CLI, MCP and messages all show
 * this summary as it is, so it has to be short.
 */

type Impact = Incident['impact']

export async function impactOf(
  reader: StoreReader,
  cluster: ClusterRef,
  incident: IncidentGroup,
  analysis: Analysis,
  facts: readonly Fact[],
): Promise<Impact> {
  const pauses = pausesIn(incident, analysis)
  const elected = analysis.leaderChanges
    .filter(({ atMs }) => contains(widened(incident, 5_000), atMs))
    .sort((a, b) => a.atMs - b.atMs)
  const { summary: requests, ...extent } = onRequests(incident, analysis, pauses, formerLeaderOf(elected))
  const lostLeases = extent.level === 'none' ? [] : lostLeasesOf(incident, facts)
  const observedMs = Math.max(...analysis.observed.map(({ toMs }) => toMs))
  const expiredLeases = await expiredLeasesIn(reader, cluster, {
    pauses,
    toMs: incident.toMs,
    observedMs,
    leaderIds: elected.map(({ toMemberId }) => toMemberId),
  })
  const writePause = writePauseOf(pauses)
  const leases =
    expiredLeases === undefined || lostLeases.length > 0
      ? ''
      : `, and ${expiredLeases === 0 ? 'no lease' : plural(expiredLeases, 'lease')} expired`
  const stop = writePause && `${pauseText(pauses, writePause)}${leases}.`
  const harm = harmToData(incident, extent.level, facts)
  const hasAlarmEnded = harm === 'rejected-writes' && incident.toMs < observedMs - overAfterMs
  const harmText = hasAlarmEnded ? rejectedWritesText : harm && harmTexts[harm]
  const slowestRequestMs = Math.round(Math.max(0, ...incident.symptoms.map(({ slowestMs = 0 }) => slowestMs)))
  return {
    ...extent,
    ...(harm !== undefined && extent.level === 'none' && { level: 'unknown' }),
    ...(harm && { harm }),
    summary: [harmText, stop, harm === undefined && requests, lostLeasesText(lostLeases)].filter(Boolean).join(' '),
    ...(writePause && { writePause }),
    ...(slowestRequestMs > 0 && { slowestRequestMs }),
    ...(expiredLeases !== undefined && { expiredLeases }),
    ...(lostLeases.length > 0 && { lostLeases }),
  }
}

const rejectsWrites = ({ causes }: IncidentGroup) =>
  causes.some(({ opens, kind }) => opens === 'critical' && (kind === 'quota-exceeded' || kind === 'corruption'))

/** Returns a harm that matters more than any slow request. */
function harmToData(incident: IncidentGroup, level: Impact['level'], facts: readonly Fact[]): Harm | undefined {
  const [cause] = incident.causes
  const harm = cause !== undefined && cause.score >= convincingScore ? harms[cause.kind] : undefined
  if (harm !== undefined) return harm
  if (rejectsWrites(incident)) return 'rejected-writes'
  const differs = level !== 'unavailable' && facts.some(({ kind }) => kind === 'data-differs')
  return differs ? 'wrong-data' : undefined
}

function formerLeaderOf(changes: Analysis['leaderChanges']): string | null {
  const [first, last] = [changes.at(0), changes.at(-1)]
  return first?.planned === false && last?.toName !== first.fromName ? first.fromName : null
}

/** Describes what happened to requests. The summary leaves out what the pauses already say, and can be empty. */
function onRequests(
  incident: IncidentGroup,
  { observed }: Analysis,
  pauses: readonly Pause[],
  formerLeader: string | null,
): Impact {
  const watched = observed.filter((span) => overlaps(span, incident))
  const all = [...new Set(watched.flatMap(({ members }) => members))].sort()
  if (rejectsWrites(incident)) return { level: 'unavailable', members: all, summary: '' }
  const symptoms = strongest(incident.symptoms)
  // Ignore symptoms that are much shorter than the longest, such as a brief delay on another member in an election.
  const longestMs = Math.max(0, ...symptoms.map(lengthOf))
  const main = symptoms.filter((one) => lengthOf(one) * 3 >= longestMs || /^(quorum|outage)$/.test(one.kind))
  const [first] = main
  // Only a stall stops writes without a symptom, because nothing is measured while it lasts.
  if (first === undefined && pauses.length > 0) return { level: 'unavailable', members: [], summary: '' }
  if (first === undefined) return withoutSymptoms(incident, watched)
  // Clients that send nothing may be unable to, or may have nothing to send.
  if (first.kind === 'traffic')
    return { level: incident.severity === 'critical' ? 'unavailable' : 'unknown', members: [], summary: first.text }
  const members = membersOf(main)
  if (first.kind === 'quorum') return { level: 'unavailable', members, summary: '' }

  if (pauses.length === 0 && incident.causes[0]?.impact?.level === 'unavailable') return incident.causes[0].impact

  const nameOf = (some: readonly string[]) => {
    if (all.length > 1 && all.every((name) => some.includes(name))) return 'all members'
    return `${pauses.length === 0 && `${some}` === formerLeader ? 'the former leader ' : ''}${listText(some)}`
  }
  // Every member is slow during a pause, and the member that caused it takes a little longer to return.
  const pausedMs = pauses.length === 0 ? -1 : sumOf(pauses.map(lengthOf)) + sustainedMs
  const lasting = main.filter((one) => one.members.length > 0 && lengthOf(one) > pausedMs)
  const logged = incident.symptoms.filter(({ slowestMs }) => slowestMs !== undefined)
  const slowestMs = Math.max(0, ...logged.map((one) => one.slowestMs ?? 0))
  const measured = lasting.filter((one) => !logged.includes(one))
  // Slightly slow requests are not worth a sentence next to anything else.
  const slow = slowestMs >= noticedMs || measured.length + pauses.length === 0 ? membersOf(logged) : []
  const others = measured.filter((one) => !one.members.every((name) => slow.includes(name)))
  const hasFailures = others.length < measured.length || logged.some((one) => one.hasFailures)
  const sentences = [
    slow.length > 0 &&
      waitsText(
        logged.flatMap(({ waits = [] }) => waits),
        nameOf,
        hasFailures,
      ),
    others.length > 0 && troubleText(others, nameOf(membersOf(others))),
  ]
  return { level: 'degraded', members, summary: sentences.filter(Boolean).join(' ') }
}

/** Members whose longest waits are this close share one number. */
const similarShare = 0.9

function waitsText(waits: readonly Wait[], nameOf: (some: readonly string[]) => string, hasFailures: boolean): string {
  const longestOf = (some: readonly Wait[]) => Math.max(...some.map(({ tookMs }) => tookMs))
  const namesIn = (some: readonly Wait[]) => [...new Set(some.map(({ member }) => member))].sort()
  const longestMs = longestOf(waits)
  const worst = namesIn(waits.filter(({ tookMs }) => tookMs >= similarShare * longestMs))
  const rest = waits.filter(({ member }) => !worst.includes(member))
  const clause = `Requests to ${nameOf(worst)} took up to ${formatDuration(longestMs)}`
  if (rest.length === 0) return `${clause}${hasFailures ? ', and some failed' : ''}.`
  return `${clause}, and those to ${nameOf(namesIn(rest))} up to ${formatDuration(longestOf(rest))}.${hasFailures ? ' Some failed.' : ''}`
}

const membersOf = (symptoms: readonly Symptom[]) => [...new Set(symptoms.flatMap(({ members }) => members))].sort()

function troubleText(symptoms: readonly Symptom[], names: string): string {
  // After a brief absence, a request can have only waited.
  const isLong = (one: Symptom) => /^(outage|leaderless)$/.test(one.kind) && lengthOf(one) >= sustainedMs
  const members = membersOf(symptoms)
  if (membersOf(symptoms.filter(isLong)).length === members.length) return `Requests to ${names} failed.`
  if (symptoms.every(({ kind }) => kind === 'errors')) return `Some requests to ${names} failed.`
  const readMs = symptoms.find((one) => one.members.length === members.length)?.readMs
  const isOnlySlow = symptoms.every(({ kind, readMs }) => kind === 'raft' || readMs !== undefined)
  return isOnlySlow && readMs !== undefined
    ? `Reads through ${names} took about ${formatDuration(readMs)}.`
    : `Requests to ${names} were slow or failed.`
}

function withoutSymptoms({ causes }: IncidentGroup, watched: Analysis['observed']): Impact {
  if (causes[0]?.impact !== undefined) return causes[0].impact
  const [unprobed] = causes.flatMap(({ score, members, detector }) =>
    score >= convincingScore ? (detector.unprobedImpact?.(listText(members)) ?? []) : [],
  )
  if (unprobed !== undefined) return { level: 'unknown', members: [], summary: unprobed }
  return watched.some(({ isProbed }) => isProbed)
    ? { level: 'none', members: [], summary: 'No effect on clients was measured.' }
    : { level: 'unknown', members: [], summary: 'The effect on clients is unknown.' }
}
