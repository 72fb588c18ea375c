/** Removes fields that belong to one instance of an object. Re-creating it with them would fail or cause damage. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'

export const isJob = ({ kind }: JsonObject) => kind === 'Job'

/** Returns the object without the field at the path. A parent map that becomes empty is removed too. */
export function withoutField(object: JsonObject, [step = '', ...rest]: readonly string[]): JsonObject {
  if (!Object.hasOwn(object, step)) return object
  const inner = object[step]
  const kept = rest.length > 0 && isJsonObject(inner) ? withoutField(inner, rest) : null
  if (rest.length > 0 && (kept === null || kept === inner)) return object
  if (kept !== null && Object.keys(kept).length > 0) return { ...object, [step]: kept }
  const { [step]: _gone, ...others } = object
  return others
}

type Path = readonly string[]

const annotation = (name: string): Path => ['metadata', 'annotations', name]
const jobLabels = [
  'batch.kubernetes.io/controller-uid',
  'batch.kubernetes.io/job-name',
  'controller-uid',
  'job-name',
].flatMap((label): Path[] => [
  ['metadata', 'labels', label],
  ['spec', 'template', 'metadata', 'labels', label],
])

/** The fields to remove from a re-created object. An existing object keeps them, because most are immutable. */
const instanceFields: Readonly<Record<string, readonly Path[]>> = {
  Job: [['spec', 'selector'], ...jobLabels],
  PersistentVolume: [
    annotation('pv.kubernetes.io/bound-by-controller'),
    annotation('pv.kubernetes.io/migrated-to'),
    // Removing this annotation stops the provisioner from deleting the disk, so an operator can inspect it first.
    annotation('pv.kubernetes.io/provisioned-by'),
  ],
  PersistentVolumeClaim: [
    annotation('pv.kubernetes.io/bind-completed'),
    annotation('pv.kubernetes.io/bound-by-controller'),
    annotation('volume.beta.kubernetes.io/storage-provisioner'),
    annotation('volume.kubernetes.io/selected-node'),
    annotation('volume.kubernetes.io/storage-provisioner'),
  ],
  Pod: [
    ['spec', 'ephemeralContainers'],
    ['spec', 'nodeName'],
  ],
}

export function withoutBinding(
  object: JsonObject,
  live: JsonObject | null,
): { readonly object: JsonObject; readonly remarks: readonly string[] } {
  const isManual = isJob(object) && isJsonObject(object.spec) && object.spec.manualSelector === true
  const paths = live !== null || isManual ? [] : (instanceFields[String(object.kind)] ?? [])
  const unbound = paths.reduce(withoutField, object)
  if (object.kind === 'Pod' && live !== null) return { object: withEphemeralContainers(unbound, live), remarks: [] }
  return object.kind === 'PersistentVolume' ? withSafeClaimRef(unbound, live) : { object: unbound, remarks: [] }
}

/**
 * A volume cannot bind to a re-created claim until the UID of the deleted claim is removed from its `claimRef`.
 * `kubectl` is the start of a command that names the cluster.
 */
export function volumeRemarks(
  { kind, metadata, spec }: JsonObject,
  live: JsonObject | null,
  kubectl: string,
): string[] {
  const volume = kind === 'PersistentVolumeClaim' && live === null && isJsonObject(spec) ? spec.volumeName : undefined
  if (typeof volume !== 'string' || volume === '') return []
  const uid = isJsonObject(metadata) ? metadata.uid : undefined
  const remark = `its data is on volume ${volume}: if the claim stays Pending, the volume is still Released`
  if (![volume, uid].every((identifier) => /^[a-z0-9][a-z0-9.-]*$/.test(String(identifier)))) return [remark]
  // The test operation makes the patch fail if the volume is now bound to another claim.
  const path = '/spec/claimRef/uid'
  const patch = JSON.stringify([
    { op: 'test', path, value: uid },
    { op: 'remove', path },
  ])
  return [`${remark}; to make it available, run: ${kubectl} patch pv ${volume} --type=json -p '${patch}'`]
}

/** Ephemeral containers cannot be removed from a Pod, so the API server rejects a manifest without them. */
function withEphemeralContainers(pod: JsonObject, live: JsonObject): JsonObject {
  const now = isJsonObject(live.spec) ? live.spec.ephemeralContainers : undefined
  if (now === undefined || !isJsonObject(pod.spec)) return pod
  return { ...pod, spec: { ...pod.spec, ephemeralContainers: now } }
}

/**
 * If the UID in `claimRef` is not that of the current claim, the volume is released and its reclaim policy can delete
 * the disk. A bound volume therefore keeps its current `claimRef`. Any other volume keeps the claim's name but no UID.
 */
function withSafeClaimRef(volume: JsonObject, live: JsonObject | null) {
  const spec = objectAt(volume, 'spec')
  const liveSpec = objectAt(live ?? {}, 'spec')
  const policy = String(spec.persistentVolumeReclaimPolicy ?? 'Retain')
  const isEndingRetain = liveSpec.persistentVolumeReclaimPolicy === 'Retain' && policy !== 'Retain'
  const remarks = isEndingRetain
    ? [`its reclaim policy returns to ${policy}, so deleting its claim deletes its data`]
    : []
  // The disk has the data of its last claim, which no other claim may get.
  const claim = objectAt(liveSpec, 'claimRef').uid ? liveSpec.claimRef : spec.claimRef
  if (!isJsonObject(claim)) return { object: volume, remarks }
  const isBound = live !== null && phaseOf(live) === 'Bound' && claim === liveSpec.claimRef
  const claimRef = isBound ? claim : withoutField(withoutField(claim, ['uid']), ['resourceVersion'])
  if (live === null) remarks.push(`check first that its disk still exists (its reclaim policy was ${policy})`)
  return { object: { ...volume, spec: { ...spec, claimRef } }, remarks }
}

/** Such a patch can delete the disk, also if the claim is deleted after the preview. Only a pinned manifest is safe. */
export const mayReclaimVolume = ({ kind }: JsonObject, operations: readonly { op: string; path: string }[]): boolean =>
  kind === 'PersistentVolume' &&
  operations.some(({ op, path }) => op !== 'test' && /^\/spec($|\/claimRef|\/persistentVolumeReclaimPolicy)/.test(path))

function phaseOf({ status }: JsonObject): unknown {
  return isJsonObject(status) ? status.phase : undefined
}
