import { type MemberConnection, type ResponseHeader, RevisionCompactedError } from '../../etcd'
import type { ClusterRef, LastChange, StoreWriter } from '../../store'
import { contradictionAtRevision } from '../recording/contradictions'

/** Each connection checks this many recently changed live keys, and as many deleted keys. */
export const comparedKeys = 4

/**
 * Returns why the member's history differs from the recorded one, or null if there is no evidence of that. It reads the
 * most recently changed keys at the revision of their change, which is immutable within one history. Rejects with
 * RevisionCompactedError if etcd has compacted the newest recorded revision.
 */
export async function findDivergence(
  connection: MemberConnection,
  header: ResponseHeader,
  recorded: { readonly epoch: number; readonly through: bigint },
  { writer, cluster }: { readonly cluster: ClusterRef; readonly writer: Pick<StoreWriter, 'lastChanged'> },
): Promise<string | null> {
  const { epoch, through } = recorded
  if (header.revision < through) return `etcd is at revision ${header.revision}, but ${through} was already recorded`
  const changes = await writer.lastChanged(cluster, epoch, through, comparedKeys)
  const found = await Promise.all(
    changes.map(async (change) => contradictionAtRevision(change, await readKeyAtChange(connection, change, through))),
  )
  return found.find((reason) => reason !== null) ?? null
}

/**
 * Reads the key at the revision of its last change. If that revision is compacted, reads the key at `through`, where it
 * has the same value.
 */
async function readKeyAtChange(connection: MemberConnection, { key, revision }: LastChange, through: bigint) {
  const readAt = async (atRevision: bigint) =>
    (await connection.range({ key, rangeEnd: new Uint8Array(0), revision: atRevision })).kvs[0]
  try {
    return await readAt(revision)
  } catch (error) {
    if (!(error instanceof RevisionCompactedError) || revision === through) throw error
    return readAt(through)
  }
}
