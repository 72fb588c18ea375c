import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isGone, labelsOf, objectIn, objectsIn } from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { type Chain, noCause } from '../chain'
import { originOf } from '../follow'
import { type KeySource, lastBreak, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { workloadResources } from '../ownership'
import { soleCause } from '../suspects'
import type { ObjectVersion } from '../version'

/** Explains a Pod that needs, or must avoid, the Pods of another workload in its namespace. */

const termsOf = (workload: JsonObject | null, kind: 'podAffinity' | 'podAntiAffinity') =>
  objectsIn(podSpecOf(workload), `affinity.${kind}.requiredDuringSchedulingIgnoredDuringExecution`)

const selects = (term: JsonObject, workload: JsonObject | null) =>
  term.labelSelector !== undefined && matchesSelector(objectIn(term, 'labelSelector'), labelsOf(templateOf(workload)))

const wantsPods = (workload: JsonObject | null) => !isGone(workload) && replicasOf(workload) > 0

export const repels = (workload: JsonObject | null, other: JsonObject | null): boolean =>
  termsOf(workload, 'podAntiAffinity').some((term) => selects(term, other))

/** The change after which no workload has the Pods that the affinity requires. */
export async function affinityCause(history: ObjectHistory, pod: ObjectVersion, template: KeySource): Promise<Chain> {
  const prefixes = workloadResources.map((one) => history.keyOf(one, pod.namespace))
  const others = prefixes.map(specsUnder)
  const change = await lastBreak(history, [template, ...others], pod.revision, ({ get, under }) =>
    termsOf(get(template.key), 'podAffinity')
      .filter((term) => term.namespaces === undefined && term.namespaceSelector === undefined)
      .some((term) => !prefixes.flatMap(under).some((one) => wantsPods(one) && selects(term, one))),
  )
  return originOf(history, change)
}

/** Finds the change after revision `after` that created an anti-affinity conflict with a neighbouring Pod. */
export async function antiAffinityCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  template: KeySource,
  after: bigint,
  isInTheWay: (neighbour: ObjectVersion) => Promise<boolean>,
): Promise<Chain> {
  const conflict = (own: JsonObject | null, other: JsonObject | null) =>
    own !== null && wantsPods(other) && (repels(own, other) || repels(other, own))
  const lists = await Promise.all(workloadResources.map((one) => history.all(one, pod.namespace, pod.revision)))
  const changes = []
  for (const other of lists.flat()) {
    if (other.key === template.key || !conflict(pod.object, other.object) || !(await isInTheWay(other))) continue
    changes.push(
      await lastBreak(history, [template, specOf(other)], pod.revision, ({ get }) =>
        conflict(get(template.key), get(other.key)),
      ),
    )
  }
  const recent = changes.filter((one) => one !== null && one.revision > after)
  return recent.length === 0 ? noCause : soleCause(history, recent)
}
