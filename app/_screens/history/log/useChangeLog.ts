'use client'

import { type QueryParams, request } from '@/app/_client/api'
import { type ChangeLogState, useLog } from './useLog'

const FIRST_PAGE_SIZE = 100
/** Older pages are larger, because a user who scrolls usually wants to go far back. */
const OLDER_PAGE_SIZE = 1000

export function useChangeLog(cluster: string, params: QueryParams<'changes'>): ChangeLogState {
  return useLog(
    ['changes', cluster, 'log', params],
    (page, signal) => request('changes', { cluster, ...params, ...page, order: 'desc', grouping: 'true' }, signal),
    { head: FIRST_PAGE_SIZE, older: OLDER_PAGE_SIZE },
    params.q !== undefined,
  )
}
