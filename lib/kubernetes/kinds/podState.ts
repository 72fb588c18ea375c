import type { InsightKind, PodPhase } from '../../contract'
import { shortenError } from '../../core/text/shortenError'
import type { JsonObject } from '../decode/decodeObject'
import { type Condition, integerAt, objectAt, objectsAt, textAt } from '../decode/fields'
import { metadataOf, timeAt } from '../decode/identity'

/** The phase and problem of a Pod. All times come from the object, so the result is deterministic. */

export interface PodState {
  readonly phase: PodPhase
  readonly reason: string | null
  /** The total across all containers. */
  readonly restarts: number
  readonly problem: PodProblem | null
}

export interface PodProblem {
  readonly kind: InsightKind
  readonly reason: string
  /** For example the image, the exit code or the scheduler's message. */
  readonly detail: string
  /** The time from which this counts as a problem. Null means immediately. */
  readonly fromMs: number | null
  /** The time at which the problem ends if nothing changes. */
  readonly untilMs?: number
  /** When the kubelet resets the back-off of a container that crashed and is running again. */
  readonly resetMs?: number
  /** When the kubelet evicted or rejected the Pod. */
  readonly evictedMs?: number
}

/** An unschedulable Pod counts as a problem only after it reaches this age. kstatus uses the same window. */
const scheduleWindowMs = 15_000
/** A running Pod that is not ready counts as a problem only after this long, because every Pod takes time to start. */
const readyWindowMs = 60_000
/** A Pod may be pending for this long, because pulling a large image or attaching a volume can take minutes. */
const startWindowMs = 300_000
/** The kubelet resets its restart back-off after a container has run this long. */
export const crashLoopMs = 600_000
/** A crash loop has ended once a ready container has outlived its previous run by this time. */
const recoveryMs = 30_000
/** A Pod is stuck if it still exists this long after its grace period. */
const removalWindowMs = 120_000
const maxDetailLength = 160

const imageReasons = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
])
const crashReasons = new Set(['CrashLoopBackOff', 'RunContainerError', 'StartError', 'PostStartHookError'])
/** Waiting reasons that are part of a normal startup. */
const startupReasons = new Set(['', 'ContainerCreating', 'PodInitializing'])

const unreadyReasons = new Set(['Pending', 'NotReady', 'ContainersNotReady', 'ReadinessGatesNotReady', 'NodeNotReady'])
const exitReasons = new Set(['Error', 'OOMKilled', 'ContainerCannotRun', 'ContainerStatusUnknown'])

/** What the detail of a problem with this reason can quote. `exit` is an exit code, unless the Pod has a message. */
export function quotedByPod(reason: string): 'image' | 'names' | 'exit' | 'message' {
  if (imageReasons.has(reason)) return 'image'
  if (exitReasons.has(reason)) return 'exit'
  const withoutMessage = [crashReasons, startupReasons, unreadyReasons]
  return withoutMessage.some((reasons) => reasons.has(reason)) ? 'names' : 'message'
}

interface ContainerState {
  readonly name: string
  readonly image: string
  readonly restarts: number
  readonly waiting: string | null
  readonly waitingMessage: string
  readonly terminated: string | null
  readonly exitCode: number | null
  readonly lastReason: string | null
  readonly lastExitCode: number | null
  readonly ready: boolean
  /** These two are read only for a container that has restarted. */
  readonly startedMs: number | null
  readonly lastRunMs: number | null
}

export function podStateOf(pod: JsonObject, conditions: readonly Condition[]): PodState {
  const status = objectAt(pod, 'status')
  // Ephemeral debug containers are ignored. They are not part of the workload, and a failed one cannot be removed.
  const containers = ['initContainerStatuses', 'containerStatuses']
    .flatMap((list) => objectsAt(status, list))
    .map(containerOf)
  const restarts = containers.reduce((sum, one) => sum + one.restarts, 0)
  return { ...stateOf(pod, status, conditions, containers), restarts }
}

function stateOf(
  pod: JsonObject,
  status: JsonObject,
  conditions: readonly Condition[],
  containers: readonly ContainerState[],
): Omit<PodState, 'restarts'> {
  const phase = textAt(status, 'phase') ?? ''
  if (textAt(metadataOf(pod), 'deletionTimestamp')) {
    return { phase: 'terminating', reason: textAt(status, 'reason'), problem: terminationProblem(pod, containers) }
  }
  if (phase === 'Succeeded') return { phase: 'succeeded', reason: null, problem: null }
  if (phase === 'Failed') return failedState(pod, status, containers)
  const stuck = containers.find((one) => one.waiting !== null && !startupReasons.has(one.waiting))
  if (stuck !== undefined) return waitingState(stuck)
  if (phase !== 'Pending' && phase !== 'Running')
    return { phase: 'unknown', reason: textAt(status, 'reason'), problem: null }
  const state = (phase === 'Pending' ? pendingState : runningState)(pod, conditions, containers)
  const crash = crashLoopOf(pod, containers, state.phase === 'ready')
  return crash === null ? state : { ...state, problem: crash }
}

