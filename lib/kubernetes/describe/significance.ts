/**
 * Classifies a change by significance. `spec` is configuration by users and tools, and matters most. `status` is state
 * that controllers observe or derive. `metadata` is labels and similar fields. `heartbeat` is routine noise. `none` is
 * a rewrite without a difference.
 */

import type { Significance } from '../../contract/history/change'
import { isGuarded } from '../../contract/history/presets'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { controllerOf } from '../decode/identity'
import type { Difference } from './differences'
import {
  hasOnlyElectionState,
  isHandWritten,
  isRenewal,
  leaderAnnotation,
  mayBeElectionRecord,
  renewsLeaderAnnotation,
} from './electionRecords'
import { liftsTaints } from './liftedTaints'
import { managersOf } from './managedFields'
import type { ObjectDifferences } from './objectChange'
import { renewsPatroniLock } from './patroniLock'

export const heartbeatResources: ReadonlySet<string> = new Set([
  'events',
  'leasecandidates',
  'leases',
  'masterleases',
  'peerserverleases',
])
/** These resources count as status if a controller writes them, and as configuration if a user does. */
const endpointResources = new Set(['endpoints', 'endpointslices'])

const isHeartbeat = (resource: string, name: string, manager: string | null) =>
  heartbeatResources.has(resource) ||
  (resource === 'configmaps' && name === 'cluster-autoscaler-status' && !isHandWritten(manager))

/** Resources that controllers generate in bulk from an owner's configuration. */
const derivedResources = new Set(['controllerrevisions', 'jobs', 'pods', 'replicasets'])
/** Resources that only the control plane writes. */
const bookkeepingResources = new Set(['csinodes', 'ipaddresses', 'ranges', 'storageversions'])
/** User-owned resources in which the control plane fills in fields. */
const filledResources = new Set(['nodes', 'persistentvolumeclaims', 'persistentvolumes', 'pods', 'serviceaccounts'])
/** The ConfigMaps that the control plane maintains. Any client can write another one under the same manager name. */
const filledConfigMaps = new Set([
  'cluster-info',
  'extension-apiserver-authentication',
  'kube-apiserver-legacy-service-account-token-tracking',
  'kube-root-ca.crt',
])
const isFilled = (resource: string, name: string) =>
  resource === 'configmaps' ? filledConfigMaps.has(name) : filledResources.has(resource)
const longLivedWorkloads = new Set(['cronjobs', 'daemonsets', 'deployments', 'statefulsets'])
/** The annotations that the control plane keeps on a workload. */
const workloadCounters = new Set(['deployment.kubernetes.io/revision', 'deprecated.daemonset.template.generation'])
/** The spec field that is set when an object is bound to a volume, claim or node. managedFields may not record it. */
const boundFields: Readonly<Record<string, string>> = {
  persistentvolumeclaims: 'volumeName',
  persistentvolumes: 'claimRef',
  pods: 'nodeName',
}
/** The spec field that says what runs. The control plane never changes it. */
const codeFields: Readonly<Record<string, string>> = { pods: 'containers', replicasets: 'template' }
export const controlPlane: ReadonlySet<string> = new Set([
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  // K3s and MicroK8s run all components in one process.
  'k3s',
  'kubelite',
])

/**
 * Returns the significance that every write to this object has, whichever fields it changes. Returns null if it depends
 * on the fields. `object` is null if it is unknown.
 */
export function routineSignificance(
  resource: string,
  name: string,
  object: JsonObject | null,
  manager: string | null,
): 'heartbeat' | 'status' | null {
  if (isHeartbeat(resource, name, manager)) return 'heartbeat'
  if (mayBeElectionRecord(resource, name)) return object !== null && hasOnlyElectionState(object) ? 'heartbeat' : null
  if (!endpointResources.has(resource)) return null
  if (object === null) return 'status'
  // Older components use Endpoints for leader election.
  if (metadataMap(object, 'annotations')[leaderAnnotation] !== undefined) return 'heartbeat'
  return isControllerManaged(object, manager) ? 'status' : null
}

function metadataMap({ metadata }: JsonObject, name: 'labels' | 'annotations'): JsonObject {
  const map = isJsonObject(metadata) ? metadata[name] : undefined
  return isJsonObject(map) ? map : {}
}

/** Whether a controller maintains the endpoints. If `manager` is null, labels and managedFields decide. */
function isControllerManaged(object: JsonObject, manager: string | null): boolean {
  // Controllers set this label to a domain name (`endpointslice-controller.k8s.io`). Users set a name without a dot.
  const managedBy = String(metadataMap(object, 'labels')['endpointslice.kubernetes.io/managed-by'] ?? '')
  const isBuiltIn = managedBy.endsWith('.k8s.io')
  if (managedBy.includes('.') && !isBuiltIn) return true
  if (manager !== null) return controlPlane.has(manager)
  const managers = managersOf(object)
  return isBuiltIn || managers.length === 0 || managers.some((entry) => controlPlane.has(entry.manager))
}

