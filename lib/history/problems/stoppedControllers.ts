import { timeOf } from '../../core/time/instant'
import { type Component, expiredLeaseOf } from '../../explain/rules/stoppedComponent'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import type { ClusterRow } from '../../store/store'
import { historyFor } from '../common/historyFor'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import type { Scope } from '../common/scope'

/** What stops while each component has no leader. */
export const controllerEffects = new Map<Component, string>([
  ['kube-controller-manager', 'Workloads are probably not scaled, and failed Nodes are not noticed.'],
  ['kube-scheduler', 'New Pods probably get no Node.'],
])

export interface StoppedController {
  readonly key: string
  readonly name: string
  readonly expiresAt: string
  readonly effect: string
}

/** Returns the control plane components whose Lease has expired. */
export async function stoppedControllers(scope: Scope, cluster: ClusterRow): Promise<StoppedController[]> {
  const newest = cluster.epochs.at(-1)
  if (newest === undefined) return []
  const now = { epoch: newest.epoch, revision: newest.storedRevision, atMs: scope.nowMs }
  const found = keyPrefixes(kubernetesPrefixesOf(scope, cluster)).flatMap((prefix) =>
    [...controllerEffects].map(async ([name, effect]) => {
      const lease = await expiredLeaseOf(historyFor(scope, cluster, now, prefix), name)
      return lease === null ? [] : { key: lease.key, name, expiresAt: timeOf(lease.expiredMs), effect }
    }),
  )
  return (await Promise.all(found)).flat()
}
