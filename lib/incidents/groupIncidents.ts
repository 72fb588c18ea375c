import type { Incident } from '../contract'
import { groupBy } from '../core/groupBy'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan } from '../core/time/timeSpan'
import type { Analysis } from './analyze'
import { convincingScore, type DetectorFinding } from './finding'
import { isEffect, rankCauses } from './rankCauses'
import type { Symptom } from './symptoms'
import { mayShare, type Track, trackOf } from './tracks'

/** An incident ends after this long without trouble. */
const quietMs = 20_000
/** If the same problem returns on the same member within this time, it belongs to the same incident. */
export const recurrenceMs = 60_000
/** An incident stays open for this long if observation stops, because nothing shows that it has ended. */
export const unobservedMs = 10 * 60_000
/** After a pause, a detector needs this long to find a fault again. */
const rediscoveryMs = 40_000
/** A problem joins the incident of a long-lasting (chronic) condition only within this time of the incident's start. */
const onsetMs = 60_000
/** A cause that appears this long after an incident began starts a new incident, even if the first continues. */
const developmentMs = 5 * 60_000
/** A finding that ended this long before an incident can still be its cause. */
const leadMs = 10_000
/** An incident quotes the log from this long before its start, because the log often shows a fault first. */
export const logLeadMs = 30_000

export interface IncidentGroup extends TimeSpan {
  readonly severity: Incident['severity']
  /** The incident is over once the cluster has been observed beyond this time. */
  readonly quietAtMs: number
  /** True if only errors in the log opened the incident. */
  readonly isFromLog: boolean
  readonly track: Track
  readonly causes: readonly DetectorFinding[]
  readonly effects: readonly DetectorFinding[]
  readonly symptoms: readonly Symptom[]
}

type Opener = DetectorFinding | Symptom

const isFinding = (one: Opener): one is DetectorFinding => 'detector' in one
const isChronic = (one: Opener) => isFinding(one) && one.detector.isChronic === true
const resumedMsOf = (one: Opener) => (isFinding(one) ? one.resumedMs : undefined)
const quietAfter = (one: Opener) =>
  Math.max(
    one.toMs + Math.max(quietMs, (isFinding(one) && one.holdMs) || 0),
    (resumedMsOf(one) ?? -Infinity) + rediscoveryMs,
  )

/** Without this, a restart of etcdscope would end an incident, and the same fault would page again. */
function withResumption(finding: DetectorFinding, pauses: readonly TimeSpan[]): DetectorFinding {
  const cuts = (pause: TimeSpan) =>
    lengthOf(pause) < unobservedMs && finding.fromMs < pause.fromMs && Math.abs(finding.toMs - pause.fromMs) <= leadMs
  const pause = finding.opens === 'warning' || finding.opens === 'critical' ? pauses.find(cuts) : undefined
  return pause === undefined ? finding : { ...finding, resumedMs: pause.toMs }
}

/** Returns the incidents, oldest first. */
export function groupIncidents({ findings, symptoms, logSurges, pauses = [] }: Analysis): IncidentGroup[] {
  const separate = [...new Set(findings)].filter(({ detector }) => detector.isSeparate)
  const unique = [...new Set(findings)]
    .filter(({ detector }) => !detector.isSeparate)
    .map((finding) => withResumption(finding, pauses))
  const explaining = unique.filter(({ score }) => score > 0)
  // What routine work explains, such as the exit of a removed member, must not hide a fault of the whole cluster.
  const routine = explaining.filter(({ opens }) => opens === null)
  const harmful = explaining.filter((one) => !isEffect(one, routine))
  const effects = new Set(
    unique.filter((one) => one.detector.effectOf && isEffect(one, one.detector.isClusterWide ? harmful : explaining)),
  )
  const causes = unique.filter((one) => !effects.has(one))
  const groups: Opener[][] = []
  const openers = [...causes, ...new Set(symptoms)].filter(({ opens }) => opens !== null)
  const tracks = new Map([...unique, ...symptoms].map((one) => [one, trackOf(one, symptoms)]))
  const trackIn = (some: readonly Opener[]) => some.map((one) => tracks.get(one)).find(Boolean) ?? null
  for (const opener of openers.sort((a, b) => a.fromMs - b.fromMs)) {
    const eligible = groups.filter((one) => mayShare(trackIn(one), trackIn([opener])))
    const group =
      eligible.findLast((one) => one.some((other) => isRejectedBy(opener, other))) ??
      eligible.findLast((one) => one.findLast((other) => continues(opener, other))) ??
      eligible.findLast((one) => accompanies(opener, one))
    if (group === undefined) groups.push([opener])
    else group.push(opener)
  }
  // The log is evidence for an incident that exists anyway. It must not prolong one or join two. Nor does it open
  // one for a condition that a detector has recognized as routine, such as a planned stop.
  const spans = [...groups.map(hullOf), ...causes.filter(({ score }) => score >= convincingScore)]
  // Errors that began long before a problem keep their own incident, because that problem does not quote them as new.
  const unnoticed = logSurges.filter(
    (surge) => !spans.some((span) => overlaps(span, surge, quietMs) && span.fromMs <= surge.fromMs + logLeadMs),
  )
  groups.push(...chained(unnoticed, quietMs))
  const incidents = groups.map((group): IncidentGroup => {
    const span = hullOf(group)
    const members = new Set(group)
    const beginning = { fromMs: span.fromMs - leadMs, toMs: Math.min(span.toMs, span.fromMs + developmentMs) }
    const track = trackIn(group)
    const isNear = (one: Opener) => overlaps(one, beginning) && mayShare(track, trackIn([one]))
    const belongs = (one: Opener) => members.has(one) || (one.opens === null && isNear(one))
    return {
      ...span,
      severity: severityOf(group),
      quietAtMs: Math.max(...group.map(quietAfter)),
      isFromLog: group[0]?.kind === 'log',
      track,
      causes: rankCauses(causes.filter(belongs), span),
      effects: rankCauses([...effects].filter(isNear), span),
      symptoms: symptoms.filter(belongs),
    }
  })
  const events = [...groupBy(separate, ({ kind }) => kind).values()].flatMap((same) => chained(same, 0))
  return [...incidents, ...events.map(separateIncident)].sort((a, b) => a.fromMs - b.fromMs)
}

