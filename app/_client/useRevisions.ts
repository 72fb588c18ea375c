'use client'

import { useQueries, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { request } from './api'
import { serverNowMs } from './serverClock'

/** The revision at a time counts as final once that time is this far in the past, as recording lags behind etcd. */
const SETTLED_MS = 5000

/** Queries the latest recorded revision at or before a time. The result is null if history begins later. */
function revisionQuery(cluster: string, ms: number) {
  const settled = serverNowMs() - ms > SETTLED_MS
  return {
    // 'moment' is not a live update topic, so live updates never refetch this query.
    queryKey: ['moment', cluster, 'revision', ms] as const,
    queryFn: async ({ signal }: { signal: AbortSignal }) => {
      const page = await request('changes', { cluster, to: String(Math.round(ms)), order: 'desc', limit: 1 }, signal)
      return page.items[0]?.revision ?? null
    },
    staleTime: settled ? Number.POSITIVE_INFINITY : SETTLED_MS,
    gcTime: 600_000,
  }
}

/** Returns the revisions at the given times as decimal strings. Times that are still loading are omitted. */
export function useRevisionsAt(cluster: string | null, times: readonly number[]): ReadonlyMap<number, string> {
  const results = useQueries({ queries: cluster === null ? [] : times.map((ms) => revisionQuery(cluster, ms)) })
  const found = new Map<number, string>()
  times.forEach((ms, index) => {
    const revision = results[index]?.data
    if (typeof revision === 'string') found.set(ms, revision)
  })
  return found
}

/** Returns the revision at the time `ms`. Requests are debounced, so that moving the pointer sends only a few. */
export function useDebouncedRevision(cluster: string | null, ms: number | null, debounceMs = 120): string | null {
  const [debouncedMs, setDebouncedMs] = useState<number | null>(null)
  useEffect(() => {
    const timer = setTimeout(() => setDebouncedMs(ms), ms === null ? 0 : debounceMs)
    return () => clearTimeout(timer)
  }, [ms, debounceMs])
  const query = useQuery({
    ...revisionQuery(cluster ?? '', debouncedMs ?? 0),
    enabled: cluster !== null && debouncedMs !== null,
  })
  return debouncedMs !== null && debouncedMs === ms ? (query.data ?? null) : null
}
