import type { JsonObject } from '../decode/decodeObject'
import { integerAt, objectAt } from '../decode/fields'
import type { Kind, PodCounts } from './kind'
import { current, inProgress, type ObjectStatus } from './objectStatus'

export const daemonSet: Kind = {
  kind: 'DaemonSet',
  resource: 'daemonsets',
  groups: ['apps', 'extensions'],
  listing: 'always',
  rollsOut: true,
  status: daemonSetStatus,
  replicaCounts: ({ status }) => daemonSetCounts(status),
}

export const daemonSetCounts = (status: JsonObject): PodCounts => ({
  desired: integerAt(status, 'desiredNumberScheduled'),
  current: integerAt(status, 'currentNumberScheduled'),
  updated: integerAt(status, 'updatedNumberScheduled') ?? 0,
  ready: integerAt(status, 'numberReady'),
  available: integerAt(status, 'numberAvailable') ?? 0,
})

/** A DaemonSet has no desired count in its spec, so it is InProgress until the controller reports a status. */
function daemonSetStatus(object: JsonObject): ObjectStatus {
  const status = objectAt(object, 'status')
  if (integerAt(objectAt(object, 'metadata'), 'generation') === null) {
    return inProgress('NoGeneration', 'DaemonSet metadata.generation not found')
  }
  if (integerAt(status, 'observedGeneration') === null) {
    return inProgress('NoObservedGeneration', 'DaemonSet status.observedGeneration not found')
  }
  const wanted = integerAt(status, 'desiredNumberScheduled') ?? -1
  if (wanted === -1) return inProgress('NoDesiredNumber', 'Missing .status.desiredNumberScheduled')
  const present = integerAt(status, 'currentNumberScheduled') ?? 0
  const updated = integerAt(status, 'updatedNumberScheduled') ?? 0
  const available = integerAt(status, 'numberAvailable') ?? 0
  const ready = integerAt(status, 'numberReady') ?? 0
  if (wanted > present) return inProgress('LessCurrent', `Current: ${present}/${wanted}`)
  if (wanted > updated) return inProgress('LessUpdated', `Updated: ${updated}/${wanted}`)
  if (wanted > available) return inProgress('LessAvailable', `Available: ${available}/${wanted}`)
  if (wanted > ready) return inProgress('LessReady', `Ready: ${ready}/${wanted}`)
  return current(`All replicas scheduled as expected. Replicas: ${wanted}`)
}
