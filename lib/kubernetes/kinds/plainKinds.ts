import type { JsonObject } from '../decode/decodeObject'
import { type Condition, objectAt, objectsAt, textAt } from '../decode/fields'
import type { Kind, KindFacts } from './kind'
import { alwaysReady, current, failed, inProgress, type ObjectStatus } from './objectStatus'

/** Defines a kind that has a kstatus rule but is not a workload. */
const plain = (kind: string, resource: string, group: string, status: NonNullable<Kind['status']>): Kind => ({
  kind,
  resource,
  groups: [group],
  listing: 'never',
  status,
})

export const plainKinds: readonly Kind[] = [
  plain('Secret', 'secrets', '', alwaysReady),
  plain('ConfigMap', 'configmaps', '', alwaysReady),
  // `statusOf` has already checked that the controller observed the latest generation, so nothing is left to check.
  plain('PodDisruptionBudget', 'poddisruptionbudgets', 'policy', () =>
    current('AllowedDisruptions has been computed.'),
  ),
  {
    ...plain('CustomResourceDefinition', 'customresourcedefinitions', 'apiextensions.k8s.io', definitionStatus),
    facts: ({ spec }) => ({ scale: scaleOf(spec) }),
  },
]

/** Reads a CRD's scale paths. etcd stores CRDs as v1beta1, which puts subresources common to all versions in `spec`. */
function scaleOf(spec: JsonObject): KindFacts['scale'] {
  const stored = objectsAt(spec, 'versions').filter((version) => version.storage === true)
  for (const parent of [...stored, spec]) {
    const scale = objectAt(objectAt(parent, 'subresources'), 'scale')
    const [desiredPath, currentPath] = [textAt(scale, 'specReplicasPath'), textAt(scale, 'statusReplicasPath')]
    if (desiredPath !== null && currentPath !== null) return { desiredPath, currentPath }
  }
  return null
}

function definitionStatus(_object: JsonObject, conditions: readonly Condition[]): ObjectStatus {
  for (const { type, status, reason, message } of conditions) {
    if (type === 'NamesAccepted' && status === 'False') return failed(reason, message)
    if (type !== 'Established') continue
    if (status === 'False' && reason !== 'Installing') return failed(reason, message)
    if (status === 'True') return current('CRD is established')
  }
  return inProgress('Installing', 'Install in progress')
}