/** A Lease renewal is a heartbeat, but a change of holder is not. That includes acquiring a released Lease. */
function changesHolder(resource: string, { desired }: ObjectDifferences): boolean {
  const holder = desired.find(({ path }) => path[0] === 'spec' && path[1] === 'holderIdentity')
  return resource === 'leases' && holder !== undefined && (holder.before || '') !== (holder.after || '')
}

function isDerived(resource: string, object: JsonObject): boolean {
  return bookkeepingResources.has(resource) || (derivedResources.has(resource) && controllerOf(object) !== null)
}

/** `object` is null if it is unknown. */
export function significanceOfCreateOrDelete(
  resource: string,
  name: string,
  object: JsonObject | null,
  manager: string | null,
): Significance {
  const routine = routineSignificance(resource, name, object, manager)
  if (routine !== null) return routine
  if (bookkeepingResources.has(resource)) return 'status'
  // A Job that a user creates from a CronJob is a manual change, which its field manager reveals. This does not work
  // for Pods, because third-party controllers create Pods under any field manager name.
  const isManual = resource === 'jobs' && manager !== null && !controlPlane.has(manager)
  if (object !== null && isDerived(resource, object)) return isManual ? 'spec' : 'status'
  return manager === 'kube-controller-manager' && isFilled(resource, name) ? 'status' : 'spec'
}

export function significanceOfUpdate(
  resource: string,
  name: string,
  change: ObjectDifferences,
  after: JsonObject,
  manager: string | null,
): Significance {
  const { desired, metadata, status } = change
  const isRecord = mayBeElectionRecord(resource, name)
  if (isRecord && isRenewal(change, after, manager)) return 'heartbeat'
  if (resource === 'configmaps' && renewsLeaderAnnotation(change, manager)) return 'heartbeat'
  if (renewsPatroniLock(resource, change, after, manager)) return 'heartbeat'
  const routine = isRecord ? null : routineSignificance(resource, name, after, manager)
  if (routine === 'heartbeat') return changesHolder(resource, change) ? 'metadata' : 'heartbeat'
  if (desired.length + metadata.length + status.length === 0) return 'none'
  if (routine !== null) return routine
  const deletion = metadata.some((d) => d.path[1] === 'deletionTimestamp')
  if (desired.length > 0 || deletion) {
    if (resource === 'nodes' && manager === null && !deletion)
      return metadata.length === 0 && liftsTaints(desired, after) ? 'status' : 'spec'
    return isByControlPlane(resource, name, after, manager, deletion, desired) ? 'status' : 'spec'
  }
  if (metadata.length > 0) {
    // Metadata that the control plane writes, such as a Deployment's revision annotation, counts as status.
    return controlPlane.has(manager ?? '') && isDerivedMetadata(resource, metadata) ? 'status' : 'metadata'
  }
  return status.every(isNodeHeartbeat) ? 'heartbeat' : 'status'
}

/** Whether the control plane bound, scaled, deleted or filled in the object, as opposed to a user editing it. */
function isByControlPlane(
  resource: string,
  name: string,
  after: JsonObject,
  manager: string | null,
  deletion: boolean,
  desired: readonly Difference[],
): boolean {
  if (desired.some(({ path }) => path[0] === 'spec' && path[1] === (codeFields[resource] ?? null))) return false
  if (isDerived(resource, after)) return deletion || manager === null || controlPlane.has(manager)
  const bound = boundFields[resource]
  if (!deletion && bound !== undefined && desired.every((d) => d.path[1] === bound)) return true
  // K3s lists the Nodes in the ConfigMap of CoreDNS.
  const isNodeList = resource === 'configmaps' && desired.every(({ path }) => path[1] === 'NodeHosts')
  return controlPlane.has(manager ?? '') && (isFilled(resource, name) || isNodeList)
}

/** A label can grant access or change admission, so the name of a manager does not make it routine everywhere. */
function isDerivedMetadata(resource: string, metadata: readonly Difference[]): boolean {
  if (!isGuarded(resource) && !longLivedWorkloads.has(resource)) return true
  return metadata.every(({ path }) => path[1] === 'finalizers' || workloadCounters.has(path[2] ?? ''))
}

function isNodeHeartbeat(difference: Difference): boolean {
  return difference.path[difference.path.length - 1] === 'lastHeartbeatTime'
}
