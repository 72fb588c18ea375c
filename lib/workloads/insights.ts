import { shortenError } from '../core/text/shortenError'
import type { PodProblem } from '../kubernetes/kinds/podState'
import type { StoredInsight } from '../store'
import { deadlineInsights } from '../store/interfaces/workloads'
import { type CrashLoop, relapseSinceMs } from './crashLoops'
import { evictionInsights } from './evictions'
import { insight, sorted } from './insight'
import type { Entry, WorkloadModel } from './model'
import { type RunContext, runInsights } from './runInsights'
import { byStartOfRun } from './series'

/**
 * Computes the insights of one workload at a point in time. An insight is a detected problem, such as crashing Pods.
 * Time-based ones are omitted until they are due, except for `deadlineInsights`. `nextMs` is the time to evaluate again.
 */

/** The time allowed for provisioning a load balancer or a volume. */
const provisionWindowMs = 60_000
/** A working cluster writes every few seconds, so a shorter silence says little about one of its schedules. */
const silenceMs = 1_800_000
/** An operator begins a renewal when it is due, so after this time it is not working. */
const renewalWindowMs = 600_000
/** A workload is flapping if it leaves Current `flapDepartures` times within this window without a spec change. */
export const flapWindowMs = 1_800_000
const flapDepartures = 3

/** A health script's message gets a higher limit, because nothing else explains the result of the script. */
const maxScriptMessageLength = 500

export interface InsightContext extends RunContext {
  /** The times at which the status left Current since the last spec change. Null on a timer-driven evaluation. */
  readonly departures: readonly number[] | null
  readonly crashLoop: CrashLoop | null
}

export interface InsightResult {
  /** The order of kinds is fixed, so that equal states produce equal lists. */
  readonly insights: readonly StoredInsight[]
  /** When the next time-based insight is due if nothing changes. Null if there is none. */
  readonly nextMs: number | null
}

export function insightsOf(workload: Entry, context: InsightContext): InsightResult {
  const { model, atMs } = context
  const relapseMs = relapseSinceMs(workload, context.crashLoop, previousOf(context, 'PodsCrashing'), atMs)
  const pods = podInsights(workload, relapseMs, atMs)
  const evictions = evictionInsights(workload, previousOf(context, 'PodsEvicted'), atMs)
  const found = [
    ...evictions,
    ...refusalInsights(workload),
    ...scriptInsights(workload),
    ...autoscalerInsights(workload, model),
    ...serviceInsights(workload, model),
    ...claimInsights(workload, model),
    ...(workload.facts.desired?.paused ? [insight('RolloutPaused', '', [])] : []),
    ...runInsights(workload, context),
    ...certificateInsights(workload),
    ...flapInsights(context),
  ]
  const isLater = ({ fromMs }: StoredInsight) => fromMs !== null && fromMs > atMs
  const later = [
    pods.nextMs,
    ...evictions.map(({ untilMs }) => untilMs),
    ...found.filter(isLater).map(({ fromMs }) => fromMs),
  ].filter((ms) => ms !== null)
  const current = [...pods.insights, ...found.flatMap((finding) => (isLater(finding) ? inAdvance(finding) : finding))]
  // A timer rewrites the last stored row, which must keep what applied until then.
  const expired = (context.departures === null ? context.previous : []).filter(
    (one) => one.untilMs !== null && one.untilMs <= atMs && !current.some(({ kind }) => kind === one.kind),
  )
  return {
    insights: [...current, ...expired].filter((one) => isRecorded(one, model)),
    nextMs: later.length === 0 ? null : Math.min(...later),
  }
}

/** Returns what to store of an insight that is not due yet. The first write after its time replaces that. */
function inAdvance(later: StoredInsight): StoredInsight | [] {
  if (!deadlineInsights.includes(later.kind)) return []
  return later.kind === 'CronJobMissed' ? { ...later, fromMs: (later.fromMs ?? 0) + silenceMs } : later
}