/** Makes one incident of two groups. */
export function joinedGroups(a: IncidentGroup, b: IncidentGroup): IncidentGroup {
  const span = hullOf([a, b])
  return {
    ...span,
    severity: severityOf([{ opens: a.severity }, { opens: b.severity }]),
    quietAtMs: Math.max(a.quietAtMs, b.quietAtMs),
    isFromLog: a.isFromLog && b.isFromLog,
    track: a.track ?? b.track,
    causes: rankCauses([...a.causes, ...b.causes], span),
    effects: rankCauses([...a.effects, ...b.effects], span),
    symptoms: [...new Set([...a.symptoms, ...b.symptoms])],
  }
}

const severityOf = (group: readonly Pick<Opener, 'opens'>[]) =>
  (['critical', 'warning'] as const).find((one) => group.some(({ opens }) => opens === one)) ?? 'info'

/** Neighbouring chunks find the same event, and the longest finding has seen the most of it. */
function separateIncident(findings: readonly DetectorFinding[]): IncidentGroup {
  return {
    ...hullOf(findings),
    severity: severityOf(findings),
    quietAtMs: Math.max(...findings.map(quietAfter)),
    isFromLog: false,
    track: null,
    causes: findings.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, 1),
    effects: [],
    symptoms: [],
  }
}

/** Writes fail for as long as the quota is exceeded. They must not keep the incident of a second fault open. */
const isRejectedBy = (next: Opener, earlier: Opener) =>
  next.kind === 'errors' && earlier.kind === 'quota-exceeded' && next.fromMs < earlier.toMs

function continues(next: Opener, earlier: Opener): boolean {
  const kindOf = (one: Opener) => (isFinding(one) ? one.detector.kind : one.kind)
  const isSame = kindOf(next) === kindOf(earlier) && next.members.join() === earlier.members.join()
  const resumedMs = resumedMsOf(earlier)
  // After a pause, the same member's fault can have another cause, because its start is no longer part of it.
  const isSameSubject = isSame || (next.members.length > 0 && next.members.join() === earlier.members.join())
  if (resumedMs !== undefined && isSameSubject && next.fromMs <= resumedMs + rediscoveryMs) return true
  // Only findings get the `recurrenceMs` allowance, because a symptom that returns may have another cause.
  return isSame && next.fromMs <= Math.max(quietAfter(earlier), earlier.toMs + (isFinding(next) ? recurrenceMs : 0))
}

function accompanies(next: Opener, group: readonly Opener[]): boolean {
  const afterMs = next.fromMs - (group[0]?.fromMs ?? 0)
  if (afterMs > developmentMs && isFinding(next) && group.some(isFinding)) return false
  const untilMs = (one: Opener) => (isFinding(one) && one.detector.isRecurrent ? quietAfter(one) : one.toMs + quietMs)
  return group.some((one) => next.fromMs <= untilMs(one) && (!isChronic(one) || afterMs <= onsetMs))
}
