'use client'

import { keepPreviousData, useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { type QueryParams, type RangeParams, request } from '@/app/_client/api'
import { keepAcrossRanges } from '@/app/_client/keepAcrossRanges'

// These queries poll, because the change stream has no topic for etcd's log and a stopped member triggers no events.
const pollMs = 5_000
const summaryPollMs = 15_000
const pageSize = 200

export type LogFilter = RangeParams & Pick<QueryParams<'logLines'>, 'member' | 'level'>

export const useLogSources = (cluster: string) =>
  useQuery({
    queryKey: ['log', cluster, 'sources'],
    queryFn: ({ signal }) => request('logSources', { cluster }, signal),
    refetchInterval: pollMs,
  })

export const useLogLines = (cluster: string, filter: LogFilter) =>
  useInfiniteQuery({
    queryKey: ['log', cluster, 'lines', filter],
    queryFn: ({ pageParam, signal }) =>
      request('logLines', { cluster, ...filter, limit: pageSize, cursor: pageParam }, signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.nextCursor ?? undefined,
    // Stop polling once the user has loaded a second page, because each refetch would reload all pages.
    refetchInterval: ({ state }) => ((state.data?.pages.length ?? 0) > 1 ? false : pollMs),
    placeholderData: keepPreviousData,
  })

export const useLogRequests = (cluster: string, range: RangeParams) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['log', cluster, 'requests', range],
      queryFn: ({ signal }) => request('logRequests', { cluster, ...range }, signal),
      refetchInterval: summaryPollMs,
    }),
  )

export const useLogStops = (cluster: string, range: RangeParams) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['log', cluster, 'stops', range],
      queryFn: ({ signal }) => request('logStops', { cluster, ...range }, signal),
      refetchInterval: summaryPollMs,
    }),
  )
