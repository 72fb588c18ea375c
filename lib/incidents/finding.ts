import type { CauseEvidence, CauseKind, Incident } from '../contract'
import { listText } from '../core/text/listText'
import { shortenError } from '../core/text/shortenError'
import { hullOf, lengthOf, type TimeSpan } from '../core/time/timeSpan'
import { formatDuration, formatMetric } from '../format/units'
import type { MassDeletion } from './deletions/deletionTracker'
import type { ExplainedInputs } from './explainedInputs'
import { type TimelineLogLine, textOf } from './timeline/logLines'
import type { PodExit } from './timeline/podExits'
import type { QuietLimits } from './timeline/quietLimits'
import { type Signal, signals } from './timeline/signals'
import { meanOf, middle, sumOf, type Timeline } from './timeline/timeline'

/** Types that all detectors share. A detector reports findings. A finding's score is the sum of its clues' weights. */

/** A finding with a lower score is too weak to be called the cause, to open an incident or to explain another one. */
export const convincingScore = 0.5

type FoundKind = Exclude<CauseKind, 'unknown'>

/** A fact with a positive weight if it supports the cause, and a negative weight if it speaks against it. */
export interface Clue extends Omit<CauseEvidence, 'supports'> {
  readonly weight: number
}

/** The other causes that produce the same evidence, and the check that tells them apart. */
export type Rivals = readonly [alternatives: string, check: string]

/** Advice of more than about 30 words has two parts. A message has only the first, so it needs every warning about it. */
export type Step = string | readonly [first: string, later: string]

export const partsOf = (step: Step): readonly [string, string] => (typeof step === 'string' ? [step, ''] : step)

export interface Suspicion extends TimeSpan {
  readonly members: readonly string[]
  /** The severity of the incident that this finding opens. If null, it opens none, but can explain an existing one. */
  readonly opens: Incident['severity'] | null
  readonly title: string
  readonly summary: string
  readonly nextStep: Step
  /** Set it if one cause can need different steps. A change of it corrects the messages that were sent. */
  readonly stepKind?: string | undefined
  /** Set if the step pauses or restarts a working member. It is then checked against the present fault tolerance. */
  readonly pausesMember?: boolean | undefined
  /** Set if the title states only an alarm that etcd has raised. */
  readonly isAlarm?: boolean | undefined
  /** Set if the title states only what the member's Pod reported. */
  readonly podExit?: PodExit | undefined
  /** Clues that do not apply are false. */
  readonly clues: readonly (Clue | false)[]
  /** Replaces `title` if that would say too much even as a suspicion. No fact confirms such a finding. */
  readonly suspectedTitle?: string | undefined
  /** Replaces the detector's `rivals`. */
  readonly rivals?: Rivals | null
  /** The kind to report, if the evidence points away from the detector's own kind. */
  readonly kind?: FoundKind
  /** The number of writes or bytes that the finding claims. A prefix is named only if it accounts for half of them. */
  readonly excess?: number
  readonly prefix?: string | undefined
  readonly namespace?: string | undefined
  readonly client?: string | undefined
  /** Replaces the impact that the symptoms imply, if there are none. */
  readonly impact?: Incident['impact']
  /** Set if nothing but the link of etcdscope is known to have failed. It then explains no other trouble. */
  readonly isOwnLink?: boolean
  /** How long the incident stays open after the condition was last seen. */
  readonly holdMs?: number
  /** The IDs of the members whose data cannot be used as it is. */
  readonly damagedMemberIds?: readonly string[]
  /** Makes this finding one cause with those of other members that have the same kind and `fault`. */
  readonly shared?: SharedFault | undefined
}

export interface SharedFault {
  readonly fault: string
  /** Findings are cached, so this function must not keep the timeline alive. Create it outside `detect`. */
  readonly describe: (names: string) => Pick<Suspicion, 'title' | 'summary' | 'nextStep' | 'suspectedTitle'>
}

/** One way to find a cause. */
export interface Finder {
  readonly kind: FoundKind
  /** The limits of each signal that can trigger it. A signal that no detector lists is quiet only while it is constant. */
  readonly quietWhen: QuietLimits
  /** Causes that can produce this condition. If one is found, the condition is listed only as an observation. */
  readonly effectOf?: readonly CauseKind[]
  /** The condition can last for days. Problems that begin later get an incident of their own. */
  readonly isChronic?: true
  /** The condition comes and goes. Whatever begins while it is expected back belongs to its incident. */
  readonly isRecurrent?: true
  /** True if the step prevents a return of the fault, so that a message still gives it once the member is back. */
  readonly isPreventive?: true
  /** Each finding is an incident of its own. It neither explains nor hides a problem that occurs at the same time. */
  readonly isSeparate?: true
  /** The condition affects every member, whichever members it names. */
  readonly isClusterWide?: true
  /** Describes harm to clients that etcdscope's read probes miss, because the probes use one established connection. */
  readonly unprobedImpact?: (names: string) => string
  /** Describes several findings of one incident as one cause. */
  readonly combine?: (findings: readonly DetectorFinding[]) => Partial<DetectorFinding>
  readonly detect: (timeline: Timeline, deletions: readonly MassDeletion[]) => readonly Suspicion[]
}

