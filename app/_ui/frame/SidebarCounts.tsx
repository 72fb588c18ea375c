'use client'

import { formatCount, plural } from '@/app/_client/format'
import { useClusters, useFiringAlerts } from '@/app/_client/queries'
import { useWorkloadCounts } from '@/app/_client/workloadQueries'
import { useOverview } from '@/app/_screens/overview/useOverview'
import type { HealthCounts } from '@/lib/contract'
import { countedAlerts, highestSeverity, severityTone } from '@/lib/format/severity'
import { StatusMark } from '../StatusMark'

/** The props of a sidebar badge that counts items needing attention. A null cluster means all clusters. */
interface CountProps {
  readonly cluster: string | null
}

export function AlertCount({ cluster }: CountProps) {
  const alerts = countedAlerts(useFiringAlerts(cluster).data?.items ?? [])
  const worst = highestSeverity(alerts)
  if (worst === null) return null
  return (
    <span className="rail-count" title={`${plural(alerts.length, 'alert')} firing, highest severity ${worst}`}>
      <StatusMark tone={severityTone[worst]} />
      {formatCount(alerts.length)}
      <span className="visually-hidden"> firing</span>
    </span>
  )
}

export function WorkloadCount({ cluster }: { readonly cluster: string }) {
  const counts = useWorkloadCounts(cluster).data?.healthCounts
  return counts === undefined ? null : <NotCurrent counts={[counts]} />
}

/** The count for all clusters, from the overview's query. Archived clusters are excluded. */
export function AllWorkloadsCount() {
  const { data: clusters = [] } = useClusters()
  const active = new Set(clusters.filter(({ state }) => state !== 'archived').map(({ name }) => name))
  const items = useOverview().data?.items ?? []
  const counts = items.flatMap((one) => (active.has(one.cluster) && one.workloadHealth ? [one.workloadHealth] : []))
  return <NotCurrent counts={counts} />
}

function NotCurrent({ counts }: { readonly counts: readonly HealthCounts[] }) {
  const sum = (health: keyof HealthCounts) => counts.reduce((all, one) => all + one[health], 0)
  const bad = sum('Degraded') + sum('Progressing')
  if (bad === 0) return null
  return (
    <span
      className="rail-count"
      title={`${formatCount(bad)} of ${formatCount(sum('total'))} workloads have not converged`}
    >
      <StatusMark tone={sum('Degraded') > 0 ? 'critical' : 'progress'} />
      {formatCount(bad)}
      <span className="visually-hidden"> not converged</span>
    </span>
  )
}
