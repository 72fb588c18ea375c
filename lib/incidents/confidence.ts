import type { CauseKind, IncidentCause } from '../contract'
import { listText } from '../core/text/listText'
import { contains, overlaps, widened } from '../core/time/timeSpan'
import { detectorOf } from './detectors'
import type { Election } from './elections/election'
import type { Fact } from './facts/factsOf'
import { listFacts } from './facts/listFacts'
import { convincingScore, type DetectorFinding } from './finding'
import type { IncidentGroup } from './groupIncidents'
import type { Symptom } from './symptoms'

/** Only this file confirms a cause. A stored fact must state it, and it must leave nothing unexplained (ADR 0034). */

/** Scrapes can show a cause and its effect this far apart. */
const lagMs = 15_000

/** Returns the fact that states a cause. It is given the facts of the cause's time. */
type Statement = (facts: readonly Fact[], cause: DetectorFinding) => Fact | undefined

const anywhere =
  (kind: Fact['kind']): Statement =>
  (facts) =>
    facts.find((one) => one.kind === kind)

const onEachMember =
  (...kinds: readonly Fact['kind'][]): Statement =>
  (facts, { members }) => {
    const found = members.map((name) => facts.find((one) => kinds.includes(one.kind) && one.members.includes(name)))
    return found.includes(undefined) ? undefined : found[0]
  }

/** Such a fact does not say which member is at fault, so it states no cause that blames one. */
const withoutBlame =
  (kind: Fact['kind']): Statement =>
  (facts, cause) =>
    cause.members.length === 0 ? anywhere(kind)(facts, cause) : undefined

/** A process's last line does not say why the member was still absent long after its next start. */
const endedBy =
  (kind: Fact['kind']): Statement =>
  (facts, cause) => {
    const events = facts
      .filter((one) => one.kind === kind || (one.kind === 'process-started' && one.fromMs < cause.toMs - lagMs))
      .sort((a, b) => a.fromMs - b.fromMs)
    const last = cause.members.flatMap((name) => events.findLast(({ members }) => members.includes(name)) ?? [])
    return onEachMember(kind)(last, cause)
  }

const statedBy: Partial<Record<CauseKind, Statement>> = {
  'failed-start': endedBy('fatal-line'),
  'member-crash': (facts, cause) => endedBy(cause.podExit ? 'pod-exit' : 'fatal-line')(facts, cause),
  'member-stopped': endedBy('signal'),
  'quota-exceeded': anywhere('nospace-alarm'),
  corruption: withoutBlame('corrupt-alarm'),
  // Silence alone also fits a fault between etcdscope and the cluster.
  'quorum-lost': (...given) =>
    onEachMember('no-response', 'no-leader')(...given) &&
    (anywhere('no-leader')(...given) ?? onEachMember('signal', 'fatal-line')(...given)),
  'membership-change': onEachMember('member-unstarted', 'member-removed'),
  'cluster-mismatch': (...given) =>
    withoutBlame('other-cluster-id')(...given) ?? onEachMember('other-cluster-id')(...given),
  'certificate-expired': anywhere('certificate-expired'),
  'mass-deletion': anywhere('keys-deleted'),
  'storage-failure': anywhere('storage-check-failed'),
}

/** The detectors of these kinds put further inferences into their titles, which the fact does not state. */
const statedTitles: Partial<Record<CauseKind, (names: string) => string>> = {
  'quorum-lost': () => 'Quorum lost',
  'member-crash': (names) => `${names} exited with an error`,
}

/** A detector cannot confirm its finding, but its doubts count. */
const isDoubted = ({ score, suspectedTitle, evidence }: DetectorFinding) =>
  score < convincingScore || suspectedTitle !== undefined || evidence.some(({ supports }) => !supports)

export const rivalsOf = ({ kind, rivals = detectorOf[kind].rivals }: DetectorFinding) => rivals

const uncapitalized = ({ title, members }: DetectorFinding) =>
  members.some((name) => title.startsWith(name)) ? title : title.charAt(0).toLowerCase() + title.slice(1)

