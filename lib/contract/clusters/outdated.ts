import type { Freshness, Outdated, OutdatedResource } from './freshness'
import { coversResource } from './unreadableReasons'

/** Looks up a part of the server's answer to "until when is this known?" (ADR 0074). */

/**
 * What a reader depends on:
 * - `keys`: the recording as a whole. Stopped Kubernetes writes and single resources do not affect it.
 * - `objects`: Kubernetes objects of any resource.
 * - `workloads`: the resources from which the state of workloads is derived.
 * - `health`: those, and every other resource whose health can be listed with the workloads.
 * - `resources`: these resources. The group of a built-in resource is optional, as in `deployments`.
 */
export type FreshnessInput =
  | 'keys'
  | 'objects'
  | 'workloads'
  | 'health'
  | 'members'
  | 'metrics'
  | 'logs'
  | { readonly resources: readonly string[]; readonly namespace?: string | null | undefined }

const workloadResources: readonly string[] = [
  'deployments.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'replicasets.apps',
  'jobs.batch',
  'cronjobs.batch',
  'pods',
]

const assessedResources = [
  'services',
  'endpoints',
  'endpointslices',
  'ingresses',
  'persistentvolumeclaims',
  'horizontalpodautoscalers',
]

/** Workloads are derived without the Nodes, which the role `view` cannot read. */
export const nodesInput: FreshnessInput = { resources: ['nodes'] }

/** The list of workloads has the Nodes only if they are asked for. */
export const inputOfKinds = (kinds = ''): FreshnessInput => (/^no(des?)?$/i.test(kinds.trim()) ? nodesInput : 'health')

/** What etcd's incidents are found in. */
export const etcdInputs: readonly FreshnessInput[] = ['members', 'metrics', 'logs']
export const allInputs: readonly FreshnessInput[] = ['objects', ...etcdInputs]

/** Whether a recorded resource has become forbidden, and nobody has accepted that yet. */
export const isLostPermission = ({ cause, isAccepted }: Pick<OutdatedResource, 'cause' | 'isAccepted'>) =>
  cause === 'forbidden' && !isAccepted

/** Returns the outdated parts that the inputs depend on, oldest first. */
export function outdatedParts(
  freshness: Freshness | undefined,
  ...inputs: readonly FreshnessInput[]
): (Outdated | OutdatedResource)[] {
  const parts = new Set(inputs.flatMap((input) => partsOf(freshness ?? {}, input)))
  return [...parts].filter((part) => part !== undefined).sort((a, b) => Date.parse(a.asOf) - Date.parse(b.asOf))
}

/** Returns the time until which all of the inputs are known, or null if none is outdated. */
export function knownUntilMs(freshness: Freshness | undefined, ...inputs: readonly FreshnessInput[]): number | null {
  const [oldest] = outdatedParts(freshness, ...inputs)
  return oldest === undefined ? null : Date.parse(oldest.asOf)
}

function partsOf(freshness: Freshness, input: FreshnessInput): (Outdated | undefined)[] {
  const { keys, kubernetes, resources = [] } = freshness
  // A removed, moved or given up resource can stay outdated for good, so it counts only for an input that names it.
  const remaining = resources.filter(
    ({ cause, isAccepted }) => !isAccepted && cause !== 'removed' && cause !== 'other-etcd',
  )
  if (input === 'objects') return [keys, kubernetes, ...remaining]
  if (input === 'workloads') return partsOf(freshness, { resources: workloadResources })
  if (input === 'health') {
    const custom = remaining.filter(({ resource }) => withoutBuiltInGroup(resource).includes('.'))
    return [...partsOf(freshness, { resources: [...workloadResources, ...assessedResources] }), ...custom]
  }
  if (typeof input === 'string') return [freshness[input]]
  const isRead = ({ resource }: OutdatedResource) => {
    const [name = '', namespace] = resource.split('/').reverse()
    if (namespace !== undefined && input.namespace && namespace !== input.namespace) return false
    return input.resources.some((wanted) => coversResource(name, wanted) || wanted === withoutBuiltInGroup(name))
  }
  return [keys, kubernetes, ...resources.filter(isRead)]
}

/** The etcd key of a built-in resource has no group. `nodes.longhorn.io` must not be taken for `nodes`. */
const withoutBuiltInGroup = (name: string) => name.replace(/^([^.]+)\.(\w+|(?!metrics\.)[\w.]+\.k8s\.io)$/, '$1')
