import { hasMark } from '../../contract/history/kinds'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'

export interface Request {
  readonly epoch: number
  /** The last revision at which nothing had been deleted. */
  readonly intactRevision: bigint
  /** True if the Namespace was deleted, and Kubernetes then deleted its objects. */
  readonly isWholeNamespace: boolean
  /** Null without an audit log, and if several users could have made the request. */
  readonly author: string | null
}

/** Kubernetes empties a terminating Namespace within this time, unless its controller is down. */
const terminatingMs = 10 * 60_000

/** Finds the request that began a deletion. `first` is the first key that was deleted. */
export async function requestOf(
  reader: StoreReader,
  cluster: ClusterRef,
  first: ChangeRow,
  namespace: string | null,
): Promise<Request> {
  const { epoch, revision, atMs } = first
  const before = { epoch, resources: ['namespaces'], fromMs: atMs - terminatingMs, toRevision: revision }
  const page = { order: 'desc', limit: 100, after: null } as const
  const writes = namespace === null ? [] : await reader.changes(cluster, { ...before, name: namespace }, page)
  // An earlier Namespace of the same name does not count.
  const start = writes.findIndex(({ op }) => op === 'create')
  const request = writes
    .slice(0, start < 0 ? undefined : start)
    .findLast((change) => hasMark(change, 'deletion-requested'))
  const [found] = await reader.authorsOf(cluster, [request ?? first])
  return {
    epoch,
    intactRevision: (request ?? first).revision - 1n,
    isWholeNamespace: request !== undefined,
    author: (found?.certainty !== 'oneOf' && found?.request.user) || null,
  }
}
