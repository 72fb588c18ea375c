import type { Explanation } from '../../../contract'
import { keyTextOf } from '../../../explain/objectHistory'
import { keyOfKind } from '../../../explain/ownership'
import { affectedText, chainText, problemText, shownSteps, stepText } from '../../../format/explanation'
import { historyFor } from '../../../history/common/historyFor'
import { clusterOf, type Scope } from '../../../history/common/scope'
import { explainAt } from '../../../history/explain/explainAt'
import { stepsForMessage } from '../../../history/explain/stepsForMessage'
import { episodeOfAlert, outlineOf } from '../../../history/problems/read/problemOutline'
import { chainOf, problemItem, type WordSource } from '../../../history/problems/read/problemWords'
import { resolveTimedPoint, type TimedPoint } from '../../../history/workloads/span'
import type { Context, NotifiedAlert } from '../notification'
import { stepForCause } from './stepForCause'

type Steps = Pick<Explanation, 'causes' | 'evidence' | 'suspects'>

const maxIncidents = 10_000

/** Gives the cause of the incident that an alert belongs to at a time. Returns null if the alert has no failing object. */
export async function objectContext(
  scope: Scope,
  alert: NotifiedAlert,
  at: string,
  quoteValues: boolean,
): Promise<Context | null> {
  if ((alert.labels.name ?? alert.annotations.run ?? alert.labels.component) === undefined) return null
  const cluster = await clusterOf(scope, alert.cluster)
  if (cluster.epochs.length === 0) return null
  const point = await resolveTimedPoint(scope, cluster, at, {})
  const source = { scope, cluster, point }
  const shown = <T extends Steps>(steps: T) => (quoteValues ? steps : stepsForMessage(scope, cluster, steps))
  const instant = { fromMs: point.atMs, toMs: point.atMs }
  const records = await scope.reader.problems(cluster, instant, maxIncidents)
  const record = records.find((one) => episodeOfAlert(one, alert, instant))
  const own = record && episodeOfAlert(record, alert, instant)
  if (record === undefined || own === undefined) {
    const steps = await withoutIncident(source, alert)
    return steps && chainContext(await shown(steps), alert)
  }
  // A custom rule keeps its author's grouping, so its message does not speak for the other objects.
  const problem = alert.annotations.problem === undefined ? null : await problemItem(source, record)
  // The chain of a single workload says more, because it includes the symptom.
  if (problem === null || (problem.symptoms.length === 1 && own.type === 'workload')) {
    const { lead, cause } = outlineOf(record)
    const hasSameCause = (own.blame.causes[0] ?? own.blame.suspects[0])?.revision === cause?.revision
    return chainContext(await shown(await chainOf(source, hasSameCause ? own : lead)), alert)
  }
  const steps = await shown({ ...problem, evidence: [] })
  return { surroundings: problemText(steps), brief: { ...rootOf(steps, alert), evidence: affectedText(problem) } }
}

/** A rule can also fire about an object that has no problem, such as a rollout that is only slow. */
async function withoutIncident(
  { scope, cluster, point }: WordSource & { readonly point: TimedPoint },
  { labels, annotations }: NotifiedAlert,
): Promise<Steps | null> {
  const { object_kind: objectKind, kind = objectKind, namespace = null } = labels
  const name = annotations.run ?? labels.name
  if (kind === undefined || name === undefined) return null
  const workload = await scope.reader.findTracked(cluster, point.epoch, { kind, group: null, namespace, name })
  const history = historyFor(scope, cluster, point, '')
  const key = workload === null ? await keyOfKind(history, { kind, group: '', name }, namespace) : keyTextOf(workload)
  return (await history.rowAt(key, point.revision)) && explainAt(scope, cluster, point, key)
}

function chainContext(steps: Steps, alert: NotifiedAlert): Context | null {
  const surroundings = chainText(steps)
  // The symptom says more than the rule's description, which can be only a deadline.
  const [symptom] = shownSteps(steps).filter(({ change }) => change === null)
  const impact = symptom && symptom !== steps.causes[0] ? stepText(symptom).replace(/\.?$/, '.') : undefined
  return surroundings === null ? null : { surroundings, brief: { ...rootOf(steps, alert), impact } }
}

function rootOf({ causes: [root], evidence: [deepest], suspects: [suspect] }: Steps, { labels }: NotifiedAlert) {
  return {
    next: stepForCause(root ?? (deepest?.remedy && deepest), { labels }),
    cause: root ? `${stepText(root)}.` : suspect && `Unknown. Possibly related: ${stepText(suspect)}.`,
  }
}
