import { AppError } from '../../core/errors'
import { type MemberConnection, type ResponseHeader, RevisionCompactedError } from '../../etcd'
import type { ClusterRef, Cursor, LastChange, StoreWriter } from '../../store'
import { contradictionAtRevision, contradictionInSnapshot } from '../recording/contradictions'
import { comparedKeys, findDivergence } from './findDivergence'

interface Recorded {
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'lastChanged'>
}

/** Whether a member continues the history of an epoch. Its ID is not enough, because etcd's defaults give the same one. */
export async function hasHistoryOf(
  connection: MemberConnection,
  header: ResponseHeader,
  { epoch, revision: through, etcdClusterId }: Cursor,
  recorded: Recorded,
): Promise<boolean> {
  if (etcdClusterId !== header.clusterId) return false
  try {
    return (await findDivergence(connection, header, { epoch, through }, recorded)) === null
  } catch (error) {
    if (!(error instanceof RevisionCompactedError || isDenied(error))) throw error
  }
  const changes = await recorded.writer.lastChanged(recorded.cluster, epoch, through, comparedKeys)
  return !(await Promise.all(changes.map((change) => contradictsNow(connection, change, through)))).includes(true)
}

/** The recorded keys can lie outside what the connection's user may read now. */
const isDenied = (error: unknown) => error instanceof AppError && error.code === 'PERMISSION_DENIED'

async function contradictsNow(connection: MemberConnection, change: LastChange, through: bigint): Promise<boolean> {
  const read = await connection.range({ key: change.key, rangeEnd: new Uint8Array(0) }).catch((error: unknown) => {
    if (!isDenied(error)) throw error
  })
  const found = read?.kvs[0]
  if (found === undefined) return false
  if (found.modRevision <= through) return contradictionAtRevision(change, found) !== null
  const known = change.isDelete ? undefined : { ...change, modRevision: change.revision }
  return contradictionInSnapshot(found, known, through)?.ifRecordedAt === null
}
