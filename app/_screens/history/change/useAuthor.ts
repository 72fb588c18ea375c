import { skipToken, useQuery } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import type { Change } from '@/lib/contract'

/** Fetches the request that made a change. A null `change` disables the query. */
export function useAuthor(cluster: string, change: Pick<Change, 'revision' | 'epoch'> | null) {
  return useQuery({
    queryKey: ['changes', cluster, 'author', change?.epoch, change?.revision],
    queryFn:
      change === null
        ? skipToken
        : ({ signal }) => request('author', { cluster, revision: change.revision, epoch: change.epoch }, signal),
    // Live updates refetch the author, because an audit event can arrive 30 seconds after its change.
    meta: { everyMs: 10_000 },
  })
}
