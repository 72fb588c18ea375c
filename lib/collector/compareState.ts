import { byteText } from '../core/text/byteText'
import { type KeyEvent, type MemberConnection, readKeyspace } from '../etcd'
import type { ClusterRef, KeyAtRow, StoreReader } from '../store'

/** The result of comparing recorded state with etcd. `firstDifference` is null if they are equal. */
export interface StateComparison {
  readonly keys: number
  readonly firstDifference: { readonly key: Uint8Array; readonly reason: string } | null
}

const keysPerPage = 1_000

/**
 * Compares etcd's keyspace at a revision with the recorded state: keys, revisions, versions and values. For a fully or
 * partly redacted value, only the length is compared. Rejects if etcd has compacted the revision.
 */
export async function compareState(
  connection: MemberConnection,
  reader: StoreReader,
  cluster: ClusterRef,
  position: { readonly epoch: number; readonly revision: bigint },
  isRecorded: (key: Uint8Array) => boolean = () => true,
): Promise<StateComparison> {
  let from: Uint8Array = new Uint8Array(0)
  let keys = 0
  for await (const page of readKeyspace(connection, { revision: position.revision })) {
    const to = page.nextKey ?? new Uint8Array(0)
    const recorded = await recordedKeys(reader, cluster, position, { from, to })
    for (const etcdKv of page.kvs.filter(({ key }) => isRecorded(key))) {
      keys++
      const text = byteText(etcdKv.key)
      const reason = await differenceOf(etcdKv, recorded.get(text), reader, cluster, position)
      if (reason !== null) return { keys, firstDifference: { key: etcdKv.key, reason } }
      recorded.delete(text)
    }
    const [extra] = recorded.values()
    if (extra !== undefined)
      return { keys, firstDifference: { key: extra.key, reason: 'the key is missing from etcd' } }
    from = to
  }
  return { keys, firstDifference: null }
}

async function recordedKeys(
  reader: StoreReader,
  cluster: ClusterRef,
  { epoch, revision }: { readonly epoch: number; readonly revision: bigint },
  range: { from: Uint8Array; to: Uint8Array },
): Promise<Map<string, KeyAtRow>> {
  const found = new Map<string, KeyAtRow>()
  let afterKey: Uint8Array | null = null
  for (;;) {
    const page: KeyAtRow[] = await reader.keysAt(cluster, epoch, revision, range, { limit: keysPerPage, afterKey })
    for (const row of page) found.set(byteText(row.key), row)
    if (page.length < keysPerPage) return found
    afterKey = page.at(-1)?.key ?? null
  }
}

async function differenceOf(
  etcdKv: KeyEvent,
  row: KeyAtRow | undefined,
  reader: StoreReader,
  cluster: ClusterRef,
  { epoch, revision }: { readonly epoch: number; readonly revision: bigint },
): Promise<string | null> {
  if (row === undefined) return 'the key is missing from the recorded history'
  if (row.modRevision !== etcdKv.modRevision) {
    return `the key was last modified at revision ${etcdKv.modRevision} in etcd, but at revision ${row.modRevision} in the recorded history`
  }
  if (row.version !== etcdKv.version || row.createRevision !== etcdKv.createRevision) {
    return `etcd has version ${etcdKv.version} (created at revision ${etcdKv.createRevision}), but the recorded history has version ${row.version} (created at revision ${row.createRevision})`
  }
  const stored = await reader.valueAt(cluster, epoch, etcdKv.key, revision)
  const same =
    stored?.value == null || stored.fingerprint !== null
      ? stored?.valueBytes === etcdKv.value.byteLength
      : Buffer.compare(stored.value, etcdKv.value) === 0
  return same ? null : 'the values differ'
}
