'use client'

import { hashKey, type UseQueryResult, useQuery, useQueryClient } from '@tanstack/react-query'
import { useCallback, useRef, useState } from 'react'
import { keepAcrossRanges } from '@/app/_client/keepAcrossRanges'
import { purgesSeen } from '@/app/_client/live/purges'
import { pollWhileUnfinished } from '@/app/_client/responseCaveats'
import { appendOlderPage, type ChangeLog } from './mergePages'
import { type LogSource, readLog } from './readLog'
import type { PageSizes } from './readNewest'
import { type OlderMatches, useOlderMatches } from './useOlderMatches'

const AUTHORS_EVERY_MS = 5000

export interface ChangeLogState {
  readonly query: UseQueryResult<ChangeLog>
  /** Loads the next older page. Does nothing if it is already loading or there is none. */
  readonly readOlder: () => void
  /** True if loading the older page failed. Calling `readOlder` again retries. */
  readonly olderFailed: boolean
  readonly olderMatches: OlderMatches
  readonly queryKey: readonly unknown[]
  readonly readPage: LogSource['readPage']
}

/**
 * Loads a paged list of changes, newest first. A live update refetches only the small newest page, so new changes
 * appear quickly and older pages stay loaded (see mergePages.ts).
 */
export function useLog(
  queryKey: readonly unknown[],
  readPage: LogSource['readPage'],
  sizes: PageSizes,
  { isSearch = false, isAuxiliary = false } = {},
): ChangeLogState {
  const client = useQueryClient()
  const authorsReadMs = useRef(0)
  const areAuthorsDue = () => {
    const isDue = performance.now() - authorsReadMs.current >= AUTHORS_EVERY_MS
    if (isDue) authorsReadMs.current = performance.now()
    return isDue
  }
  const olderMatches = useOlderMatches(hashKey([...queryKey, purgesSeen()]), (cursor, signal) =>
    readPage({ limit: sizes.older, cursor }, signal),
  )
  const query = useQuery({
    ...keepAcrossRanges({ queryKey, isAuxiliary }),
    queryFn: (context) => readLog({ queryKey, readPage, sizes, isSearch }, context, areAuthorsDue),
    select: olderMatches.addTo,
    refetchInterval: (query) =>
      query.state.data?.uncheckedCount === undefined ? pollWhileUnfinished(query) : AUTHORS_EVERY_MS,
    // A search that was left during its preview continues when its screen opens again.
    ...(client.getQueryData<ChangeLog>(queryKey)?.isPreview && { staleTime: 0 }),
    // `mergeNewestPage` already preserves item identity. Deep-comparing thousands of items would delay rendering.
    structuralSharing: false,
    // A search reads values, which is too slow to repeat on every write.
    meta: { everyMs: isSearch ? 2000 : (sizes.everyMs ?? 0) },
  })
  const loadingPage = useRef<string | null>(null)
  const [failedPage, setFailedPage] = useState<string | null>(null)
  const cursor =
    query.isPlaceholderData || (query.data?.isPreview && query.isFetching) ? null : (query.data?.nextCursor ?? null)
  // The cursor alone does not identify a page, because lists with other ranges or filters can end at the same change.
  const olderPage = hashKey([...queryKey, cursor])
  const restOfHead = sizes.head - (query.data?.items.length ?? 0)
  const older = restOfHead > 0 ? restOfHead : sizes.older
  const latest = useRef({ queryKey, readPage, older })
  latest.current = { queryKey, readPage, older }
  const readOlder = useCallback(() => {
    if (cursor === null || loadingPage.current === olderPage) return
    loadingPage.current = olderPage
    const { queryKey: key, readPage: read, older } = latest.current
    read({ limit: older, cursor })
      .then((page) => {
        setFailedPage(null)
        client.setQueryData<ChangeLog>(key, (loaded) =>
          loaded === undefined ? loaded : appendOlderPage(loaded, cursor, page),
        )
      })
      .catch(() => setFailedPage(olderPage))
      .finally(() => {
        if (loadingPage.current === olderPage) loadingPage.current = null
      })
  }, [client, cursor, olderPage])
  return { query, readOlder, olderFailed: failedPage === olderPage, olderMatches, queryKey, readPage }
}
