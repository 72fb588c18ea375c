import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isCordoned } from '../../kubernetes/dependencies/nodeFit'
import { conditionIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { type Chain, noCause, type ObjectFinding, problem, rootedAt, stateOf } from '../chain'
import { originOf } from '../follow'
import { lastBreakOf, onsetOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import type { ObjectChange, ObjectVersion } from '../version'

/** Explains Node failures, cordons and taints. A Node failure is a root cause with no author, as no edit causes it. */

const pressures = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'NetworkUnavailable']

const notReadySummary = 'is not ready'

export const isNodeDown = (node: JsonObject): boolean =>
  objectsIn(node, 'status.conditions').some(({ type, status }) => type === 'Ready' && status !== 'True')

export async function nodeFailure(history: ObjectHistory, node: ObjectVersion): Promise<ObjectFinding | null> {
  if (isNodeDown(node.object))
    return problem(node, (await onsetOf(history, node, isNodeDown)).revision, 'NodeNotReady', notReadySummary)
  const pressure = pressures.find((type) => conditionIn(node.object, type, 'True'))
  if (pressure === undefined) return null
  const since = await onsetOf(history, node, (object) => conditionIn(object, pressure, 'True') !== undefined)
  return problem(node, since.revision, pressure, `reports ${pressure}`)
}

export async function nodeFailureCause(history: ObjectHistory, node: ObjectVersion | null): Promise<Chain> {
  const failure = node && (await nodeFailure(history, node))
  return failure ? rootedAt(stateOf(failure.subject, failure.since, failure.summary)) : noCause
}

export const cordonOf = (history: ObjectHistory, node: Pick<ObjectVersion, 'key'>, revision: bigint) =>
  lastBreakOf(history, { key: node.key, isSpecOnly: true }, revision, isCordoned)

/** Traces a taint that the node controller added back to the cordon or Node condition that the taint reflects. */
export async function taintCause(history: ObjectHistory, { before, after, revision }: ObjectChange): Promise<Chain> {
  if (after?.resource !== 'nodes') return noCause
  const nameOf = (taint: JsonObject) => `${textIn(taint, 'key')}:${textIn(taint, 'effect')}`
  const had = objectsIn(before?.object, 'spec.taints').map(nameOf)
  const taints = objectsIn(after.object, 'spec.taints').filter((taint) => !had.includes(nameOf(taint)))
  const added = textsIn({ taints }, 'taints.key')
  if (added.includes('node.kubernetes.io/unschedulable')) {
    const cordon = await cordonOf(history, after, revision - 1n)
    return originOf(history, cordon)
  }
  return added.some((key) => key.startsWith('node.kubernetes.io/')) ? nodeFailureCause(history, after) : noCause
}
