import type { Incident, IncidentCause } from '../../contract'
import { contains, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import type { ClusterRef } from '../../store/store'
import { timeOf } from '../common/instant'
import { leaderChangeItem } from '../members/leaderChangeItem'
import { type AnalysisScope, analysisOf, cacheOf, chunkMs, maxRangeMs } from './analysisCache'
import type { Analysis } from './analyze'
import { convincingScore, type DetectorFinding, listText } from './finding'
import { groupIncidents, type IncidentGroup, recurrenceMs } from './groupIncidents'
import { withIds } from './incidentIds'
import type { Symptom } from './symptoms'
import { withWriter } from './withWriter'

/** The entry point of the incident engine, for the API, the overview and the alert rule. */

/** An incident stays open for this long if observation stops, because nothing shows that it has ended. */
const unobservedMs = 10 * 60_000
const maxCauses = 5
const maxObservations = 12
/** A weaker finding is not worth mentioning. */
const minScore = 0.3

/** Returns up to `limit` incidents that overlap a range or are open at its start, newest first. */
export async function findIncidents(
  scope: AnalysisScope,
  cluster: ClusterRef,
  range: TimeSpan,
  limit: number,
): Promise<Incident[]> {
  const { nowMs } = scope
  let read = widened(range, recurrenceMs)
  // The range grows until it contains both ends of every incident.
  for (let marginMs = chunkMs; ; marginMs *= 2) {
    const analysis = await analysisOf(scope, cluster, read)
    const observedMs = hullOf(analysis.observed).toMs
    const isOpen = ({ quietAtMs }: IncidentGroup) => quietAtMs > observedMs && nowMs - observedMs < unobservedMs
    const all = groupIncidents(analysis)
    const isWanted = (one: IncidentGroup) => overlaps(isOpen(one) ? { ...one, toMs: nowMs } : one, range)
    const needed = widened(hullOf(all.filter(isWanted)), recurrenceMs)
    const [isCutBefore, isCutAfter] = [needed.fromMs < read.fromMs, needed.toMs > read.toMs && read.toMs < nowMs]
    if ((isCutBefore || isCutAfter) && marginMs < maxRangeMs / 2) {
      read = widened(read, isCutBefore ? marginMs : 0, isCutAfter ? marginMs : 0)
      continue
    }
    const found = withIds(all.filter(isWanted), cacheOf(scope.reader, cluster).issuedIds).reverse().slice(0, limit)
    const items: Incident[] = []
    for (const incident of found) {
      const causes = await Promise.all(
        incident.causes.slice(0, maxCauses).map((one) => withWriter(scope.reader, cluster, one)),
      )
      items.push(incidentOf({ ...incident, causes }, analysis, read.toMs >= nowMs && isOpen(incident)))
    }
    return items
  }
}

/** Returns the incidents that are open now, most severe first. */
export async function openIncidents(scope: AnalysisScope, cluster: ClusterRef): Promise<Incident[]> {
  const recent = await findIncidents(scope, cluster, { fromMs: scope.nowMs, toMs: scope.nowMs }, 20)
  return (['critical', 'warning', 'info'] as const).flatMap((level) =>
    recent.filter(({ to, severity }) => to === null && severity === level),
  )
}

function incidentOf(incident: IncidentGroup & { id: string }, analysis: Analysis, isOpen: boolean): Incident {
  const symptoms = strongest(incident.symptoms)
  const effects = incident.effects.filter(
    ({ score, detector }) => score >= convincingScore && detector.kind !== 'member-down',
  )
  const observations = [...symptoms.map(({ text }) => text), ...effects.map(effectText)].slice(0, maxObservations)
  const causes = incident.causes.filter(({ score }) => score >= minScore).map(causeOf)
  const isExplained = (causes[0]?.score ?? 0) >= convincingScore
  const impact = impactOf(incident, symptoms, analysis)
  const ranked = isExplained
    ? causes.filter(({ score }) => score >= convincingScore)
    : [unknownCause(impact.members, observations), ...causes]
  return {
    id: incident.id,
    from: timeOf(incident.fromMs),
    to: isOpen ? null : timeOf(incident.toMs),
    severity: incident.severity,
    title: ranked[0]?.title ?? '',
    impact,
    causes: ranked,
    observations,
    leaderChanges: analysis.leaderChanges
      .filter(({ atMs }) => contains(widened(incident, 5_000), atMs))
      .sort((a, b) => a.atMs - b.atMs)
      .map(leaderChangeItem),
  }
}

const effectText = ({ title, evidence }: DetectorFinding) =>
  `Probably an effect: ${title}. ${evidence[0]?.text ?? ''}`.trim()

/** Keeps the longest symptom of each kind and set of members. */
function strongest(symptoms: readonly Symptom[]): Symptom[] {
  const order = ['quorum', 'reads', 'outage', 'leaderless', 'errors', 'raft', 'election']
  return symptoms
    .toSorted((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind) || lengthOf(b) - lengthOf(a))
    .filter(
      (one, index, all) =>
        all.findIndex(({ kind, members }) => kind === one.kind && `${members}` === `${one.members}`) === index,
    )
}

function causeOf({
  detector,
  title,
  score,
  members,
  prefix,
  client,
  summary,
  evidence,
  nextStep,
}: DetectorFinding): IncidentCause {
  const names = { members: [...members], prefix: prefix ?? null, client: client ?? null }
  return { kind: detector.kind, title, score, ...names, summary, evidence: [...evidence], nextStep }
}

function unknownCause(members: readonly string[], observations: readonly string[]): IncidentCause {
  return {
    kind: 'unknown',
    title:
      members.length === 0 ? 'Problem with an unknown cause' : `Problem on ${listText(members)} with an unknown cause`,
    score: 0,
    members: [],
    prefix: null,
    client: null,
    summary: `The recorded data does not show the cause. ${observations[0] ?? ''}`.trim(),
    evidence: observations.map((text) => ({ text, supports: true, source: 'state' })),
    nextStep: "Compare the members' metrics before and during the incident, and read etcd's log for that time.",
  }
}

function impactOf(incident: IncidentGroup, symptoms: readonly Symptom[], { observed }: Analysis): Incident['impact'] {
  const watched = observed.filter((span) => overlaps(span, incident))
  const all = [...new Set(watched.flatMap(({ members }) => members))].sort()
  const blocking = incident.causes.find(({ opens, detector }) => opens === 'critical' && detector.isChronic)
  if (blocking !== undefined) return { level: 'unavailable', members: all, summary: 'The cluster rejects writes.' }
  // Ignore symptoms that are much shorter than the longest, such as a brief delay on another member in an election.
  const longestMs = Math.max(0, ...symptoms.map(lengthOf))
  const main = symptoms.filter((one) => lengthOf(one) * 3 >= longestMs || one.kind === 'quorum')
  const [first] = main
  if (first === undefined) {
    const [unprobed] = incident.causes.flatMap(({ score, members, detector }) =>
      score >= convincingScore ? (detector.unprobedImpact?.(listText(members)) ?? []) : [],
    )
    if (unprobed !== undefined) {
      return { level: 'unknown', members: [], summary: `${unprobed} The reads of etcdscope cannot show this.` }
    }
    return watched.some(({ isProbed }) => isProbed)
      ? { level: 'none', members: [], summary: 'No member failed or delayed the reads of etcdscope.' }
      : { level: 'unknown', members: [], summary: 'Client latency was not measured.' }
  }
  const members = [...new Set(main.flatMap((one) => one.members))].sort()
  const extent =
    members.length === 0
      ? ''
      : all.every((name) => members.includes(name))
        ? 'Clients of all members were affected. '
        : `Clients of ${listText(members)} were affected. `
  return { level: first.kind === 'quorum' ? 'unavailable' : 'degraded', members, summary: extent + first.text }
}
