import type { JsonObject } from '../decode/decodeObject'
import { labelsOf, objectIn, objectsIn, textIn } from './paths'
import { amountOf, containersOf, demandOf } from './podSpec'
import { hasLabels, meetsRequirement } from './selectors'

/** The scheduler's filters that depend only on the Pod and the Node, and not on other Pods. */

const cordonTaint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

export const isCordoned = (node: JsonObject | null): boolean => objectIn(node, 'spec').unschedulable === true

export function tolerates(toleration: JsonObject, taint: JsonObject): boolean {
  const [key, effect] = [textIn(toleration, 'key'), textIn(toleration, 'effect')]
  return (
    (effect === '' || effect === taint.effect) &&
    (key === '' || key === taint.key) &&
    matchesValue(toleration.operator, textIn(toleration, 'value'), textIn(taint, 'value'))
  )
}

function matchesValue(operator: unknown, tolerated: string, value: string): boolean {
  if (operator !== 'Lt' && operator !== 'Gt') return operator === 'Exists' || tolerated === value
  if (![tolerated, value].every((text) => /^(0|-?[1-9]\d{0,18})$/.test(text))) return false
  return operator === 'Lt' ? BigInt(value) < BigInt(tolerated) : BigInt(value) > BigInt(tolerated)
}

/** Whether the Node matches any node selector term. An empty list matches every Node, an empty term none. */
export const matchesTerms = (terms: readonly JsonObject[], node: JsonObject): boolean =>
  terms.length === 0 ||
  terms.some(
    (term) =>
      objectsIn(term, 'matchExpressions').length + objectsIn(term, 'matchFields').length > 0 &&
      objectsIn(term, 'matchExpressions').every((one) => meetsRequirement(one, labelsOf(node))) &&
      objectsIn(term, 'matchFields').every((one) =>
        meetsRequirement(one, { 'metadata.name': textIn(node, 'metadata.name') }),
      ),
  )

export const selectsNode = (spec: JsonObject, node: JsonObject): boolean =>
  hasLabels(objectIn(spec, 'nodeSelector'), labelsOf(node)) &&
  matchesTerms(
    objectsIn(spec, 'affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms'),
    node,
  )

/** Whether the Pod could run on the Node if the Node were empty. */
export function fitsNode(spec: JsonObject, node: JsonObject): boolean {
  const taints = [...objectsIn(node, 'spec.taints'), ...(isCordoned(node) ? [cordonTaint] : [])]
  const tolerations = objectsIn(spec, 'tolerations')
  const allocatable = objectIn(node, 'status.allocatable')
  const requested = [spec, ...containersOf(spec)].flatMap((one) =>
    Object.keys({ ...objectIn(one, 'resources.requests'), ...objectIn(one, 'resources.limits') }),
  )
  return (
    selectsNode(spec, node) &&
    taints.every((taint) => taint.effect === 'PreferNoSchedule' || tolerations.some((one) => tolerates(one, taint))) &&
    [...requested, ...Object.keys(objectIn(spec, 'overhead'))].every(
      (name) => demandOf(spec, name) <= amountOf(allocatable[name]),
    )
  )
}

/** The Pod spec with the scheduling constraints that admission copies from its RuntimeClass. */
export const withRuntimeClass = (spec: JsonObject, runtimeClass: JsonObject | null): JsonObject => ({
  overhead: objectIn(runtimeClass, 'overhead.podFixed'),
  ...spec,
  nodeSelector: { ...objectIn(spec, 'nodeSelector'), ...objectIn(runtimeClass, 'scheduling.nodeSelector') },
  tolerations: [...objectsIn(spec, 'tolerations'), ...objectsIn(runtimeClass, 'scheduling.tolerations')],
})
