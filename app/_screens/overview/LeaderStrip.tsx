import { EventStrip } from '@/app/_charts/EventStrip'
import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { formatClock, plural } from '@/app/_client/format'
import { Panel } from '@/app/_ui/Panel'
import type { Cluster, LeaderChange } from '@/lib/contract'
import { hasMemberData, screenHref } from '@/lib/contract/plain'
import { dayMs } from '@/lib/core/time/lengths'
import { leaderMoveText } from '@/lib/format/leaderMove'

/** With more clusters than this, only those whose leader changed are listed. */
const MAX_CLUSTERS_LISTED = 8

type LeaderChangeSummary = Omit<LeaderChange, 'causes'>

interface LeaderStripProps {
  readonly clusters: readonly Cluster[]
  /** Returns undefined while the changes are unknown. */
  readonly changesOf: (cluster: string) => readonly LeaderChangeSummary[] | undefined
  readonly nowMs: number
}

export function leaderChangeCountsLabel(changes: readonly LeaderChangeSummary[] | undefined): string {
  if (changes === undefined) return ''
  return classificationCounts(changes).join(', ') || 'none'
}

export const leaderChangeMarks = (changes: readonly LeaderChangeSummary[]) =>
  changes.map((change) => ({
    ms: Date.parse(change.at),
    isPlanned: change.planned,
    title: `${formatClock(Date.parse(change.at))}, ${leaderMoveText(change)}, ${change.classification}`,
  }))

/** Shows 24 hours of leader changes, one row per cluster. Unplanned changes are solid and planned ones dashed. */
export function LeaderStrip({ clusters, changesOf, nowMs }: LeaderStripProps) {
  // Do not report "none" if the leader changes are unknown. That is the case for an API server source without
  // Prometheus, and for a cluster that has never responded.
  const labelOf = ({ name, clusterId, ...cluster }: Cluster) => {
    if (!hasMemberData(cluster)) return 'not visible'
    return clusterId === null ? 'not known' : leaderChangeCountsLabel(changesOf(name))
  }
  const changed = clusters.filter(({ name }) => (changesOf(name) ?? []).length > 0)
  const shown = clusters.length <= MAX_CLUSTERS_LISTED ? clusters : changed
  const omittedCount = clusters.length - shown.length
  const rows = shown.map((cluster) => ({
    id: cluster.name,
    name: cluster.name,
    href: screenHref(cluster.name, 'members', { range: '24h' }),
    marks: leaderChangeMarks(changesOf(cluster.name) ?? []),
    description: labelOf(cluster),
  }))
  return (
    <Panel title="Leader changes" note={'24 h'}>
      <EventStrip rows={rows} span={{ fromMs: nowMs - dayMs, toMs: nowMs }} isLive />
      {omittedCount > 0 && (
        <p className="dim text-xs">
          No leader change is recorded for {plural(omittedCount, rows.length === 0 ? 'cluster' : 'other cluster')}
        </p>
      )}
    </Panel>
  )
}
