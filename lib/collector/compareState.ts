import { byteText } from '../core/byteText'
import { type KeyEvent, type MemberConnection, readKeyspace } from '../etcd'
import type { ClusterRef, KeyAtRow, RecordReader } from '../store'

/** The result of comparing recorded state with etcd. `firstDifference` is null if they are equal. */
export interface StateComparison {
  readonly keys: number
  readonly firstDifference: { readonly key: Uint8Array; readonly reason: string } | null
}

const keysAPage = 1_000

/**
 * Compares etcd's keyspace at a revision with the recorded state: keys, revisions, versions and values. For a fully or
 * partly redacted value, only the length is compared. Rejects if etcd has compacted the revision.
 */
export async function compareState(
  connection: MemberConnection,
  reader: RecordReader,
  cluster: ClusterRef,
  moment: { readonly epoch: number; readonly revision: bigint },
  isRecorded: (key: Uint8Array) => boolean = () => true,
): Promise<StateComparison> {
  let from: Uint8Array = new Uint8Array(0)
  let keys = 0
  for await (const page of readKeyspace(connection, { revision: moment.revision })) {
    const to = page.nextKey ?? new Uint8Array(0)
    const recorded = await recordedKeys(reader, cluster, moment, { from, to })
    for (const own of page.kvs.filter(({ key }) => isRecorded(key))) {
      keys++
      const text = byteText(own.key)
      const reason = await differenceOf(own, recorded.get(text), reader, cluster, moment)
      if (reason !== null) return { keys, firstDifference: { key: own.key, reason } }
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
  reader: RecordReader,
  cluster: ClusterRef,
  { epoch, revision }: { readonly epoch: number; readonly revision: bigint },
  range: { from: Uint8Array; to: Uint8Array },
): Promise<Map<string, KeyAtRow>> {
  const found = new Map<string, KeyAtRow>()
  let afterKey: Uint8Array | null = null
  for (;;) {
    const page: KeyAtRow[] = await reader.keysAt(cluster, epoch, revision, range, { limit: keysAPage, afterKey })
    for (const row of page) found.set(byteText(row.key), row)
    if (page.length < keysAPage) return found
    afterKey = page.at(-1)?.key ?? null
  }
}

async function differenceOf(
  own: KeyEvent,
  row: KeyAtRow | undefined,
  reader: RecordReader,
  cluster: ClusterRef,
  { epoch, revision }: { readonly epoch: number; readonly revision: bigint },
): Promise<string | null> {
  if (row === undefined) return 'the key is missing from the recorded history'
  if (row.modRevision !== own.modRevision) {
    return `the key was last modified at revision ${own.modRevision} in etcd, but at revision ${row.modRevision} in the recorded history`
  }
  if (row.version !== own.version || row.createRevision !== own.createRevision) {
    return `etcd has version ${own.version} (created at revision ${own.createRevision}), but the recorded history has version ${row.version} (created at revision ${row.createRevision})`
  }
  const stored = await reader.valueAt(cluster, epoch, own.key, revision)
  const same =
    stored?.value == null || stored.fingerprint !== null
      ? stored?.valueBytes === own.value.byteLength
      : Buffer.compare(stored.value, own.value) === 0
  return same ? null : 'the values differ'
}
