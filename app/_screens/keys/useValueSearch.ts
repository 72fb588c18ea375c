'use client'

import { useInfiniteQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { request } from '@/app/_client/api'

const PAGE_HITS = 200

/**
 * Searches the values at a point in time, and continues until a page is full or the keys end. A search reads every
 * value, so live updates do not repeat it.
 */
export function useValueSearch(input: { cluster: string; at: string; prefix: string; q: string }) {
  const [wanted, setWanted] = useState(PAGE_HITS)
  const query = useInfiniteQuery({
    queryKey: ['recorded', input.cluster, 'valueSearch', input],
    queryFn: async ({ pageParam, signal }) => {
      const page = await request('keys', { ...input, limit: PAGE_HITS, cursor: pageParam }, signal)
      // The panel continues by itself, and says whether it has reached the end.
      return { ...page, caveats: page.caveats.filter(({ kind }) => kind !== 'limit') }
    },
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.nextCursor,
    gcTime: 0,
    refetchOnWindowFocus: false,
  })
  const { data, hasNextPage, isError, isFetching, fetchNextPage } = query
  const hits = useMemo(
    () => data?.pages.flatMap(({ items }) => items.flatMap((item) => ('prefix' in item ? [] : item))) ?? [],
    [data],
  )
  const shouldContinue = hasNextPage && !isError && hits.length < wanted
  useEffect(() => {
    if (shouldContinue && !isFetching) void fetchNextPage()
  }, [shouldContinue, isFetching, fetchNextPage, data])
  return {
    query,
    hits,
    searched: data?.pages.reduce((sum, { searched = 0 }) => sum + searched, 0) ?? 0,
    isSearching: isFetching || shouldContinue,
    showMore: () => setWanted(hits.length + PAGE_HITS),
  }
}
