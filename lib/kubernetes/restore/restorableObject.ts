/**
 * Turns a recorded object into a manifest for `kubectl replace`, or for `kubectl create` if the object was deleted.
 * User-defined fields are kept. Server-managed and harmful fields are removed, as docs/guides/rollback.md explains.
 */

import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import { managersOf } from '../describe/managedFields'
import { isJob, withoutBinding } from './boundFields'
import { immutableFieldsRemark } from './immutableFields'
import { restorableService } from './restorableService'
import { toServedVersion } from './toServedVersion'

export interface Restorable {
  /** The first fields are apiVersion, kind and metadata. */
  readonly object: JsonObject
  /** Single-line notes for the user who reviews the manifest. */
  readonly remarks: readonly string[]
  /** The reason to leave the object out, such as a controller that re-creates it. Null if it must be restored. */
  readonly leftOut: string | null
}

const serverMetadata = new Set([
  'creationTimestamp',
  'deletionGracePeriodSeconds',
  'deletionTimestamp',
  'generation',
  'managedFields',
  'ownerReferences',
  'resourceVersion',
  'selfLink',
  'uid',
])
const generatedAnnotations = new Set([
  'deployment.kubernetes.io/revision',
  // The recorded value describes an outdated manifest. kubectl writes a new one on the next apply.
  'kubectl.kubernetes.io/last-applied-configuration',
])

/** `live` is null if the object was deleted. Returns null if `recorded` lacks an apiVersion, kind or name. */
export function restorableObject(recorded: JsonObject, live: JsonObject | null): Restorable | null {
  const served = toServedVersion(recorded, live)
  const { apiVersion, kind, metadata, status: _status, ...content } = served.object
  if (typeof apiVersion !== 'string' || typeof kind !== 'string' || !isJsonObject(metadata)) return null
  if (typeof metadata.name !== 'string' || metadata.name === '') return null
  const service = kind === 'Service' ? restorableService(recorded, live) : null
  const spec = service === null ? {} : { spec: service.spec }
  const owners = live === null ? undefined : metadataOf(live).ownerReferences
  const restoredMetadata = { ...userMetadata(metadata), ...(owners === undefined ? {} : { ownerReferences: owners }) }
  const bound = withoutBinding({ apiVersion, kind, metadata: restoredMetadata, ...content, ...spec }, live)
  return {
    object: bound.object,
    remarks: [
      ...served.remarks,
      ...bound.remarks,
      ...(service?.remarks ?? []),
      ...(live === null && isDefaultAccount(recorded) ? [defaultAccountRemark] : []),
      ...immutableRemarks(served.object, live),
      ...(owners === undefined ? ownerRemarks(metadata) : []),
      ...(metadata.deletionTimestamp === undefined
        ? []
        : [`was marked for deletion (deletionTimestamp ${oneLine(metadata.deletionTimestamp)})`]),
    ],
    leftOut: whyLeftOut(recorded),
  }
}

function immutableRemarks(recorded: JsonObject, live: JsonObject | null): string[] {
  const remark = live === null ? null : immutableFieldsRemark(recorded, live)
  return remark === null ? [] : [remark]
}

export function userMetadata(metadata: JsonObject): JsonObject {
  const kept: JsonObject = {}
  for (const [name, value] of Object.entries(metadata)) {
    if (serverMetadata.has(name)) continue
    if (name !== 'annotations' || !isJsonObject(value)) {
      kept[name] = value
      continue
    }
    const annotations = Object.entries(value).filter(([annotation]) => !generatedAnnotations.has(annotation))
    if (annotations.length > 0) kept[name] = Object.fromEntries(annotations)
  }
  return kept
}

/** An object that only these managers wrote, such as a CA bundle, is not restored. Each cluster creates its own. */
const controlPlane = new Set(['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
const kindsOfControlPlane = new Set(['ControllerRevision', 'Event', 'Lease'])

function whyLeftOut(recorded: JsonObject): string | null {
  const metadata = metadataOf(recorded)
  const owner = ownersOf(metadata).find(({ controller }) => controller === true)
  // A claim is restored even if a StatefulSet owns it, because a re-created claim would get a new, empty disk.
  if (recorded.kind === 'PersistentVolumeClaim' && owner?.kind !== 'Pod') return null
  if (owner !== undefined) return `${oneLine(owner.kind)} ${oneLine(owner.name)} re-creates it`
  const managers = managersOf(recorded)
  const isControlPlaneOnly = managers.length > 0 && managers.every(({ manager }) => controlPlane.has(manager))
  if (isControlPlaneOnly || isBareAccount(recorded) || kindsOfControlPlane.has(String(recorded.kind)))
    return 'the control plane re-creates it'
  return hasFinished(recorded) ? 'it had finished and would run again if restored' : null
}

const defaultAccountRemark =
  'Kubernetes creates an empty one first: if create reports AlreadyExists, prepare the rollback or export again'

const isDefaultAccount = ({ kind, metadata }: JsonObject) =>
  kind === 'ServiceAccount' && isJsonObject(metadata) && metadata.name === 'default'

/** Every namespace gets a default ServiceAccount, so it needs restoring only if it was customized. */
function isBareAccount({ kind, metadata, ...rest }: JsonObject): boolean {
  if (kind !== 'ServiceAccount' || !isJsonObject(metadata) || metadata.name !== 'default') return false
  const { apiVersion: _version, ...content } = rest
  return Object.keys({ ...content, ...userMetadata(metadata) }).every((name) => name === 'name' || name === 'namespace')
}

function hasFinished(object: JsonObject): boolean {
  const status = isJsonObject(object.status) ? object.status : {}
  if (object.kind === 'Pod') return status.phase === 'Succeeded' || status.phase === 'Failed'
  if (!isJob(object) || !Array.isArray(status.conditions)) return false
  return status.conditions
    .filter(isJsonObject)
    .some(({ type, status: is }) => is === 'True' && (type === 'Complete' || type === 'Failed'))
}

function ownersOf(metadata: JsonObject): JsonObject[] {
  return Array.isArray(metadata.ownerReferences) ? metadata.ownerReferences.filter(isJsonObject) : []
}

function ownerRemarks(metadata: JsonObject): string[] {
  return ownersOf(metadata).map(
    ({ kind, name, uid }) =>
      `owned by ${oneLine(kind)} ${oneLine(name)} (uid ${oneLine(uid)}): the reference is left out`,
  )
}

function oneLine(value: unknown): string {
  return String(value ?? 'unknown').replace(/[\p{C}\p{Zl}\p{Zp}]+/gu, ' ')
}
