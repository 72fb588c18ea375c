import { bytesOfText } from '../../core/text/keyBytes'
import { formatUtc } from '../../format/units'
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

const maxLaterVersions = 20

export const isNodeDown = (node: JsonObject): boolean =>
  objectsIn(node, 'status.conditions').some(({ type, status }) => type === 'Ready' && status !== 'True')

export async function nodeFailure(history: ObjectHistory, node: ObjectVersion): Promise<ObjectFinding | null> {
  if (isNodeDown(node.object))
    return problem(node, (await onsetOf(history, node, isNodeDown)).revision, 'NodeNotReady', 'is not ready')
  const pressure = pressures.find((type) => conditionIn(node.object, type, 'True'))
  if (pressure === undefined) return null
  const since = await onsetOf(history, node, (object) => conditionIn(object, pressure, 'True') !== undefined)
  return problem(node, since.revision, pressure, `reports ${pressure}`)
}

export async function nodeFailureCause(history: ObjectHistory, node: ObjectVersion | null): Promise<Chain> {
  const failure = node && (await nodeFailure(history, node))
  if (!failure) return noCause
  const { subject, since, summary, reason } = failure
  const isDown = reason === 'NodeNotReady'
  const end = await recoveryOf(history, node, isDown ? isNodeDown : (one) => !!conditionIn(one, reason, 'True'))
  if (end === null) return rootedAt(stateOf(subject, since, summary))
  const until = `until ${formatUtc(end.atMs)}`
  return rootedAt(stateOf(subject, since, `${isDown ? 'was not ready' : `reported ${reason}`} ${until}`))
}

/** The version with which a failure ended. After a long one, it is the version since which the Node is in order. */
async function recoveryOf(history: ObjectHistory, { key, revision }: ObjectVersion, fails: typeof isNodeDown) {
  const later = { key: bytesOfText(key), fromRevision: revision + 1n }
  for (const row of await history.changes(later, maxLaterVersions, 'asc')) {
    const version = await history.at(key, row.revision)
    if (version === null || !fails(version.object)) return version
  }
  const present = await history.at(key, history.now.revision)
  return present === null || fails(present.object) ? null : onsetOf(history, present, (one) => !fails(one))
}

export async function isOnDownNode(history: ObjectHistory, { object, revision }: ObjectVersion): Promise<boolean> {
  const node = await history.at(history.keyOf('nodes', null, textIn(object, 'spec.nodeName')), revision)
  return node !== null && isNodeDown(node.object)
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
