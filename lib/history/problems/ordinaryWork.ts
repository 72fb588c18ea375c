import { minuteMs } from '../../core/time/lengths'
import { keyTextOf } from '../../explain/objectHistory'
import { livePodsOf } from '../../explain/ownership'
import { isCordoned } from '../../kubernetes/dependencies/nodeFit'
import { textIn } from '../../kubernetes/dependencies/paths'
import { historyFor } from '../common/historyFor'
import type { Look, SymptomFinding } from './candidate'

/**
 * Rollouts, scalings and drains pass through states that look like symptoms: a program loads before it is ready, its
 * Service waits for it, and so does a budget. Such a state becomes a problem only if it lasts, but with its true start.
 */

/** Controllers follow each other within this time. */
const settleMs = 3_000
/** The objects of an application are created or deleted one after the other, within this time. */
const batchMs = 30_000
/** No built-in rule notifies sooner about the same type of symptom. */
const patienceMs = ({ symptom }: SymptomFinding) => (symptom.type === 'webhook' ? 2 : 5) * minuteMs

const maxStarting = 2_000
const maxExaminedPods = 12
/** The cluster autoscaler and Karpenter report with these Events that they add a Node for a Pod. */
const newNodeReasons = ['TriggeredScaleUp', 'Nominated']

/** Returns the keys of the workloads whose Pods are starting without a failure, and of the Services that wait for them. */
export async function startingKeys({ scope: { reader }, cluster, point }: Look): Promise<ReadonlySet<string>> {
  const filter = { that: 'needAttention', newest: maxStarting } as const
  // A Service or a budget can be the last to learn that a Pod is ready.
  const earlier = (await reader.revisionAt(cluster, point.epoch, point.atMs - settleMs)) ?? point.revision
  const [present = [], before = []] = await Promise.all(
    [...new Set([point.revision, earlier])].map((at) => reader.trackedAt(cluster, point.epoch, at, 'workload', filter)),
  )
  const starting = [...present, ...before].filter(({ step }) => step.health === 'Progressing')
  const waiting = starting.flatMap(({ step }) =>
    step.insights.flatMap(({ kind, keyIds }) => (kind === 'EndpointsEmpty' ? keyIds : [])),
  )
  const services = waiting.length === 0 ? [] : (await reader.keyNames(cluster, waiting)).values()
  return new Set([...starting, ...services].map(keyTextOf))
}

/** Whether the chain of a symptom leads through an object that is only starting. */
export const followsStart = ({ causes, evidence }: SymptomFinding, starting: ReadonlySet<string>): boolean =>
  [...causes, ...evidence].some(({ key, change }) => change === null && starting.has(key))

/** Whether a symptom follows from Pods or Nodes that are starting, and for which nothing shows a failure. */
export async function waitsForPods(
  look: Look,
  finding: SymptomFinding,
  starting: ReadonlySet<string>,
): Promise<boolean> {
  const { symptom, reason, causes, point } = finding
  if (reason === 'NodeNotReady' && ['Node', 'DaemonSet'].includes(symptom.kind)) return isPlannedAbsence(look, finding)
  if (symptom.type !== 'workload') return symptom.type !== 'runaway' && followsStart(finding, starting)
  const isSlow = causes.length === 0 && ['PodsNotReady', 'PodsNotStarted'].includes(reason)
  if (symptom.key === null || !(reason === 'PodsUnschedulable' || (isSlow && starting.has(symptom.key)))) return false
  const history = historyFor(look.scope, look.cluster, point, symptom.key)
  const workload = await history.at(symptom.key, point.revision)
  const pods = (workload === null ? [] : await livePodsOf(history, workload, point.revision)).filter(
    ({ steps }) => !['ready', 'succeeded', 'terminating'].includes(steps.at(-1)?.phase ?? ''),
  )
  if (isSlow)
    return pods.every(({ steps }) => steps.every(({ phase, restarts }) => phase !== 'ready' && restarts === 0))
  for (const { key } of pods.slice(0, maxExaminedPods)) {
    const pod = await history.at(key, point.revision)
    const events = pod === null ? [] : await history.events(pod, point.revision)
    if (events.some(({ object }) => newNodeReasons.some((one) => one === object.reason))) return true
  }
  return false
}

/** A drained Node is rebooted or removed, and a new one is not ready until its network is. */
async function isPlannedAbsence(
  { scope, cluster }: Look,
  { symptom, causes, point }: SymptomFinding,
): Promise<boolean> {
  const key = causes[0]?.key ?? symptom.key ?? ''
  const history = historyFor(scope, cluster, point, key)
  const node = await history.at(key, point.revision)
  if (node?.resource !== 'nodes') return false
  const readyForMs = Date.parse(symptom.since) - Date.parse(textIn(node.object, 'metadata.creationTimestamp'))
  return isCordoned(node.object) || readyForMs < batchMs
}

/** Whether a finding is still too young to be told from ordinary work. */
export function mayBeOrdinary(finding: SymptomFinding, atMs: number): boolean {
  const { symptom, causes } = finding
  const [root] = causes
  const ageMs = atMs - Date.parse(symptom.since)
  // A new route waits for its certificate, and an autoscaler for the first metrics of new Pods.
  const isNew = root?.key === symptom.key && root?.change?.op === 'create'
  const mayPass = { route: isNew, autoscaler: isNew || root === undefined, drain: root === undefined }
  if (finding.waitsForPods || Object.entries(mayPass).some(([type, may]) => may && type === symptom.type))
    return ageMs < patienceMs(finding)
  if (symptom.type === 'workload') return finding.reason === 'PodsNotStarted' && ageMs < batchMs
  return ageMs < (root?.change?.op === 'delete' ? batchMs : settleMs)
}