/** An alarm and an exit that a Pod reported are observations, even if they do not explain the whole incident. */
export const hedgedTitleOf = (cause: DetectorFinding) =>
  cause.suspectedTitle ?? (cause.podExit || cause.isAlarm ? cause.title : `Suspected: ${uncapitalized(cause)}`)

/** Returns a cause's confidence, with a title and a summary that claim no more than that, and the known damage. */
export function assess(
  cause: DetectorFinding,
  incident: IncidentGroup,
  facts: readonly Fact[],
): Pick<IncidentCause, 'confidence' | 'check' | 'fact' | 'unexplained' | 'title' | 'summary' | 'damagedMemberIds'> {
  const { kind, members, title, summary, damagedMemberIds = [] } = cause
  const near = facts.filter((one) => overlaps(one, cause, lagMs))
  const stated = isDoubted(cause) ? undefined : statedBy[kind]?.(near, cause)
  const [fact] = listFacts(stated ? [stated] : []).facts
  const unexplained = unexplainedBy(cause, incident)
  // Damage does not depend on whether it caused this incident.
  const damage = damagedMemberIds.length > 0 && { damagedMemberIds: [...damagedMemberIds] }
  const common = { ...(fact && { fact }), unexplained, ...damage }
  if (fact && unexplained.length === 0) {
    const statedTitle = (fact.kind !== 'pod-exit' && statedTitles[kind]?.(listText(members))) || title
    return { confidence: 'confirmed', check: null, title: statedTitle, summary, ...common }
  }
  const [alternatives, check = null] = (fact ? null : rivalsOf(cause)) ?? []
  return {
    confidence: 'possible',
    check,
    title: hedgedTitleOf(cause),
    summary: alternatives ? `${summary} The evidence also fits ${alternatives}.` : summary,
    ...common,
  }
}

/** Returns the symptoms, and the other findings that opened the incident, outside a cause's time or members. */
function unexplainedBy(cause: DetectorFinding, { causes, effects, symptoms }: IncidentGroup) {
  const { slowsClients, measuredBy } = detectorOf[cause.kind]
  const time = widened(cause, lagMs, lagMs + (cause.holdMs ?? 0))
  const costsQuorum = effects.some(
    ({ kind, detector }) => kind === 'quorum-lost' && detector.effectOf?.includes(cause.kind),
  )
  // A cause that comes from writes explains no more because it is unknown which member they filled.
  const isEverywhere = cause.detector.isClusterWide === true || (cause.members.length === 0 && measuredBy === undefined)
  const covers = ({ fromMs, toMs, members }: DetectorFinding | Symptom, spreads: boolean) =>
    contains(time, fromMs) &&
    contains(time, toMs) &&
    (isEverywhere || spreads || members.every((name) => cause.members.includes(name)))
  // The leader's trouble, a lost quorum and writes reach the clients of every member, but stop no other member.
  const reachesAll = cause.isOnLeader === true || costsQuorum || measuredBy !== undefined
  const explains = (one: Symptom) =>
    !(slowsClients === 'never' && one.kind === 'reads') && covers(one, reachesAll && one.kind !== 'outage')
  return [
    ...symptoms.filter((one) => !explains(one)),
    ...causes
      .filter((one) => one !== cause && one.opens !== null && !covers(one, false))
      .map((one) => ({ ...one, text: `${hedgedTitleOf(one)}.` })),
  ].map(({ kind, members, text }) => ({ kind, members: [...members], text }))
}

/** Of the causes of a leader change, only a logged handover is confirmed. */
export function assessElection(
  { kind, check }: { readonly kind: string; readonly check: string },
  { transfer, signal }: Election,
): Pick<IncidentCause, 'confidence' | 'check' | 'fact'> {
  const fact = kind === 'planned-move' || (kind === 'graceful-stop' && signal) ? transfer : undefined
  return fact ? { confidence: 'confirmed', check: null, fact } : { confidence: 'possible', check }
}
