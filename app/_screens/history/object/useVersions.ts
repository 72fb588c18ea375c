'use client'

import { useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import { request } from '@/app/_client/api'
import type { RemovedChanges } from '@/lib/contract'
import { type KeyName, keyParams } from '@/lib/contract/plain'
import { type ChangeLogState, useLog } from '../log/useLog'

const FIRST_PAGE_SIZE = 100
const OLDER_PAGE_SIZE = 500
/** This many versions load automatically to fill the timeline. Older ones load on request. */
const AUTO_LOAD_VERSIONS = 1000
/** The maximum number of versions to load in search of a version that is selected in the URL. */
const MAX_SEEK_VERSIONS = 20_000
const REMOVED_REFRESH_MS = 10_000
const nothingRemoved: readonly RemovedChanges[] = []

/** Loads the versions of one key, newest first. */
export function useVersions(cluster: string, named: KeyName): ChangeLogState {
  const key = keyParams(named)
  return useLog(
    ['changes', cluster, 'versions', key],
    (page, signal) => request('history', { cluster, ...key, ...page }, signal),
    { head: FIRST_PAGE_SIZE, older: OLDER_PAGE_SIZE },
  )
}

/** Loads the ranges of the key's changes that retention has pruned, newest first. */
export function useRemoved(cluster: string, named: KeyName): readonly RemovedChanges[] {
  const key = keyParams(named)
  const query = useQuery({
    queryKey: ['state', cluster, 'removed', key],
    queryFn: async ({ signal }) => (await request('history', { cluster, ...key, limit: 1 }, signal)).removed,
    meta: { everyMs: REMOVED_REFRESH_MS },
  })
  return query.data ?? nothingRemoved
}

/** Loads older pages automatically. `seek` loads more to find a selected version. Returns true while it is seeking. */
export function useAutoLoadOlder({ query, readOlder, olderFailed }: ChangeLogState, seek: boolean): boolean {
  const loadedCount = query.data?.items.length ?? 0
  const more = !olderFailed && query.data !== undefined && query.data.nextCursor !== null
  const seeking = more && seek && loadedCount < MAX_SEEK_VERSIONS
  const shouldLoadMore = seeking || (more && loadedCount < AUTO_LOAD_VERSIONS)
  useEffect(() => {
    if (shouldLoadMore) readOlder()
  }, [shouldLoadMore, readOlder])
  return seeking
}
