import { minuteMs } from '../../core/time/lengths'
import { keyTextOf } from '../../explain/objectHistory'
import type { Search, SymptomFinding } from './candidate'

/**
 * Rollouts, scalings and drains pass through states that look like symptoms: a Service waits for its new Pod, and a
 * budget for a replacement. Such a state becomes a problem only if it lasts. Its start is then the true one.
 */

/** Controllers follow each other within this time, as when a Service is deleted after its workload. */
const settleMs = 3_000
/** No built-in rule notifies sooner about the same type of symptom. */
const patienceMs = ({ symptom }: SymptomFinding) => (symptom.type === 'webhook' ? 2 : 5) * minuteMs

const maxStarting = 2_000

/** Returns the keys of the workloads whose Pods are starting without a failure, and of the Services that wait for them. */
export async function startingKeys({ scope: { reader }, cluster, point }: Search): Promise<ReadonlySet<string>> {
  const filter = { that: 'needAttention', newest: maxStarting } as const
  const rows = await reader.trackedAt(cluster, point.epoch, point.revision, 'workload', filter)
  const starting = rows.filter(({ step }) => step.health === 'Progressing')
  const waiting = starting.flatMap(({ step }) =>
    step.insights.flatMap(({ kind, keyIds }) => (kind === 'EndpointsEmpty' ? keyIds : [])),
  )
  const services = waiting.length === 0 ? [] : (await reader.keyNames(cluster, waiting)).values()
  return new Set([...starting, ...services].map(keyTextOf))
}

/** A workload's own finding says whether it is only starting. */
export const waitsForPods = ({ symptom, causes, evidence }: SymptomFinding, starting: ReadonlySet<string>): boolean =>
  symptom.type !== 'workload' &&
  symptom.type !== 'runaway' &&
  [...causes, ...evidence].some(({ key, change }) => change === null && starting.has(key))

/** Whether a finding is still too young to be told from ordinary work. */
export function mayBeOrdinary(finding: SymptomFinding, atMs: number): boolean {
  const { symptom, causes } = finding
  if (symptom.type === 'workload') return false
  const [root] = causes
  // A new route waits for its certificate, and an autoscaler for the first metrics of new Pods.
  const isNew =
    root?.key === symptom.key && root?.change?.op === 'create' && ['route', 'autoscaler'].includes(symptom.type)
  const mayPass = finding.waitsForPods || isNew || (symptom.type === 'autoscaler' && root === undefined)
  return atMs - Date.parse(symptom.since) < (mayPass ? patienceMs(finding) : settleMs)
}
