import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { metadataOf, timeAt } from '../decode/identity'
import type { Difference } from './differences'

/** The removal of a Node's last taint names no field manager, so only the taint shows that a controller removed it. */

/** The node lifecycle controller keeps each of these taints while the Node has the condition. */
const conditionOfTaint = new Map([
  ['node.kubernetes.io/not-ready', 'Ready=False'],
  ['node.kubernetes.io/unreachable', 'Ready=Unknown'],
  ['node.kubernetes.io/memory-pressure', 'MemoryPressure=True'],
  ['node.kubernetes.io/disk-pressure', 'DiskPressure=True'],
  ['node.kubernetes.io/pid-pressure', 'PIDPressure=True'],
  ['node.kubernetes.io/network-unavailable', 'NetworkUnavailable=True'],
])
/** A Node starts with these, and a cloud provider or an add-on removes its own. */
const startupTaint =
  /^node\.cloudprovider\.kubernetes\.io\/uninitialized$|^karpenter\.sh\/unregistered$|\/agent-not-ready$/

/** On an older Node, the add-on has failed to remove its taint, so a person probably did. */
const startupMs = 15 * 60_000

/** A write has no time of its own, but the kubelet reports every five minutes. */
function isStarting(node: JsonObject): boolean {
  const ready = objectsAt(objectAt(node, 'status'), 'conditions').find(({ type }) => type === 'Ready')
  const reportedMs = ready === undefined ? null : timeAt(ready, 'lastHeartbeatTime')
  const createdMs = timeAt(metadataOf(node), 'creationTimestamp')
  return reportedMs !== null && createdMs !== null && reportedMs - createdMs <= startupMs
}

/** Whether an update only removed taints whose reason has ended. `node` is the version after it. */
export function liftsTaints(desired: readonly Difference[], node: JsonObject): boolean {
  const conditions = objectsAt(objectAt(node, 'status'), 'conditions').map(({ type, status }) => `${type}=${status}`)
  function hasEnded(taint: unknown): boolean {
    const key = isJsonObject(taint) ? String(taint.key) : ''
    if (key === 'node.kubernetes.io/unschedulable') return objectAt(node, 'spec').unschedulable !== true
    const condition = conditionOfTaint.get(key)
    return condition === undefined ? startupTaint.test(key) && isStarting(node) : !conditions.includes(condition)
  }
  return desired.every(
    ({ path, before, after }) => path[1] === 'taints' && after === undefined && [before].flat().every(hasEnded),
  )
}
