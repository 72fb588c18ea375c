import type { OperationHeading } from '../../contract'
import { operationName } from '../../format/operationName'
import { changeIdOf } from '../../history/changes/changeWithId'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import type { Scope } from '../../history/common/scope'
import { isSyncManager } from '../../kubernetes/dependencies/syncs'
import type { ClusterRow } from '../../store/store'
import { gitops } from '../delivery/gitops'

/** `writes` are sorted newest first. */
export async function operationHeading(
  scope: Scope,
  cluster: ClusterRow,
  writes: readonly GroupedChange[],
  isMinimum = false,
): Promise<OperationHeading> {
  const first = writes.at(-1)
  if (first === undefined) throw new TypeError('An operation has no change.')
  const release = writes[0]?.grouping?.operation?.release
  const { by } = writes.findLast((one) => one.by !== undefined && one.by.certainty !== 'oneOf') ?? first
  return {
    id: changeIdOf(first.row),
    title: operationName(writes, isMinimum),
    from: first.at,
    ...(by && { by }),
    manager: writes.findLast(({ manager }) => manager !== null)?.manager ?? null,
    ...(release && { release }),
    sync: await syncOf(scope, cluster, writes),
  }
}

export async function syncOf(scope: Scope, { name }: ClusterRow, writes: readonly GroupedChange[]) {
  const synced = writes.findLast(({ manager, resource }) => isSyncManager(manager) && resource !== 'secrets')
  if (synced === undefined) return null
  const { revision, epoch, key } = synced
  return (await gitops(scope, { cluster: name, revision, epoch, key })).sync
}
