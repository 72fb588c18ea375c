'use client'

import { hashKey, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { purgesSeen } from '@/app/_client/live/purges'
import { rowIdOf } from '../changeId'
import { noiseToSkip } from './noiseToSkip'
import type { ChangeLogState } from './useLog'

const PAGE_SIZE = 500

/**
 * Returns the changes of a log. Once reading has stopped in noise, the database skips that noise for one more page,
 * however much of it there is. `author` is a filter that skips noisy writers too.
 */
export function useBeyondNoise(
  { query, queryKey, readPage }: ChangeLogState,
  isStopped: boolean,
  author: readonly string[] = [],
) {
  const loaded = query.data?.items
  const cursor = query.data?.nextCursor ?? undefined
  // Newer changes do not alter the noise at the log's end.
  const noise = useMemo(() => noiseToSkip(isStopped ? (loaded ?? []) : []), [isStopped, cursor])
  const skipped = { ...noise.params, ...(author.length > 0 && { author }) }
  const isEnabled = isStopped && (noise.text !== null || author.length > 0)
  const logId = hashKey([...queryKey, purgesSeen()])
  const { data } = useQuery({
    queryKey: ['beyond-noise', logId, cursor, skipped],
    queryFn: ({ signal }) => readPage({ limit: PAGE_SIZE, cursor, ...skipped }, signal),
    enabled: isEnabled,
    staleTime: Number.POSITIVE_INFINITY,
    // Under a flood of writes, every refresh moves the cursor.
    placeholderData: (previous, query) => (query?.queryKey[1] === logId ? previous : undefined),
  })
  const older = isEnabled ? data : undefined
  const items = useMemo(() => {
    if (loaded === undefined || older === undefined) return loaded
    const known = new Set(loaded.map(rowIdOf))
    return [...loaded, ...older.items.filter((change) => !known.has(rowIdOf(change)))]
  }, [loaded, older])
  return { items, text: older === undefined ? null : noise.text, hasMore: older?.nextCursor != null }
}
