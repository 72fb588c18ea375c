/** Detects changes to immutable fields. Restoring such a field requires re-creating the object. */
import { isDeepStrictEqual } from 'node:util'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'

type Path = readonly string[]

const selector: Path = ['spec', 'selector']
const roleRef: Path = ['roleRef']

const immutablePaths: Readonly<Record<string, readonly Path[]>> = {
  ClusterRoleBinding: [roleRef],
  DaemonSet: [selector],
  Deployment: [selector],
  Job: [['spec', 'completionMode'], selector, ['spec', 'template']],
  PersistentVolumeClaim: [
    ['spec', 'accessModes'],
    ['spec', 'storageClassName'],
    ['spec', 'volumeMode'],
    ['spec', 'volumeName'],
  ],
  Pod: [
    ['spec', 'containers'],
    ['spec', 'initContainers'],
    ['spec', 'nodeName'],
    ['spec', 'nodeSelector'],
    ['spec', 'volumes'],
  ],
  PriorityClass: [['value'], ['preemptionPolicy']],
  ReplicaSet: [selector],
  RoleBinding: [roleRef],
  StatefulSet: [['spec', 'podManagementPolicy'], selector, ['spec', 'serviceName'], ['spec', 'volumeClaimTemplates']],
  StorageClass: [['parameters'], ['provisioner'], ['reclaimPolicy'], ['volumeBindingMode']],
}
const immutableContent: readonly Path[] = [['data'], ['binaryData'], ['immutable']]

/** Names the fields that block `kubectl replace`, and how to re-create the object. Returns null if there are none. */
export function immutableFieldsRemark(recorded: JsonObject, live: JsonObject): string | null {
  const kind = String(recorded.kind)
  const paths = live.immutable === true ? immutableContent : (immutablePaths[kind] ?? [])
  const changed = paths.filter(
    (path) => !isDeepStrictEqual(comparableValueAt(recorded, path), comparableValueAt(live, path)),
  )
  if (changed.length === 0) return null
  const fields = changed.map((path) => path.join('.')).join(', ')
  return `${fields} cannot be changed in place: ${recreateAdvice(kind)}`
}

/** Other kinds are left to the user, because deleting them stops Pods, loses data or revokes the right to create them. */
export const needsRecreation = (recorded: JsonObject, live: JsonObject | null): boolean =>
  live?.kind === 'ConfigMap' && immutableFieldsRemark(recorded, live) !== null

function recreateAdvice(kind: string): string {
  if (kind === 'StatefulSet') return 'delete it with --cascade=orphan to keep its Pods, then create it from the file'
  if (kind === 'PersistentVolumeClaim') return 'keep the claim as it is, because re-creating it could delete its data'
  // `kubectl replace --force` would delete every object in the file, including a Namespace with all its contents.
  const advice = 'delete only this object, then create it from the file'
  return kind === 'Job' || kind === 'Pod' ? `${advice}, and it runs again` : advice
}

function comparableValueAt(object: JsonObject, path: Path): unknown {
  const found = path.reduce<unknown>((part, step) => (isJsonObject(part) ? part[step] : undefined), object)
  // Only the image of a Pod's containers is mutable.
  if (object.kind !== 'Pod' || !Array.isArray(found)) return found
  return found.map((one) => (isJsonObject(one) ? { ...one, image: null } : one))
}
