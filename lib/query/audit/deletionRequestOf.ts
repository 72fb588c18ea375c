import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'

/**
 * Returns the write that first set the `deletionTimestamp` of the object that `change` updates or removes. Its author
 * asked for the deletion. Later writes only complete it, such as a kubelet's final DELETE or the removal of a finalizer.
 *
 * Returns null if no such write precedes `change`: the object was removed at once, or it was already terminating when
 * its history begins.
 */
export async function deletionRequestOf(
  reader: Pick<StoreReader, 'changes'>,
  cluster: ClusterRef,
  { key, epoch, revision }: Pick<ChangeRow, 'key' | 'epoch' | 'revision'>,
): Promise<ChangeRow | null> {
  const earlier = { key, epoch, toRevision: revision - 1n }
  // A key can be reused, as by the Pods of a StatefulSet. Only the versions since its last creation count.
  const [start] = await reader.changes(
    cluster,
    { ...earlier, ops: ['create', 'delete'] },
    { order: 'desc', limit: 1, after: null },
  )
  const [first] = await reader.changes(
    cluster,
    { ...earlier, fromRevision: start?.revision ?? 0n, mark: 'deletion-requested' },
    { order: 'asc', limit: 1, after: null },
  )
  return first?.op === 'update' ? first : null
}
