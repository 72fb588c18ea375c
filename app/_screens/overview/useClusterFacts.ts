'use client'

import { useFiringAlerts } from '@/app/_client/queries'
import type { OverviewItem } from '@/lib/contract'
import type { ClusterFacts } from '@/lib/words/overviewVerdict'
import { heard } from '@/lib/words/severity'
import { useOverview } from './useOverview'

export interface KnownFacts extends ClusterFacts {
  /** How much is written; undefined: not known yet, or not at present. */
  readonly written: OverviewItem['written']
}

/** What the overview knows of each cluster beside its state: the same answers that its rows show. */
export function useClusterFacts(): (cluster: string) => KnownFacts {
  const known = new Map(useOverview().data?.items.map((item) => [item.cluster, item]))
  const alerts = useFiringAlerts(null).data
  return (name) => {
    const item = known.get(name)
    const counts = item?.workloadHealth
    return {
      leaderChanges: item?.leaderChanges,
      workloads: counts == null ? counts : { healthCounts: counts },
      written: item?.written,
      alerts: alerts === undefined ? undefined : heard(alerts.items.filter((alert) => alert.cluster === name)),
    }
  }
}