/** Recognizes a crash loop in the moments between two back-offs, when the container runs or has just exited. */
function crashLoopOf(pod: JsonObject, containers: readonly ContainerState[], isReady: boolean): PodProblem | null {
  for (const one of containers) {
    const { restarts, startedMs } = one
    // The kubelet sometimes omits the previous run. The average over the Pod's life is then used instead.
    const lastRunMs =
      one.lastRunMs ?? ((startedMs ?? 0) - (timeAt(objectAt(pod, 'status'), 'startTime') ?? 0)) / restarts
    if (restarts < 2 || startedMs === null || lastRunMs >= crashLoopMs) continue
    const untilMs = Math.round(startedMs + lastRunMs + recoveryMs)
    const { problem: crash } = waitingState({ ...one, waiting: 'CrashLoopBackOff' })
    if (crash === null || (one.terminated !== null && one.exitCode === 0 && !mustKeepRunning(pod, one.name))) continue
    if (isReady) return { ...crash, untilMs, resetMs: Math.max(untilMs, startedMs + crashLoopMs) }
    if (!one.ready && (readySinceMs(pod) ?? 0) <= untilMs) return crash
  }
  return null
}

/** Whether the kubelet restarts the container even after a success. A sidecar is an init container that it restarts. */
function mustKeepRunning(pod: JsonObject, name: string): boolean {
  const spec = objectAt(pod, 'spec')
  const init = objectsAt(spec, 'initContainers').find((one) => one.name === name)
  const own = objectsAt(spec, 'containers').find((one) => one.name === name)?.restartPolicy
  return (init === undefined ? (own ?? spec.restartPolicy) : init.restartPolicy) === 'Always'
}

/** A Pod is `Stuck` after its grace period. Within a long grace period it is only `Slow`, as it may be draining. */
function terminationProblem(pod: JsonObject, containers: readonly ContainerState[]): PodProblem | null {
  const metadata = metadataOf(pod)
  const deadlineMs = timeAt(metadata, 'deletionTimestamp')
  if (deadlineMs === null) return null
  const graceSeconds = integerAt(metadata, 'deletionGracePeriodSeconds') ?? 0
  if (graceSeconds * 1000 > startWindowMs) {
    const hooked = objectsAt(objectAt(pod, 'spec'), 'containers').find(
      (one) =>
        objectAt(one, 'lifecycle').preStop !== undefined &&
        containers.some(({ name, terminated }) => name === one.name && terminated === null),
    )
    const hook = hooked === undefined ? '' : `, and container ${hooked.name} has a preStop hook`
    const fromMs = deadlineMs - graceSeconds * 1000 + startWindowMs
    return problem('PodsTerminating', 'Slow', `its grace period is ${graceSeconds} s${hook}`, fromMs)
  }
  const finalizers = Array.isArray(metadata.finalizers) && graceSeconds === 0 ? metadata.finalizers.join(', ') : ''
  const detail = finalizers === '' ? 'the kubelet has not confirmed that it stopped' : `it waits for ${finalizers}`
  return problem('PodsTerminating', 'Stuck', detail, deadlineMs + removalWindowMs)
}

function failedState(
  pod: JsonObject,
  status: JsonObject,
  containers: readonly ContainerState[],
): Omit<PodState, 'restarts'> {
  const ended = containers.find((one) => one.terminated !== null && one.exitCode !== 0)
  const reason = textAt(status, 'reason') ?? ended?.terminated ?? 'Failed'
  const detail = textAt(status, 'message') ?? exitCodeText(ended?.exitCode ?? null)
  const failure = problem('PodsFailed', reason, detail, null)
  const isEvicted = reason === 'Evicted' || detail.startsWith('Pod was rejected')
  if (!isEvicted) return { phase: 'failed', reason, problem: failure }
  const times = objectsAt(status, 'conditions').map((one) => timeAt(one, 'lastTransitionTime') ?? 0)
  const evictedMs = Math.max(timeAt(metadataOf(pod), 'creationTimestamp') ?? 0, ...times)
  return { phase: 'failed', reason, problem: { ...failure, evictedMs } }
}

function waitingState(stuck: ContainerState): Omit<PodState, 'restarts'> {
  const reason = stuck.waiting ?? ''
  if (imageReasons.has(reason)) {
    return { phase: 'waiting', reason, problem: problem('PodsImage', reason, stuck.image, null) }
  }
  if (crashReasons.has(reason)) {
    const before = stuck.lastReason === null || stuck.lastReason === 'Error' ? '' : stuck.lastReason
    const detail = [`container ${stuck.name}`, before, exitCodeText(stuck.lastExitCode)].filter((word) => word !== '')
    return { phase: 'waiting', reason, problem: problem('PodsCrashing', reason, detail.join(', '), null) }
  }
  return { phase: 'waiting', reason, problem: problem('PodsNotReady', reason, stuck.waitingMessage, null) }
}

