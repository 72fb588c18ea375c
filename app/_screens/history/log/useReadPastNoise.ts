'use client'

import { useCallback, useEffect, useMemo, useState } from 'react'
import type { Change } from '@/lib/contract'
import { entriesOf } from '@/lib/format/changeEntries'
import type { LoggedChange } from './mergePages'
import { useBeyondNoise } from './useBeyondNoise'
import type { ChangeLogState } from './useLog'

/** A list loads this many changes by itself, and as many again each time that the user asks. */
const MAX_READ = 10_000
const TAIL_SIZE = 100
/** More rows than a window shows. */
const ROWS_AHEAD = 100

const countEntries = (changes: readonly Change[]) => entriesOf(changes).length

/** No edit of a cluster is older than its first read, which can have a very large number of keys. */
function isAtStart(items: readonly LoggedChange[]): boolean {
  const oldest = items.at(-1)
  return (
    oldest?.grouping?.firstRead !== undefined &&
    oldest.epoch === 1 &&
    items.every(({ cluster }) => cluster === oldest.cluster)
  )
}

/**
 * Loads older pages for as long as most of the oldest loaded changes are folded, because an edit can be behind them.
 * `countRows` returns the number of rows that changes take. A list that `isFull` loads nothing.
 */
export function useReadPastNoise(
  { query: { data }, readOlder, olderFailed }: ChangeLogState,
  isFull: boolean,
  countRows = countEntries,
) {
  const [limit, setLimit] = useState(MAX_READ)
  const endsInNoise = useMemo(
    () => !isFull && data?.nextCursor != null && countRows(data.items.slice(-TAIL_SIZE)) <= TAIL_SIZE / 2,
    [data, isFull, countRows],
  )
  const loaded = data?.items.length ?? 0
  // A log that new writes keep replacing would load the same pages without end.
  const isOverrun = (data?.replacements ?? 0) > 1 && limit === MAX_READ
  const isStopped =
    endsInNoise && (loaded >= limit || isOverrun || (limit === MAX_READ && isAtStart(data?.items ?? [])))
  const isReading = endsInNoise && !isStopped && !olderFailed
  useEffect(() => {
    if (isReading) readOlder()
  }, [isReading, readOlder])
  return { endsInNoise, isReading, isStopped, loaded, readOn: () => setLimit(loaded + MAX_READ) }
}

/** Reads past noise until a scrolling list has enough rows. Call `readMore` when the user reaches its end. */
export function useFilledList(log: ChangeLogState) {
  const [seenRows, setSeenRows] = useState(0)
  const { query, readOlder } = log
  // A longer list has reached the limit of reading, and counting it after every commit would be slow.
  const rows = useMemo(() => countEntries(query.data?.items.slice(0, MAX_READ) ?? []), [query.data])
  const readMore = useCallback(() => {
    setSeenRows(rows)
    readOlder()
  }, [rows, readOlder])
  const reading = useReadPastNoise(log, rows >= seenRows + ROWS_AHEAD)
  return { ...reading, readMore, beyond: useBeyondNoise(log, reading.isStopped) }
}
