'use client'

import { hashKey, type UseQueryResult, useQuery, useQueryClient } from '@tanstack/react-query'
import { useCallback, useRef, useState } from 'react'
import { keepAcrossRanges } from '@/app/_client/keepAcrossRanges'
import { appendOlderPage, type ChangeLog, countAwaitingAuthors, mergeNewestPage } from './mergePages'
import { type OlderMatches, useOlderMatches } from './useOlderMatches'

const AUTHORS_EVERY_MS = 5000
/** Most live updates add only a few changes. */
const FEW_CHANGES = 10
/** The first matches of a search fill a window. */
const PREVIEW_CHANGES = 25

export interface PageRequest {
  readonly limit: number
  readonly cursor?: string | undefined
  readonly values?: 'false'
}

export interface ChangeLogState {
  readonly query: UseQueryResult<ChangeLog>
  /** Loads the next older page. Does nothing if it is already loading or there is none. */
  readonly readOlder: () => void
  /** True if loading the older page failed. Calling `readOlder` again retries. */
  readonly olderFailed: boolean
  readonly olderMatches: OlderMatches
}

interface PageSizes {
  readonly head: number
  readonly older: number
  readonly everyMs?: number
  /** Replaces `head` for the first request, and while that many changes take at least `spanMs`. */
  readonly quiet?: { readonly head: number; readonly spanMs: number }
}

function headSizeOf({ head, quiet }: PageSizes, items: ChangeLog['items'] = []): number {
  const [first, last] = [items[0], items[(quiet?.head ?? 0) - 1]]
  if (quiet === undefined) return head
  return first && last && Date.parse(first.at) - Date.parse(last.at) < quiet.spanMs ? head : quiet.head
}

/**
 * Loads a paged list of changes, newest first. A live update refetches only the small newest page, so new changes
 * appear quickly and older pages stay loaded (see mergePages.ts).
 */
export function useLog(
  queryKey: readonly unknown[],
  readPage: (page: PageRequest, signal?: AbortSignal) => Promise<ChangeLog>,
  sizes: PageSizes,
  isSearch = false,
): ChangeLogState {
  const client = useQueryClient()
  const authorsReadMs = useRef(0)
  const olderMatches = useOlderMatches(hashKey(queryKey), (cursor, signal) =>
    readPage({ limit: sizes.older, cursor }, signal),
  )
  const query = useQuery({
    ...keepAcrossRanges({ queryKey }),
    queryFn: async ({ signal }): Promise<ChangeLog> => {
      const loaded = () => {
        const log = client.getQueryData<ChangeLog>(queryKey)
        return log?.isPreview ? undefined : log
      }
      const before = loaded()
      const isDue = before !== undefined && performance.now() - authorsReadMs.current >= AUTHORS_EVERY_MS
      if (isDue) authorsReadMs.current = performance.now()
      const limit = Math.min(sizes.older, headSizeOf(sizes, before?.items) + (isDue ? countAwaitingAuthors(before) : 0))
      if (before === undefined && isSearch) {
        const preview = await readPage({ limit: PREVIEW_CHANGES, values: 'false' }, signal)
        if (preview.valuesSearchedUntil === undefined && preview.nextCursor === null) return preview
        if (preview.items.length > 0) client.setQueryData<ChangeLog>(queryKey, { ...preview, isPreview: true })
      }
      const few = before !== undefined && !isSearch && !isDue ? await readPage({ limit: FEW_CHANGES }, signal) : null
      const isEnough = few !== null && (few.nextCursor === null || mergeNewestPage(loaded(), few) !== few)
      const head = isEnough ? few : await readPage({ limit }, signal)
      const merged = mergeNewestPage(loaded(), head)
      const isReplaced = before !== undefined && merged === head && head.nextCursor !== null
      return { ...merged, replacements: isReplaced ? (before.replacements ?? 0) + 1 : 0 }
    },
    select: olderMatches.addTo,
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
  return { query, readOlder, olderFailed: failedPage === olderPage, olderMatches }
}
