import { useApi } from '@/app/_client/useApi'
import type { Change } from '@/lib/contract'

/** Fetches the request that made a change. A null `change` disables the query. */
export function useAuthor(cluster: string, change: Pick<Change, 'revision' | 'epoch'> | null) {
  return useApi('author', change && { cluster, revision: change.revision, epoch: change.epoch })
}
