'use client'

import type { QueryParams } from '@/app/_client/api'
import { changeLogSource } from './logQueries'
import { type ChangeLogState, useLog } from './useLog'

export function useChangeLog(cluster: string, params: QueryParams<'changes'>): ChangeLogState {
  const { queryKey, readPage, sizes, isSearch } = changeLogSource(cluster, params)
  return useLog(queryKey, readPage, sizes, { isSearch })
}