/** Everything about one cause, with the main way to find it. */
export interface Detector extends Finder {
  /** Null if no particular other cause is known to produce the same evidence. */
  readonly rivals: Rivals | null
  /**
   * If several causes that `often` slow clients occur together, any of them may be a coincidence. One that `never` does
   * cannot explain slow reads.
   */
  readonly slowsClients: 'often' | 'indirectly' | 'never'
  /** Its name among the causes of a leader change. Null if it causes none, or if `eventRules.ts` infers it. */
  readonly electionCause: string | null
  /** The alerts that an incident with this cause replaces. */
  readonly explains: readonly ExplainedInputs[]
  /** What to count in the recorded changes, to name the prefix and the writer. */
  readonly measuredBy?: 'writes' | 'bytes' | 'deletes'
}

/** A setting, limit, version or address in which a member differs from the others or from its own past. */
export interface Difference {
  readonly name: string
  readonly member: string
  readonly text: string
  /** Null if the difference cannot produce the finding. It is then only mentioned. */
  readonly advice: string | null
}

export interface DetectorFinding extends Omit<Suspicion, 'clues'> {
  readonly detector: Finder
  readonly kind: FoundKind
  readonly score: number
  readonly evidence: readonly CauseEvidence[]
  readonly differences?: readonly Difference[]
  /** True if one of its members was the leader, whose trouble can reach the clients of every member. */
  readonly isOnLeader?: boolean
  /** True if it opens nothing and covers less than half of its incident. It is then never the first cause. */
  readonly isIncidental?: boolean
  /** If it lasted until observation paused, when that pause ended. Nothing shows that it was over before. */
  readonly resumedMs?: number | undefined
}

export function findingOf(detector: Finder, { clues, ...suspicion }: Suspicion): DetectorFinding {
  const found = clues.filter((one) => one !== false)
  const total = found.reduce((sum, { weight }) => sum + weight, 0)
  const score = Math.round(Math.min(0.99, Math.max(0, total)) * 100) / 100
  const evidence = found.map(({ weight, ...fact }) => ({ ...fact, supports: weight >= 0 }))
  return {
    kind: detector.kind,
    ...suspicion,
    detector,
    score,
    evidence,
    opens: score >= convincingScore ? suspicion.opens : null,
  }
}

export const stateClue = (weight: number, text: string): Clue => ({ weight, text, source: 'state' })

export function metricClue(weight: number, signal: Signal, text: string): Clue {
  return { weight, text, source: 'metric', metric: signals[signal].metric }
}

export function logClue(weight: number, line: TimelineLogLine | undefined): Clue | false {
  if (line === undefined) return false
  return { weight, text: `${line.member} logged: ${shortenError(textOf(line))}`, source: 'log' }
}

/** Quotes a line as a sentence. */
export const quoteOf = (line: TimelineLogLine) =>
  `${line.member} logged: ${shortenError(textOf(line)).replace(/\.$/, '')}.`

/** A shorter absence of a member is left out of every stated duration, so that all texts agree. */
export const minAbsenceMs = 2_000

/** Returns "for 5 s", or "3 times within 29 s, for 15 s in total". */
export function durationsText(spans: readonly TimeSpan[]): string {
  const total = `for ${formatDuration(sumOf(spans.map(lengthOf)))}`
  return spans.length < 2
    ? total
    : `${spans.length} times within ${formatDuration(lengthOf(hullOf(spans)))}, ${total} in total`
}

/** Compares a signal (a metric) in `where` with its earlier values, and with its values on the other members. */
export function compareWithBaseline(
  timeline: Timeline,
  signal: Signal,
  where: TimeSpan & { readonly members: readonly string[] },
) {
  const { label, unit } = signals[signal]
  const { members } = where
  const during = meanOf(members.map((member) => timeline.mean(signal, member, where)))
  const before = meanOf(members.map((member) => timeline.usual(signal, member, where.fromMs)))
  const others = middle(timeline.othersThan(...members).map((member) => timeline.mean(signal, member, where)))
  const references = [
    ...(Number.isNaN(before) ? [] : [`${formatMetric(before, unit)} before`]),
    ...(Number.isNaN(others) ? [] : [`${formatMetric(others, unit)} on the other members`]),
  ]
  /** For example, "290 ms, against 2 ms before and 2 ms on the other members". */
  const text = formatMetric(during, unit) + (references.length === 0 ? '' : `, against ${listText(references)}`)
  const clue = (weight: number, meaning?: string) =>
    metricClue(weight, signal, `${label} on ${listText(members)}: ${text}.${meaning ? ` ${meaning}` : ''}`)
  return { during, before, others, text, clue }
}
