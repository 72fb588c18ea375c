import type { RollbackAdvice } from '../../contract'
import type { Scope } from '../../history/common/scope'
import type { ChangeFilter, ChangeRow, ClusterRow, RevisionAt } from '../../store/store'
import { adviceOf } from './undoAdvice'

/** A version with a lease is never restored, so a rollback looks for the last one without. */

async function newest({ reader }: Scope, cluster: ClusterRow, filter: ChangeFilter): Promise<ChangeRow | undefined> {
  const [row] = await reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
  return row
}

/** The key's last version without a lease, up to a point or in the whole history. */
export const lastPermanentVersion = (scope: Scope, cluster: ClusterRow, key: Uint8Array, upTo?: RevisionAt) =>
  newest(scope, cluster, {
    key,
    withoutLease: true,
    ops: ['create', 'update'],
    ...(upTo && { epoch: upTo.epoch, toRevision: upTo.revision }),
  })

/**
 * The version that a key had before it got its lease, if `change` wrote or deleted a leased version. A key that was
 * created with its lease has none.
 */
export async function versionBeforeLease(scope: Scope, cluster: ClusterRow, change: ChangeRow) {
  const earlier = { key: change.key, epoch: change.epoch, toRevision: change.revision - 1n }
  const affected = change.op === 'delete' ? await newest(scope, cluster, earlier) : change
  if (affected === undefined || affected.leaseId === 0n) return undefined
  const found = await newest(scope, cluster, { ...earlier, withoutLease: true })
  return found?.op === 'delete' ? undefined : found
}

/** Says where to go instead of a leased version. */
export async function leasedAdvice(
  scope: Scope,
  cluster: ClusterRow,
  key: Uint8Array,
  point: RevisionAt,
): Promise<RollbackAdvice[]> {
  const found = await lastPermanentVersion(scope, cluster, key, point)
  if (found === undefined) return []
  const text = `A version with a lease is never restored. The last permanent one before it is revision ${found.revision}.`
  return adviceOf('manual', text)
}
