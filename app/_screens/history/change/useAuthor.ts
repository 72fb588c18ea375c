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
    // Keep refetching, because the audit event that names the author can arrive 30 seconds after the change.
    meta: { everyMs: 10_000 },
  })
}
