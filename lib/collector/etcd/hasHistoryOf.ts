import { AppError } from '../../core/errors'
import { prefixRange } from '../../core/text/keyBytes'
import { type KeyEvent, type MemberConnection, type ResponseHeader, RevisionCompactedError } from '../../etcd'
import type { ClusterRef, Cursor, LastChange, StoreWriter } from '../../store'
import { contradictionAtRevision, contradictionInSnapshot } from '../recording/contradictions'
import { comparedKeys, findDivergence } from './findDivergence'

interface Recorded {
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'lastChanged' | 'liveKeys'>
}

/** The newest keys are often short-lived, so this many of the cluster's first keys can confirm it instead. */
const sampledKeys = 200n

/**
 * Whether a member continues the history of an epoch, or null if none of the compared keys is left. Its ID is not
 * enough, because etcd's defaults give the same one.
 */
export async function hasHistoryOf(
  connection: MemberConnection,
  header: ResponseHeader,
  cursor: Cursor,
  recorded: Recorded,
): Promise<boolean | null> {
  const { epoch, revision: through, etcdClusterId } = cursor
  if (etcdClusterId !== header.clusterId) return false
  try {
    return (await findDivergence(connection, header, { epoch, through }, recorded)) === null
  } catch (error) {
    if (!(error instanceof RevisionCompactedError || isDenied(error))) throw error
  }
  const changes = await recorded.writer.lastChanged(recorded.cluster, epoch, through, comparedKeys)
  const reads = await Promise.all(
    changes.map(async (change) => {
      const read = await connection.range({ key: change.key, rangeEnd: new Uint8Array(0) }).catch(nullIfDenied)
      return { change, isDenied: read === null, found: read?.kvs[0] }
    }),
  )
  if (reads.some(({ change, found }) => found && contradictsNow(change, found, through))) return false
  const compared = reads.filter(({ change, isDenied }) => !change.isDelete && !isDenied)
  if (compared.length === 0 || compared.some(({ change, found }) => found?.createRevision === change.createRevision))
    return true
  return (await hasOlderKey(connection, cursor, recorded)) || null
}

/** The recorded keys can lie outside what the connection's user may read now. */
const isDenied = (error: unknown) => error instanceof AppError && error.code === 'PERMISSION_DENIED'

function nullIfDenied(error: unknown): null {
  if (!isDenied(error)) throw error
  return null
}

function contradictsNow(change: LastChange, found: KeyEvent, through: bigint): boolean {
  if (found.modRevision <= through) return contradictionAtRevision(change, found) !== null
  const known = change.isDelete ? undefined : { ...change, modRevision: change.revision }
  return contradictionInSnapshot(found, known, through)?.ifRecordedAt === null
}

async function hasOlderKey(connection: MemberConnection, { epoch, scope }: Cursor, { writer, cluster }: Recorded) {
  const zero = Uint8Array.of(0)
  const { from, to } = prefixRange(scope?.include[0] ?? '')
  const key = from.length > 0 ? from : zero
  const rangeEnd = to.length > 0 ? to : zero
  const request = { key, rangeEnd, keysOnly: true, limit: sampledKeys }
  const kvs = (await connection.range(request).catch(nullIfDenied))?.kvs ?? []
  const spans = kvs.map(({ key }) => ({ fromKey: key, toKey: Buffer.concat([key, zero]) }))
  const known = await writer.liveKeys(cluster, epoch, spans)
  return kvs.some(({ createRevision }, at) => known[at]?.[0]?.createRevision === createRevision)
}
