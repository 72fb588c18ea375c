'use client'

import { useQuery } from '@tanstack/react-query'
import { type RangeParams, request } from './api'
import { keepAcrossRanges } from './keepAcrossRanges'
import { useClustersSelector } from './queries'
import { useDenialReason } from './session'

/**
 * Live updates on these topics refetch incidents, as do updates on the `metrics` topic in the query key. `metrics` is
 * not enough, because incidents also change while no member can be scraped.
 */
const refetchOptions = { topics: ['members', 'state', 'leader'], everyMs: 10_000 } as const

/** True if the user may read incidents, and the cluster has member metrics from etcd or Prometheus. */
export function useHasIncidents(cluster: string | null): boolean {
  const hasMetrics = useClustersSelector((clusters) =>
    clusters.some(
      ({ name, source, prometheus }) => name === cluster && (source === 'etcd' || prometheus !== undefined),
    ),
  )
  return useDenialReason('incidents') === null && hasMetrics === true
}

export const useIncidents = (cluster: string, range: RangeParams, enabled = true) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['metrics', cluster, 'incidents', range],
      queryFn: ({ signal }) => request('incidents', { cluster, ...range }, signal),
      meta: refetchOptions,
      enabled,
    }),
  )

export const useIncident = (cluster: string, id: string) =>
  useQuery({
    queryKey: ['metrics', cluster, 'incident', id],
    queryFn: ({ signal }) => request('incident', { cluster, id }, signal),
    meta: refetchOptions,
  })

export const useOperations = (cluster: string, range: RangeParams, enabled: boolean) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['metrics', cluster, 'operations', range],
      queryFn: async ({ signal }) => (await request('operations', { cluster, ...range }, signal)).items,
      meta: { everyMs: 30_000 },
      enabled,
    }),
  )
