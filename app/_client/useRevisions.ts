'use client'

import { useQueries, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { ask } from './api'

/** History lags slightly behind etcd, so the revision at a more recent time may still change. */
const SETTLED_MS = 5000

/** Queries the latest recorded revision at or before a time. The result is null if history begins later. */
function revisionQuery(cluster: string, ms: number) {
  const settled = Date.now() - ms > SETTLED_MS
  return {
    // 'moment' is not a stream topic, so frames never refetch this query.
    queryKey: ['moment', cluster, 'revision', ms] as const,
    queryFn: async ({ signal }: { signal: AbortSignal }) => {
      const page = await ask('changes', { cluster, to: String(Math.round(ms)), order: 'desc', limit: 1 }, signal)
      return page.items[0]?.revision ?? null
    },
    staleTime: settled ? Number.POSITIVE_INFINITY : SETTLED_MS,
    gcTime: 600_000,
  }
}

/** Returns the revisions at the given times as decimal strings. Times that are still loading are omitted. */
export function useRevisionsAt(cluster: string | null, moments: readonly number[]): ReadonlyMap<number, string> {
  const answers = useQueries({
    queries: cluster === null ? [] : moments.map((ms) => revisionQuery(cluster, ms)),
  })
  const found = new Map<number, string>()
  moments.forEach((ms, index) => {
    const revision = answers[index]?.data
    if (typeof revision === 'string') found.set(ms, revision)
  })
  return found
}

/** Returns the revision at the cursor. The request is debounced, so that pointer movement does not flood the server. */
export function useRestingRevision(cluster: string | null, ms: number | null, restMs = 120): string | null {
  const [resting, setResting] = useState<number | null>(null)
  useEffect(() => {
    const timer = setTimeout(() => setResting(ms), ms === null ? 0 : restMs)
    return () => clearTimeout(timer)
  }, [ms, restMs])
  const query = useQuery({
    ...revisionQuery(cluster ?? '', resting ?? 0),
    enabled: cluster !== null && resting !== null,
  })
  return resting !== null && resting === ms ? (query.data ?? null) : null
}