function pendingState(
  pod: JsonObject,
  conditions: readonly Condition[],
  containers: readonly ContainerState[],
): Omit<PodState, 'restarts'> {
  const createdMs = timeAt(metadataOf(pod), 'creationTimestamp')
  const unscheduled = conditions.find((one) => one.type === 'PodScheduled' && one.status === 'False')
  const gates = objectsAt(objectAt(pod, 'spec'), 'schedulingGates').map((gate) => textAt(gate, 'name') ?? '')
  if (unscheduled?.reason === 'SchedulingGated' || (unscheduled === undefined && gates.length > 0)) {
    return { phase: 'pending', reason: 'SchedulingGated', problem: problem('PodsGated', '', gates.join(', '), null) }
  }
  if (unscheduled !== undefined) {
    const reason = unscheduled.reason || 'Unschedulable'
    const fromMs = createdMs === null ? null : createdMs + scheduleWindowMs
    return { phase: 'pending', reason, problem: problem('PodsUnschedulable', reason, unscheduled.message, fromMs) }
  }
  const reason = containers.find((one) => one.waiting)?.waiting ?? null
  const fromMs = createdMs === null ? null : createdMs + startWindowMs
  const late = fromMs === null ? null : problem('PodsNotReady', reason ?? 'Pending', 'it does not start', fromMs)
  return { phase: 'pending', reason, problem: late }
}

function runningState(
  pod: JsonObject,
  conditions: readonly Condition[],
  containers: readonly ContainerState[],
): Omit<PodState, 'restarts'> {
  const ready = conditions.find((one) => one.type === 'Ready')
  if (ready?.status === 'True') return { phase: 'ready', reason: null, problem: null }
  const ended = containers.find((one) => one.terminated !== null && one.exitCode !== 0)
  const reason = ended?.terminated ?? ready?.reason ?? null
  const unready = containers.filter((one) => !one.ready && one.terminated === null).map((one) => one.name)
  const detail =
    ended === undefined ? `not ready: ${unready.join(', ') || 'its readiness gates'}` : exitCodeText(ended.exitCode)
  const sinceMs = readySinceMs(pod)
  const fromMs = sinceMs === null ? null : sinceMs + readyWindowMs
  return {
    phase: 'notReady',
    reason: reason || null,
    problem: problem('PodsNotReady', reason || 'NotReady', detail, fromMs),
  }
}

function readySinceMs(pod: JsonObject): number | null {
  const ready = objectsAt(objectAt(pod, 'status'), 'conditions').find((one) => one.type === 'Ready')
  return (
    (ready === undefined ? null : timeAt(ready, 'lastTransitionTime')) ?? timeAt(metadataOf(pod), 'creationTimestamp')
  )
}

function containerOf(status: JsonObject): ContainerState {
  const [state, last] = [objectAt(status, 'state'), objectAt(status, 'lastState')]
  const waiting = objectAt(state, 'waiting')
  const ended = objectAt(state, 'terminated')
  // The kubelet removes the earlier container of a sidecar, and never reports that a sidecar waits in a back-off.
  const before = objectAt(last.terminated === undefined ? state : last, 'terminated')
  const [fromMs, toMs] = [timeAt(before, 'startedAt'), timeAt(before, 'finishedAt')]
  return {
    startedMs: status.restartCount
      ? (timeAt(objectAt(state, 'running'), 'startedAt') ?? timeAt(ended, 'startedAt'))
      : null,
    lastRunMs: fromMs === null || toMs === null ? null : toMs - fromMs,
    name: textAt(status, 'name') ?? '',
    image: textAt(status, 'image') ?? '',
    restarts: Math.max(0, integerAt(status, 'restartCount') ?? 0),
    waiting: state.waiting === undefined ? null : (textAt(waiting, 'reason') ?? ''),
    waitingMessage: textAt(waiting, 'message') ?? '',
    terminated: state.terminated === undefined ? null : (textAt(ended, 'reason') ?? 'Error'),
    exitCode: integerAt(ended, 'exitCode') ?? 0,
    lastReason: textAt(before, 'reason'),
    lastExitCode: integerAt(before, 'exitCode'),
    ready: status.ready === true,
  }
}

function exitCodeText(code: number | null): string {
  return code === null ? '' : `exit code ${code}`
}

function problem(kind: InsightKind, reason: string, detail: string, fromMs: number | null): PodProblem {
  const line = detail.replace(/\s+/g, ' ').trim()
  return { kind, reason, detail: shortenError(line, maxDetailLength), fromMs }
}
