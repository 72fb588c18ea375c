import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { metadataOf } from '../decode/identity'
import { withoutField } from './boundFields'

/**
 * Removes what a rollback keeps, but what differs between any two copies of an object. `manifest` is the restorable form
 * of `recorded`. The key says which namespace an object is in, so that is no difference either.
 */
export function withoutAssignedFields(manifest: JsonObject, recorded: JsonObject): JsonObject {
  const object = withoutField(manifest, ['metadata', 'namespace'])
  if (object.kind === 'Namespace') return withoutNames(object)
  if (object.kind === 'Pod') return withoutAccessVolume(object)
  // The controller sets this annotation unless a user has named the volume.
  const isBound = 'pv.kubernetes.io/bound-by-controller' in objectAt(metadataOf(recorded), 'annotations')
  return object.kind === 'PersistentVolumeClaim' && isBound ? withoutField(object, ['spec', 'volumeName']) : object
}

function withoutNames(namespace: JsonObject): JsonObject {
  const metadata = withoutField(metadataOf(namespace), ['labels', 'kubernetes.io/metadata.name'])
  return { ...namespace, metadata: withoutField(metadata, ['name']) }
}

/** The API server gives the volume of the token a random name. Whether a Pod has that volume is still a difference. */
function withoutAccessVolume(pod: JsonObject): JsonObject {
  const renamed = (parent: JsonObject, list: string, rename: (item: JsonObject) => JsonObject) =>
    Array.isArray(parent[list]) ? { ...parent, [list]: objectsAt(parent, list).map(rename) } : parent
  const withoutSuffix = (item: JsonObject) => ({
    ...item,
    name: String(item.name).replace(/^(kube-api-access)-[a-z\d]{5}$/, '$1'),
  })
  if (!isJsonObject(pod.spec)) return pod
  const spec = ['containers', 'initContainers'].reduce(
    (result, list) => renamed(result, list, (container) => renamed(container, 'volumeMounts', withoutSuffix)),
    renamed(pod.spec, 'volumes', withoutSuffix),
  )
  return { ...pod, spec }
}
