/**
 * A recorded object as a document that brings it back: `kubectl replace` where it still exists, `kubectl create` where
 * it is gone. What its owners wrote stays as recorded; what the server keeps is left out, and so is what would harm.
 * docs/guides/rollback.md has the reasons. Pure.
 */

import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { managersOf } from '../describe/managedFields'
import { asServed } from './asServed'
import { isJob, volumeRemarks, withoutBinding } from './boundFields'
import { lockedRemark } from './lockedFields'
import { restorableService } from './restorableService'

export interface Restorable {
  /** apiVersion, kind, metadata first. */
  readonly object: JsonObject
  /** What a reviewer should know; single lines. */
  readonly remarks: readonly string[]
  /** Who makes the object again, or why it should not be made again; null: nobody but the reader brings it back. */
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
const ownAnnotations = new Set([
  'deployment.kubernetes.io/revision',
  // Recorded ones tell of a manifest that another apply has replaced since; kubectl writes its own with the next.
  'kubectl.kubernetes.io/last-applied-configuration',
])

/**
 * `live` is the object as it is now, null when it is gone. Null: not something that can be restored, having no
 * apiVersion, kind or name.
 */
export function restorableObject(recorded: JsonObject, live: JsonObject | null): Restorable | null {
  const served = asServed(recorded, live)
  const { apiVersion, kind, metadata, status: _status, ...content } = served.object
  if (typeof apiVersion !== 'string' || typeof kind !== 'string' || !isJsonObject(metadata)) return null
  if (typeof metadata.name !== 'string' || metadata.name === '') return null
  const service = kind === 'Service' ? restorableService(recorded, live) : null
  const spec = service === null ? {} : { spec: service.spec }
  const owners = live === null ? undefined : metadataOf(live).ownerReferences
  const own = { ...ownMetadata(metadata), ...(owners === undefined ? {} : { ownerReferences: owners }) }
  const bound = withoutBinding({ apiVersion, kind, metadata: own, ...content, ...spec }, live)
  return {
    object: bound.object,
    remarks: [
      ...served.remarks,
      ...bound.remarks,
      ...(service?.remarks ?? []),
      ...(live === null && isDefaultAccount(recorded) ? [defaultAccountRemark] : []),
      ...volumeRemarks(recorded, live),
      ...lockedRemarks(served.object, live),
      ...(owners === undefined ? ownerRemarks(metadata) : []),
      ...(metadata.deletionTimestamp === undefined
        ? []
        : [`was marked for deletion (deletionTimestamp ${oneLine(metadata.deletionTimestamp)})`]),
    ],
    leftOut: whyLeftOut(recorded),
  }
}

function lockedRemarks(recorded: JsonObject, live: JsonObject | null): string[] {
  const remark = live === null ? null : lockedRemark(recorded, live)
  return remark === null ? [] : [remark]
}

function metadataOf(object: JsonObject): JsonObject {
  return isJsonObject(object.metadata) ? object.metadata : {}
}

function ownMetadata(metadata: JsonObject): JsonObject {
  const kept: JsonObject = {}
  for (const [name, value] of Object.entries(metadata)) {
    if (serverMetadata.has(name)) continue
    if (name !== 'annotations' || !isJsonObject(value)) {
      kept[name] = value
      continue
    }
    const annotations = Object.entries(value).filter(([annotation]) => !ownAnnotations.has(annotation))
    if (annotations.length > 0) kept[name] = Object.fromEntries(annotations)
  }
  return kept
}

/** What the control plane makes in every cluster: certificates of the cluster, endpoints, accounts of its own. */
const controlPlane = new Set(['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
const kindsOfControlPlane = new Set(['ControllerRevision', 'Event', 'Lease'])

function whyLeftOut(recorded: JsonObject): string | null {
  const metadata = metadataOf(recorded)
  const owner = ownersOf(metadata).find(({ controller }) => controller === true)
  // Made again by a StatefulSet, a claim would hold a new disk and not the data.
  if (recorded.kind === 'PersistentVolumeClaim' && owner?.kind !== 'Pod') return null
  if (owner !== undefined) return `${oneLine(owner.kind)} ${oneLine(owner.name)} re-creates it`
  const managers = managersOf(recorded)
  const isTheirs = managers.length > 0 && managers.every(({ manager }) => controlPlane.has(manager))
  if (isTheirs || isBareAccount(recorded) || kindsOfControlPlane.has(String(recorded.kind)))
    return 'the control plane re-creates it'
  return hasFinished(recorded) ? 'it had finished and would run again if restored' : null
}

const defaultAccountRemark =
  'Kubernetes creates an empty one first: if create reports AlreadyExists, run kubectl replace -f FILE afterwards'

const isDefaultAccount = ({ kind, metadata }: JsonObject) =>
  kind === 'ServiceAccount' && isJsonObject(metadata) && metadata.name === 'default'

/** Each namespace gets one; only what somebody added to it is worth bringing back. */
function isBareAccount({ kind, metadata, ...rest }: JsonObject): boolean {
  if (kind !== 'ServiceAccount' || !isJsonObject(metadata) || metadata.name !== 'default') return false
  const { apiVersion: _version, ...content } = rest
  return Object.keys({ ...content, ...ownMetadata(metadata) }).every((name) => name === 'name' || name === 'namespace')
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
