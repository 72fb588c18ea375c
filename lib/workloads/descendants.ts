import type { OwnedRow, StoredKeyName } from '../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../store/store'

/** The objects that a workload owned in a range, directly or indirectly, including deleted ones. */
export interface Descendants {
  /** The owners between the workload and its Pods, such as ReplicaSets and Jobs. */
  readonly intermediates: readonly OwnedRow[]
  /** The lifetimes of the newest Pods, oldest first. */
  readonly pods: readonly OwnedRow[]
  readonly podsTotal: number
  readonly names: ReadonlyMap<number, StoredKeyName>
}

interface OwnershipSource {
  readonly reader: StoreReader
  readonly cluster: ClusterRow
  readonly span: { readonly epoch: number; readonly from: bigint; readonly to: bigint }
}

const maxListedPods = 500
/** The limit per ownership level. A Deployment keeps about ten ReplicaSets, but a busy CronJob creates many Jobs. */
const maxOwners = 2_000
const maxOwnedObjects = 20_000
/** The number of ownership levels to follow. It is enough for custom resource → CronJob → Job → Pod. */
const maxOwnerDepth = 4

export async function descendantsOf(
  { reader, cluster, span: { epoch, from, to } }: OwnershipSource,
  keyId: number,
): Promise<Descendants> {
  const pods: OwnedRow[] = []
  const intermediates: OwnedRow[] = []
  let names = await reader.keyNames(cluster, [keyId])
  let owners = [keyId]
  const seen = new Set(owners)
  for (let level = 0; level < maxOwnerDepth && owners.length > 0; level++) {
    const owned = await reader.ownedBy(cluster, epoch, owners, { from, to, limit: maxOwnedObjects })
    const found = await reader.keyNames(
      cluster,
      owned.map((row) => row.keyId),
    )
    names = new Map([...names, ...found])
    const next = owned.filter((row) => found.get(row.keyId)?.resource !== 'pods')
    pods.push(...owned.filter((row) => found.get(row.keyId)?.resource === 'pods'))
    intermediates.push(...next)
    owners = [...new Set(next.map((row) => row.keyId))].filter((id) => !seen.has(id)).slice(-maxOwners)
    for (const id of owners) seen.add(id)
  }
  pods.sort((a, b) => (a.fromRevision < b.fromRevision ? -1 : a.fromRevision > b.fromRevision ? 1 : a.keyId - b.keyId))
  return { intermediates, pods: pods.slice(-maxListedPods), podsTotal: pods.length, names }
}

/** Whether the ownership had ended by revision `to`. */
export function endedBy(row: OwnedRow, to: bigint): boolean {
  return row.toRevision !== null && row.toRevision <= to
}

export function textOfKey(name: StoredKeyName | undefined): string {
  return name === undefined ? '' : Buffer.from(name.key).toString('utf8')
}
