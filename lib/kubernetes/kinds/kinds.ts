import { autoscaler } from './autoscaler'
import { claim } from './claim'
import { cronJob } from './cronJob'
import { daemonSet } from './daemonSet'
import { deployment } from './deployment'
import { endpointSlice } from './endpointSlice'
import { job } from './job'
import type { Kind } from './kind'
import { node } from './node'
import { plainKinds } from './plainKinds'
import { pod } from './pod'
import { replicaSet, replicationController } from './replicaSet'
import { service } from './service'
import { statefulSet } from './statefulSet'

const kinds: readonly Kind[] = [
  pod,
  deployment,
  replicaSet,
  replicationController,
  statefulSet,
  daemonSet,
  job,
  cronJob,
  service,
  endpointSlice,
  autoscaler,
  claim,
  node,
  ...plainKinds,
]

const byResource = new Map(kinds.map((kind) => [kind.resource, kind]))
const byGroupKind = new Map(kinds.flatMap((one) => one.groups.map((group) => [`${group}/${one.kind}`, one] as const)))

export const kindOfResource = (resource: string): Kind | undefined => byResource.get(resource)

/** Looks up a kind in any API version. */
export const kindOfObject = (group: string, kind: string): Kind | undefined => byGroupKind.get(`${group}/${kind}`)

/** The only built-in resources that workload derivation reads. It ignores leases, events and configuration. */
export const workloadResources: ReadonlySet<string> = new Set(
  kinds.filter(({ listing, facts }) => listing !== 'never' || facts !== undefined).map(({ resource }) => resource),
)
export const noisyResources: ReadonlySet<string> = new Set(
  kinds.filter(({ isNoisy }) => isNoisy).map(({ resource }) => resource),
)

/** Custom resources can also be workloads, if they report a status. */
export function listingOf(resource: string): Kind['listing'] | 'custom' {
  return byResource.get(resource)?.listing ?? (resource.includes('.') ? 'custom' : 'never')
}

/** Custom resources are assumed to have rollouts. Pods, Jobs and CronJobs have none. */
export function hasRollouts(resource: string): boolean {
  return byResource.get(resource)?.rollsOut === true || resource.includes('.')
}

/** Matches built-in kinds that own Pods, even indirectly. Objects that they own are not listed as workloads. */
export function ownsWorkloads(group: string, kind: string): boolean {
  const known = kindOfObject(group, kind)
  return known !== undefined && known.listing !== 'never' && known !== pod
}
