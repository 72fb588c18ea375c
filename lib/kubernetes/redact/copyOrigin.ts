import type { RedactionRule } from '../../core/cluster/redactionRule'
import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { matchesObjectType, matchesResource, plurals } from '../decode/typedResource'
import { isPlaceholder } from './placeholder'

/**
 * Where a Pod or Job comes from decides how far a rule for a pod template may be widened in it (ADR 0003).
 *
 * - `template`: a stored template keeps the values that the rule does not name, so widening loses nothing.
 * - `unrelated`: it is not a copy of the rule's template, and may be the only record of its values.
 * - `unknown`: it can be either.
 */
type CopyOrigin = 'template' | 'unrelated' | 'unknown'

type CopyResource = 'pods' | 'jobs'

/** A Pod or Job to which a rule for a pod template is applied. */
export interface TemplateCopy {
  readonly resource: CopyResource
  readonly origin: CopyOrigin
  readonly object: JsonObject
  readonly fingerprintKey: Uint8Array
}

export const builtInWorkloads = [
  'cronjobs',
  'daemonsets',
  'deployments',
  'jobs',
  'replicasets',
  'replicationcontrollers',
  'statefulsets',
]

/** The built-in kinds whose controllers create the resource from their template. */
const creatorKinds: Record<CopyResource, readonly string[]> = {
  jobs: ['CronJob'],
  pods: ['DaemonSet', 'Job', 'ReplicaSet', 'ReplicationController', 'StatefulSet'],
}

/** `prefixes` are the Kubernetes key prefixes. */
export function originFinder(
  rule: RedactionRule,
  prefixes: readonly string[],
): (resource: CopyResource, metadata: JsonObject) => CopyOrigin {
  const isForBuiltIn = builtInWorkloads.some((workload) => isForResource(rule, workload, prefixes))
  return (resource, metadata) => {
    const annotations = objectAt(metadata, 'annotations')
    // `kubectl create job --from` sets this. Its output is often edited before it is applied.
    if (resource === 'jobs' && 'cronjob.kubernetes.io/instantiate' in annotations) return 'unknown'
    if (resource === 'pods' ? isPodOfWorkload(metadata) : isJobOfCronJob(metadata)) return 'template'
    const owners = objectsAt(metadata, 'ownerReferences')
    if (owners.some((owner) => isForCustomOwner(rule, owner))) return 'template'
    if (resource === 'jobs' && [metadata.ownerReferences ?? []].flat().length === 0) return 'unrelated'
    // A custom resource can reach its Pods through other owners. A Node owns only its static Pods.
    const mayBeCreator = ({ kind }: JsonObject) =>
      isForBuiltIn ? isPlaceholder(kind) || creatorKinds[resource].includes(`${kind}`) : kind !== 'Node'
    return owners.length === 0 || owners.some(mayBeCreator) ? 'unknown' : 'unrelated'
  }
}

/** An owner without `controller` only has its dependents deleted with it. */
const isControlledBy = (metadata: JsonObject, kinds: readonly string[]) =>
  objectsAt(metadata, 'ownerReferences').some((owner) => owner.controller === true && kinds.includes(`${owner.kind}`))

/** The labels remain after a Pod was orphaned. With an owner, they can have been copied from another cluster. */
const isOrphanWith = (metadata: JsonObject, labels: readonly string[]) =>
  objectsAt(metadata, 'ownerReferences').length === 0 && labels.some((name) => name in objectAt(metadata, 'labels'))

function isPodOfWorkload(metadata: JsonObject): boolean {
  return (
    isPodOfJob(metadata) ||
    isControlledBy(metadata, creatorKinds.pods) ||
    isOrphanWith(metadata, ['pod-template-hash', 'controller-revision-hash']) ||
    objectsAt(metadata, 'managedFields').some(
      (entry) => entry.manager === 'kube-controller-manager' && 'f:spec' in objectAt(entry, 'fieldsV1'),
    )
  )
}

export const isPodOfJob = (metadata: JsonObject): boolean =>
  isControlledBy(metadata, ['Job']) || isOrphanWith(metadata, ['job-name'])

/** The annotation remains after the CronJob was deleted with `--cascade=orphan`. */
const isJobOfCronJob = (metadata: JsonObject) =>
  isControlledBy(metadata, creatorKinds.jobs) ||
  'batch.kubernetes.io/cronjob-scheduled-timestamp' in objectAt(metadata, 'annotations')

function isForResource({ resource, keyPrefix }: RedactionRule, name: string, prefixes: readonly string[]): boolean {
  if (resource !== null) return resource.name !== '*' && matchesResource(resource, name)
  return ['/', ...prefixes].some((prefix) => `/${keyPrefix}/`.startsWith(`${prefix}${name}/`))
}

/** A rule for every resource does not show that this owner has a template. */
function isForCustomOwner({ resource, keyPrefix }: RedactionRule, owner: JsonObject): boolean {
  const apiVersion = textAt(owner, 'apiVersion') ?? ''
  const kind = textAt(owner, 'kind') ?? ''
  const [group = ''] = apiVersion.split('/')
  if (!group.includes('.')) return false
  if (resource !== null) return resource.name !== '*' && matchesObjectType(resource, { apiVersion, kind })
  return plurals(kind.toLowerCase()).some((plural) => `/${keyPrefix}/`.includes(`/${group}/${plural}/`))
}
