'use client'

import { useCountedAlerts } from '@/app/_client/alertCounts'
import type { OverviewItem } from '@/lib/contract'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { useOverview } from './useOverview'

export interface OverviewFacts extends ClusterFacts {
  /** The write statistics, or undefined while they are unavailable. */
  readonly written: OverviewItem['written']
  readonly lastLeaderChange: OverviewItem['lastLeaderChange']
}

/** Returns a lookup for the leader changes, workload health, write statistics and alerts of each cluster. */
export function useClusterFacts(options?: { isAuxiliary: boolean }): (cluster: string) => OverviewFacts {
  const { data, isError } = useOverview(options)
  // An answer that could not be renewed says nothing about the present.
  const byCluster = new Map(isError ? [] : data?.items.map((item) => [item.cluster, item]))
  const alerts = useCountedAlerts('firing', null)
  return (name) => {
    const item = byCluster.get(name)
    const counts = item?.workloadHealth
    return {
      incidents: item?.incidents,
      problems: item?.problems,
      lastLeaderChange: item?.lastLeaderChange,
      leaderChanges: item?.leaderChanges,
      workloads: counts == null ? counts : { healthCounts: counts },
      written: item?.written,
      alerts: alerts?.filter((alert) => alert.cluster === name),
    }
  }
}
