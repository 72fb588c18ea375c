import type { AuthorFilter } from '../../contract'
import type { ClusterRow, StoreReader } from '../../store'
import { snapshotOf } from '../common/recordedSnapshot'

/** Completes the user's choice of authors with the cluster's settings. Returns null if it selects every change. */
export async function authorFilterOf(
  { reader, nowMs }: { readonly reader: Pick<StoreReader, 'lastAuditMs'>; readonly nowMs: number },
  cluster: ClusterRow,
  {
    names = [],
    people = false,
  }: { readonly names: readonly string[] | undefined; readonly people: boolean | undefined },
): Promise<AuthorFilter | null> {
  if (names.length === 0 && !people) return null
  const automation = snapshotOf(cluster, nowMs)?.document.automation ?? []
  return { names, people, automation, hasAuditLog: (await reader.lastAuditMs(cluster)) !== null }
}
