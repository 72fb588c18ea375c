import type { CauseKind, Incident, IncidentCause } from '../contract'
import { isPresumed } from '../contract/clusters/leaderTransition'
import { listText } from '../core/text/listText'
import { timeOf } from '../core/time/instant'
import { contains, hullOf, widened } from '../core/time/timeSpan'
import { withClusterVariables } from '../format/clusterCommands'
import { withVariableHint } from '../format/commandVariables'
import type { ClusterRef, StoreReader } from '../store/store'
import type { Analysis } from './analyze'
import { assess } from './confidence'
import { ledByDifferences } from './differences'
import { leaderChangeItem } from './elections/leaderChangeItem'
import type { Fact } from './facts/factsOf'
import { factsAround, listFacts } from './facts/listFacts'
import { convincingScore, type DetectorFinding, partsOf } from './finding'
import type { IncidentGroup } from './groupIncidents'
import { impactOf } from './impact/impactOf'
import { isExplainedBy } from './rankCauses'
import { strongest } from './symptoms'
import { stepMs } from './timeline/sampleGrid'
import { withWriter } from './withWriter'

const precedingMs = 5 * 60_000
const repeatsSymptom: readonly CauseKind[] = ['member-down', 'traffic-drop', 'rejected-requests']
const maxCauses = 5
const maxObservations = 12
/** A weaker finding is not worth mentioning. */
const minScore = 0.3

type Diagnosis = Omit<Incident, 'id' | 'from' | 'to'>

/** Describes the causes and the impact of an incident. */
export async function diagnose(
  reader: StoreReader,
  cluster: ClusterRef,
  incident: IncidentGroup,
  analysis: Analysis,
): Promise<Diagnosis> {
  const causes = await Promise.all(incident.causes.slice(0, maxCauses).map((one) => withWriter(reader, cluster, one)))
  if (causes[0] !== undefined) causes[0] = ledByDifferences(causes[0])
  const named = causes.map((one) => {
    const [first = '', later = ''] = partsOf(one.nextStep).map((text) =>
      withVariableHint(withClusterVariables(text, cluster.name)),
    )
    return { ...one, nextStep: [first, later] as const }
  })
  // An effect can begin before the incident, and a guess about its cause must not hide what was observed then.
  const facts = factsAround(
    hullOf([incident, ...incident.effects.filter(({ opens }) => opens !== null)]),
    analysis.facts,
  )
  const impact = await impactOf(reader, cluster, incident, analysis, facts)
  return diagnosisOf({ ...incident, causes: named }, analysis, facts, impact)
}

function diagnosisOf(
  incident: IncidentGroup,
  analysis: Analysis,
  facts: readonly Fact[],
  impact: Incident['impact'],
): Diagnosis {
  const symptoms = strongest(incident.symptoms)
  const effects = incident.effects.filter(
    ({ score, detector }) => score >= convincingScore && !repeatsSymptom.includes(detector.kind),
  )
  const observations = [...symptoms.map(({ text }) => text), ...effects.map(effectText)].slice(0, maxObservations)
  const causes = incident.causes
    .filter(({ score }) => score >= minScore)
    .map((one) => causeOf(one, { ...incident, symptoms }, facts))
  const precededBy = changesBefore(incident, analysis)
  const ranked = isExplainedBy(incident.causes)
    ? causes.filter(({ score }) => score >= convincingScore)
    : [unknownCause(unknownTitle(incident, impact.members), precededBy), ...causes]
  return {
    severity: incident.severity,
    title: ranked[0]?.title ?? '',
    impact,
    ...listFacts(facts),
    causes: ranked,
    observations,
    precededBy,
    leaderChanges: analysis.leaderChanges
      .filter(({ atMs }) => contains(widened(incident, 5_000), atMs))
      .sort((a, b) => a.atMs - b.atMs)
      .map(leaderChangeItem),
  }
}

const effectText = ({ title, evidence }: DetectorFinding) =>
  `At the same time: ${title}. ${evidence[0]?.text ?? ''}`.trim()

function causeOf(finding: DetectorFinding, incident: IncidentGroup, facts: readonly Fact[]): IncidentCause {
  const { kind, score, members, prefix, namespace, client, evidence, stepKind, pausesMember } = finding
  const [firstStep, later] = partsOf(finding.nextStep)
  const steps = {
    nextStep: `${firstStep} ${later}`.trim(),
    ...(later && { firstStep }),
    ...(stepKind && { stepKind }),
    ...(pausesMember && { pausesMember }),
  }
  const names = {
    members: [...members],
    prefix: prefix ?? null,
    client: client ?? null,
    ...(namespace && { namespace }),
  }
  return { kind, score, ...assess(finding, incident, facts), ...names, evidence: [...evidence], ...steps }
}

const shownMs = ({ fromMs, knownMs = fromMs }: { readonly fromMs: number; readonly knownMs?: number }) => knownMs

function changesBefore(
  { fromMs, causes }: IncidentGroup,
  { operations, leaderChanges, findings }: Analysis,
): Incident['precededBy'] {
  // An incident's start is accurate to one step. An election or restart within that step is more likely an effect.
  const moves = leaderChanges
    .filter(({ atMs, planned }) => planned || atMs < fromMs)
    .map(({ atMs, fromName, toName, ...change }) => ({
      fromMs: atMs,
      kind: 'leader-change' as const,
      summary: change.planned
        ? `${fromName ?? 'The leader'} ${isPresumed(change) ? 'possibly ' : ''}transferred leadership to ${toName}.`
        : `${toName} became the leader.`,
    }))
  const deletions = new Map(
    findings
      .filter((one) => one.kind === 'mass-deletion' && !(causes[0]?.kind === one.kind && one.toMs >= fromMs))
      .map((one) => [one.fromMs, { fromMs: one.fromMs, kind: 'deletion' as const, summary: `${one.title}.` }]),
  )
  return [
    ...operations.filter((one) => one.kind !== 'restart' || one.fromMs <= fromMs),
    ...moves,
    ...deletions.values(),
  ]
    .filter((one) => one.fromMs >= fromMs - precedingMs && one.fromMs <= fromMs + stepMs)
    .map((one) => ({ ...one, atMs: shownMs(one) }))
    .sort((a, b) => a.atMs - b.atMs)
    .slice(-maxObservations)
    .map(({ atMs, kind, summary }) => ({ at: timeOf(atMs), kind, summary }))
}

function unknownTitle({ isFromLog }: IncidentGroup, members: readonly string[]): string {
  if (isFromLog) return "New errors in etcd's log"
  return members.length === 0
    ? 'Problem with an unknown cause'
    : `Problem on ${listText(members)} with an unknown cause`
}

export function unknownCause(title: string, precededBy: Incident['precededBy']): IncidentCause {
  const change =
    precededBy.findLast(({ kind }) => kind === 'setting' || kind === 'version' || kind === 'membership') ??
    precededBy.findLast(({ kind }) => kind !== 'compaction')
  return {
    kind: 'unknown',
    title,
    score: 0,
    confidence: 'possible',
    check: null,
    members: [],
    prefix: null,
    client: null,
    summary: `etcdscope has not identified the cause.${change ? ` This changed shortly before: ${change.summary}` : ''}`,
    evidence: [],
    nextStep:
      'Start with the log messages and the metrics that changed, which the incident lists if they were recorded.',
  }
}
