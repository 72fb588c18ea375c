'use client'

import { hasIncidentData } from '@/lib/contract/plain'
import type { RangeParams } from './api'
import { useClustersSelector } from './queries'
import { useDenialReason } from './session'
import { useApi } from './useApi'

/** True if the user may read etcd's incidents, and the cluster has member metrics or etcd's log. */
export function useHasIncidents(cluster: string | null): boolean {
  const hasMetrics = useClustersSelector((clusters) =>
    clusters.some((one) => one.name === cluster && hasIncidentData(one)),
  )
  return useDenialReason('members') === null && hasMetrics === true
}

export const useIncidents = (cluster: string, range: RangeParams, enabled = true) =>
  useApi('incidents', { cluster, ...range }, { enabled })

/** The incidents of etcd and of Kubernetes objects, as far as the user may read them. */
export const useAllIncidents = (cluster: string, range: RangeParams) =>
  useApi('incidents', { cluster, ...range, about: 'all' })

export const useIncident = (cluster: string, id: string) => useApi('incident', { cluster, id })
