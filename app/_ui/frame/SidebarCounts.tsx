'use client'

import { useCountedAlerts } from '@/app/_client/alertCounts'
import { formatCount, plural } from '@/app/_client/format'
import { useHasIncidents, useIncidents } from '@/app/_client/incidentQueries'
import { useClusters, useClustersSelector } from '@/app/_client/queries'
import { useWorkloadCounts } from '@/app/_client/workloadQueries'
import { useOverview } from '@/app/_screens/overview/useOverview'
import type { HealthCounts } from '@/lib/contract'
import { highestSeverity, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { StatusMark } from '../StatusMark'
import { unhealthyMembers } from './unhealthyMembers'

/** The props of a sidebar badge that counts items needing attention. A null cluster means all clusters. */
interface CountProps {
  readonly cluster: string | null
}

export function AlertCount({ cluster }: CountProps) {
  const alerts = useCountedAlerts('firing', cluster) ?? []
  const worst = highestSeverity(alerts)
  if (worst === null) return null
  const title = `${plural(alerts.length, 'alert')} firing, highest severity ${worst}`
  return <Badge tone={severityTone[worst]} count={alerts.length} state="firing" title={title} />
}

export function MemberCount({ cluster }: CountProps) {
  const found = useClustersSelector((clusters) =>
    unhealthyMembers(clusters.filter(({ name }) => cluster === null || name === cluster)),
  )
  if (found === undefined || found.count === 0) return null
  return <Badge {...found} state="unhealthy" title={plural(found.count, 'unhealthy member')} />
}

/** A range includes the incidents that are open at its start. */
const present = { from: '-1m', to: 'now' }

export function IncidentCount({ cluster }: { readonly cluster: string }) {
  const { data } = useIncidents(cluster, present, useHasIncidents(cluster))
  const open = data?.items.filter(({ to }) => to === null) ?? []
  const worst = highestSeverity(open)
  if (worst === null) return null
  return (
    <Badge
      tone={severityTone[worst]}
      count={open.length}
      state="ongoing"
      title={plural(open.length, 'open incident')}
    />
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
  const title = `${formatCount(bad)} of ${formatCount(sum('total'))} workloads are not in their desired state`
  return <Badge tone={sum('Degraded') > 0 ? 'critical' : 'progress'} count={bad} state="not converged" title={title} />
}

interface BadgeProps {
  readonly tone: StatusTone
  readonly count: number
  /** What screen readers say after the count. */
  readonly state: string
  readonly title: string
}

function Badge({ tone, count, state, title }: BadgeProps) {
  return (
    <span className="rail-count" title={title}>
      <StatusMark tone={tone} />
      {formatCount(count)}
      <span className="visually-hidden"> {state}</span>
    </span>
  )
}
