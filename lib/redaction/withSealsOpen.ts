import { AppError } from '../core/errors'
import type { Scope } from '../history/common/scope'
import type { ClusterRef, StoreReader } from '../store'

/**
 * Returns a scope whose `valueAt` shows sealed credentials. It first writes `purpose` to the operator log, so nothing is
 * opened without an entry. A version whose key is missing keeps its placeholders.
 */
export async function withSealsOpen(scope: Scope, cluster: ClusterRef, purpose: string): Promise<Scope> {
  const { seals, reader } = scope
  if (seals === undefined)
    throw new AppError('PERMISSION_DENIED', 'Only an admin of the whole cluster can open sealed credentials.')
  await seals.record(cluster, purpose)
  const hideOpened = await seals.hider(cluster)
  const valueAt: StoreReader['valueAt'] = async (owner, ...rest) => {
    const row = await reader.valueAt(owner, ...rest)
    if (row === null || owner.id !== cluster.id) return row
    hideOpened.note(row)
    return (await seals.open(owner, row)) ?? row
  }
  // Caches are kept per reader, so no other request can get an opened value from them.
  return { ...scope, hideOpened, reader: Object.assign(Object.create(reader), { valueAt }) }
}