const previousOf = ({ previous }: InsightContext, kind: StoredInsight['kind']) =>
  previous.find((one) => one.kind === kind) ?? null

/** Whether the objects of an insight are being recorded. If they are not, the insight could be outdated. */
function isRecorded({ kind, keyIds }: StoredInsight, { unrecorded: lost, entries }: WorkloadModel): boolean {
  if (lost.size === 0) return true
  if (kind === 'NodeNotReady' && lost.has('nodes')) return false
  return keyIds.every((keyId) => !lost.has(entries.get(keyId)?.resource ?? ''))
}

const podKinds = [
  'PodsImage',
  'PodsCrashing',
  'PodsUnschedulable',
  'PodsGated',
  'PodsNotReady',
  'PodsFailed',
  'PodsTerminating',
  'NodeNotReady',
] as const

function podInsights(workload: Entry, relapseMs: number | null, atMs: number): InsightResult {
  let nextMs: number | null = null
  const due: [Entry, PodProblem][] = []
  for (const [pod, found] of workload.podProblems ?? []) {
    const isRelapse = relapseMs !== null && found.kind === 'PodsCrashing'
    const problem = isRelapse
      ? { ...found, fromMs: relapseMs, ...(found.resetMs && { untilMs: found.resetMs }) }
      : found
    const { fromMs, untilMs } = problem
    if (untilMs !== undefined && untilMs <= atMs) continue
    if (untilMs !== undefined) nextMs = Math.min(nextMs ?? untilMs, untilMs)
    if (problem.kind === 'PodsFailed' && hasSucceededSince(pod.parent)) continue
    if (fromMs === null || fromMs <= atMs) due.push([pod, problem])
    else nextMs = Math.min(nextMs ?? fromMs, fromMs)
  }
  if (due.length === 0) return { insights: [], nextMs }
  due.sort(([a], [b]) => a.keyId - b.keyId)
  const insights = podKinds.flatMap((kind) => {
    const found = due.filter(([, problem]) => problem.kind === kind)
    // A container's error, which counts immediately, says more than another Pod's wait.
    if (kind === 'PodsNotReady') found.sort(([, a], [, b]) => Number(a.fromMs !== null) - Number(b.fromMs !== null))
    const [first] = found
    if (first === undefined) return []
    const startTimes = found.map(([, problem]) => problem.fromMs)
    const fromMs = startTimes.some((from) => from === null) ? null : Math.min(...startTimes.map((from) => from ?? 0))
    const { reason, detail } = first[1]
    const text =
      kind === 'NodeNotReady' || kind === 'PodsGated'
        ? joinDistinct(found.map(([, problem]) => problem.detail))
        : joinReason(reason, detail)
    const pods = found.map(([pod]) => pod)
    const untilMs = found.reduce((last, [, problem]) => Math.max(last, problem.untilMs ?? Number.POSITIVE_INFINITY), 0)
    return [{ ...insight(kind, text, pods, fromMs), untilMs: Number.isFinite(untilMs) ? untilMs : null }]
  })
  return { insights, nextMs }
}

/** Whether a Job has retried its failed Pods successfully, or a later Job of its schedule has completed. */
function hasSucceededSince(job: Entry | null): boolean {
  const isComplete = ({ facts }: Entry) => facts.job?.outcome === 'complete'
  if (job?.facts.job == null) return false
  const isLaterRun = (other: Entry) => other.facts.run?.series === job.facts.run?.series && byStartOfRun(other, job) > 0
  return isComplete(job) || [...(job.parent?.children ?? [])].some((other) => isComplete(other) && isLaterRun(other))
}

function joinDistinct(names: readonly string[]): string {
  return [...new Set(names)].sort().join(', ')
}

function joinReason(reason: string, detail: string): string {
  return detail === '' ? reason : `${reason}, ${detail}`
}

/** Reports Pods that a webhook, quota or policy rejected. No Pod exists, so the reason comes from ReplicaFailure. */
function refusalInsights({ facts: { desired, status } }: Entry): StoredInsight[] {
  if (desired?.replicaFailure == null || status.status === 'Current') return []
  return [insight('PodsRefused', desired.replicaFailure.message || desired.replicaFailure.reason, [])]
}

