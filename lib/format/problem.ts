import type { IncidentProblem, ProblemSymptom } from '../contract'
import { noKnownCauseText, objectName, stepText } from './explanation'
import { helmReleaseOf } from './helmRelease'
import { plural } from './units'

/** The words for a Kubernetes incident. They have only names, so they last and can be put into any message. */

type Symptom = Pick<ProblemSymptom, 'type' | 'kind' | 'namespace' | 'name'> & { readonly reason: string }

export const isOutage = ({ type, unavailable }: Pick<ProblemSymptom, 'type' | 'unavailable'>): boolean =>
  unavailable ?? ['service', 'webhook', 'route', 'controller'].includes(type)

const byReason = new Map([
  ['PodsUnschedulable', 'cannot schedule its Pods'],
  ['PodsImage', 'cannot pull its image'],
  ['PodsCrashing', 'has Pods that crash'],
  ['PodsRefused', 'cannot create its Pods'],
  ['PodsNotReady', 'has Pods that are not ready'],
  ['PodsNotStarted', 'has Pods that cannot start'],
  ['PodsGated', 'has Pods that wait for a scheduling gate'],
  ['PodsEvicted', 'has Pods that are evicted'],
  ['PodsTerminating', 'has a Pod that stays terminating'],
  ['NodeNotReady', 'has Pods on a failed Node'],
  ['ProgressDeadlineExceeded', 'cannot finish its rollout'],
  ['PodsFailed', 'has Pods that failed'],
  ['Failed', 'has failed'],
  ['JobFailed', 'has a failed run'],
  ['CronJobFailing', 'has a failed run'],
  ['CronJobMissed', 'has missed a run'],
  ['JobOverdue', 'has a run that is overdue'],
  ['CertificateExpired', 'has expired'],
  ['ComponentStopped', 'waits for a stopped control plane component'],
])

const ofPod = new Map([
  ['PodsUnschedulable', 'cannot be scheduled'],
  ['PodsCrashing', 'crashes'],
  ['PodsNotReady', 'is not ready'],
  ['PodsNotStarted', 'cannot start'],
  ['PodsFailed', 'has failed'],
  ['NodeNotReady', 'is on a failed Node'],
])

const byType: Readonly<Record<Exclude<Symptom['type'], 'workload'>, string>> = {
  webhook: 'cannot be called',
  drain: 'cannot be drained',
  release: 'is left pending',
  runaway: 'keeps creating objects',
  client: 'has lost a permission',
  service: 'has no ready endpoints',
  route: 'has no usable target',
  autoscaler: 'cannot scale',
  volume: 'has no volume',
  deletion: 'stays terminating',
  node: 'is not ready',
  controller: 'is not renewed',
}

/** Returns words such as "cannot pull its image". */
export function symptomWords({ type, kind, reason }: Pick<Symptom, 'type' | 'kind' | 'reason'>): string {
  if (reason === 'ObjectsPileUp') return 'keep piling up'
  if (type !== 'workload') return byType[type]
  return (kind === 'Pod' && ofPod.get(reason)) || (byReason.get(reason) ?? `is failing (${reason})`)
}

/** Shortens a symptom's summary for a place that already names its object and namespace. */
export function withoutSubject(summary: string, { kind, name }: Pick<Symptom, 'kind' | 'name'>): string {
  const named = `${kind} ${name} `
  return (summary.startsWith(named) ? summary.replace(named, 'It ') : summary).replace(/ \(namespace \S+\)$/, '')
}

export function symptomTitle(symptom: Symptom): string {
  const release = symptom.type === 'release' && helmReleaseOf({ resource: 'secrets', name: symptom.name })
  return `${objectName(release ? { ...symptom, kind: 'Helm release', name: release.name } : symptom)} ${symptomWords(symptom)}`
}

export const problemTitle = (lead: Symptom, others: number): string =>
  `${symptomTitle(lead)}${others === 0 ? '' : `, and ${plural(others, 'other object')} ${others === 1 ? 'is' : 'are'} affected`}`

export const causeHeading = (isProven: boolean): string => (isProven ? 'Root cause' : 'Possibly related')
export const fixHeading = (isProven: boolean): string => (isProven ? 'Ended by' : 'Possibly ended by')

export const problemCauseText = ({ cause, isProven }: Pick<IncidentProblem, 'cause' | 'isProven'>): string =>
  cause === null ? noKnownCauseText : `${causeHeading(isProven)}: ${stepText(cause)}.`

/** Says how an incident ended if no change is known to have ended it. */
export function noFixText({ isReplaced, isEndUnseen }: Pick<IncidentProblem, 'isReplaced' | 'isEndUnseen'>): string {
  if (isReplaced) return 'Another failure of the same object followed, without a recovery in between.'
  return isEndUnseen ? 'No recovery was seen.' : 'No change is known to have ended it.'
}
