import { coversResource, isClusterProblem, isUnfinishedList, type UnreadableResource } from '../../contract'
import { mapInBatches } from '../../history/common/mapInBatches'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { recordedResource } from '../../kubernetes/decode/storagePrefix'
import type { ChangeRow, ClusterRow } from '../../store/store'

/** The newest epoch can lack the objects of a resource that is not read, although the cluster has them. */

const unreadOf = ({ nowMs }: Scope, cluster: ClusterRow) => snapshotOf(cluster, nowMs)?.document.unreadable ?? []

function partsOf({ resource, except = [] }: UnreadableResource) {
  const [name = '', namespace] = resource.split('/').reverse()
  const [plural = '', ...group] = name.split('.')
  return { resource: recordedResource({ plural, group: group.join('.') }), namespace, except }
}

/** Returns a test for the changes whose object has an unknown state now. */
export function unreadIn(scope: Scope, cluster: ClusterRow): (change: ChangeRow) => boolean {
  const unread = unreadOf(scope, cluster).map(partsOf)
  return (change) =>
    unread.some(
      ({ resource, namespace, except }) =>
        coversResource(resource, change.resource ?? '') &&
        !except.includes(change.resource ?? '') &&
        (namespace === undefined || namespace === change.namespace),
    )
}

/** Names the unread resources. One that is left out by design, such as by the role, counts only if the epoch has it. */
export async function unreadResources(scope: Scope, cluster: ClusterRow, epoch: number): Promise<string[]> {
  const names = await mapInBatches(unreadOf(scope, cluster), async (one) => {
    if (isClusterProblem(one) || isUnfinishedList(one) || one.reason === 'undiscovered') return [one.resource]
    const filter = { epoch, resources: [partsOf(one).resource] }
    const found = await scope.reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
    return found.length === 0 ? [] : [one.resource]
  })
  return names.flat()
}
