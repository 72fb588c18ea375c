'use client'

import { useQuery } from '@tanstack/react-query'
import { useRef } from 'react'
import type { WorkloadName } from '@/lib/contract'
import { type QueryParams, type RangeParams, request } from './api'
import { keepAcrossRanges } from './keepAcrossRanges'
import { useCluster } from './queries'

/**
 * Workload queries are computed from many objects, so their refetch rate is limited. Small, detailed views use the fast
 * interval.
 */
const FAST_REFETCH_MS = 1000
const SLOW_REFETCH_MS = 10_000
/** A list with more workloads than this uses the slow interval. */
const LARGE_LIST_SIZE = 1000

export const useWorkloads = (cluster: string, params: QueryParams<'workloads'>, enabled = true) => {
  const lastCount = useRef(0)
  const query = useQuery(
    keepAcrossRanges({
      queryKey: ['workloads', cluster, 'workloads', params],
      queryFn: ({ signal }) => request('workloads', { cluster, ...params }, signal),
      enabled,
      meta: { everyMs: lastCount.current > LARGE_LIST_SIZE ? SLOW_REFETCH_MS : FAST_REFETCH_MS },
    }),
  )
  lastCount.current = query.data?.counts.total ?? 0
  return query
}

export const useWorkload = (cluster: string, which: WorkloadName, range: RangeParams) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['workloads', cluster, 'workload', which, range],
      queryFn: ({ signal }) =>
        request('workload', { cluster, ...which, namespace: which.namespace ?? '-', ...range }, signal),
      meta: { everyMs: FAST_REFETCH_MS },
    }),
  )

export const useWorkloadSummary = (cluster: string, params: QueryParams<'workloadSummary'>) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['workloads', cluster, 'workload-summary', params],
      queryFn: ({ signal }) => request('workloadSummary', { cluster, ...params }, signal),
      meta: { everyMs: SLOW_REFETCH_MS },
    }),
  )

/** The current number of workloads in each state, and the worst workload. */
export const workloadCountsQuery = (cluster: string) => ({
  queryKey: ['workloads', cluster, 'workload-counts'],
  queryFn: ({ signal }: { signal: AbortSignal }) => request('workloads', { cluster, limit: 1 }, signal),
  meta: { everyMs: SLOW_REFETCH_MS },
})
export const useWorkloadCounts = (cluster: string) =>
  useQuery({ ...workloadCountsQuery(cluster), enabled: (useCluster(cluster).data?.coverage.length ?? 0) > 0 })

/** Searches the current workloads by kind, namespace, name, reason and insights. */
export const searchWorkloadsQuery = (cluster: string, params: QueryParams<'workloads'>) => ({
  queryKey: ['workloads', cluster, 'workloads-found', params] as const,
  queryFn: ({ signal }: { signal: AbortSignal }) => request('workloads', { cluster, ...params }, signal),
  meta: { everyMs: SLOW_REFETCH_MS },
})