function scriptInsights({ facts: { health } }: Entry): StoredInsight[] {
  if (!health.isScripted || health.health === 'Healthy' || health.message === null) return []
  const kind = health.reason === 'HealthCheckFailed' ? health.reason : 'HealthCheck'
  return [{ ...insight(kind, '', []), detail: shortenError(health.message, maxScriptMessageLength) }]
}

/** An operator that has stopped leaves a certificate Ready forever. */
function certificateInsights({ facts: { certificate, status } }: Entry): StoredInsight[] {
  if (certificate === undefined || status.status === 'Terminating') return []
  const { expiresMs, renewalMs } = certificate
  return [
    insight('CertificateExpired', '', [], expiresMs),
    ...(renewalMs === null ? [] : [insight('RenewalOverdue', String(renewalMs), [], renewalMs + renewalWindowMs)]),
  ]
}

function autoscalerInsights(workload: Entry, model: WorkloadModel): StoredInsight[] {
  const all = sorted(model.autoscalersOf(workload))
  const limited = all.filter(({ facts }) => facts.autoscaler?.atLimit)
  const unableToScale = all.filter(({ facts }) => facts.autoscaler?.cannotScale)
  return [
    ...(limited[0] ? [insight('HpaAtLimit', limited[0].facts.autoscaler?.message ?? '', limited)] : []),
    ...(unableToScale[0] ? [insight('HpaBlind', unableToScale[0].facts.autoscaler?.message ?? '', unableToScale)] : []),
  ]
}

function serviceInsights(workload: Entry, model: WorkloadModel): StoredInsight[] {
  const services = sorted(model.servicesOf(workload))
  const pending = services.filter(({ facts }) => facts.service?.pending)
  const empty = wantsPods(workload) ? services.filter((service) => model.endpointsOf(service)?.ready === 0) : []
  const startTimes = pending.map(({ facts }) => (facts.createdMs ?? 0) + provisionWindowMs)
  return [
    ...(pending.length > 0 ? [insight('LoadBalancerPending', namesOf(pending), pending, Math.min(...startTimes))] : []),
    ...(empty.length > 0 ? [insight('EndpointsEmpty', namesOf(empty), empty)] : []),
  ]
}

/** A workload that is finished or scaled to zero is expected to have no endpoints. */
function wantsPods({ facts: { replicaCounts, job, pod } }: Entry): boolean {
  if (replicaCounts?.desired === 0 || (job !== null && job.outcome !== 'running')) return false
  return pod?.state.phase !== 'succeeded' && pod?.state.phase !== 'failed'
}

function claimInsights(workload: Entry, model: WorkloadModel): StoredInsight[] {
  const claims = sorted(model.pendingClaimsOf(workload))
  if (claims.length === 0) return []
  const startTimes = claims.map(({ facts }) => (facts.createdMs ?? 0) + provisionWindowMs)
  return [insight('VolumePending', namesOf(claims), claims, Math.min(...startTimes))]
}

/** Detects flapping. An existing insight is reused for half of its window, to avoid a new row per status change. */
function flapInsights(context: InsightContext): StoredInsight[] {
  const { departures, atMs } = context
  const flapping = previousOf(context, 'Flapping')
  // If only time has advanced, keep the previous insight. It expires through its own `untilMs`.
  if (departures === null) return flapping === null ? [] : [flapping]
  const oldest = departures.at(-flapDepartures)
  const active = flapping?.untilMs != null && flapping.untilMs > atMs ? flapping : null
  if (active !== null && (oldest === undefined || (active.untilMs ?? 0) - atMs > flapWindowMs / 2)) return [active]
  if (oldest === undefined) return []
  return [{ ...insight('Flapping', '', []), count: flapDepartures, untilMs: oldest + flapWindowMs }]
}

function namesOf(entries: readonly Entry[]): string {
  return entries.map(({ name }) => name).join(', ')
}
