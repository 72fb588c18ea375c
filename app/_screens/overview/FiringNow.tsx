'use client'

import { useAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { groupAlerts } from '@/app/_screens/alerts/groupAlerts'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Cluster } from '@/lib/contract'
import { alertHref, alertsHref } from '@/lib/contract/plain'
import { withAsOf } from '@/lib/format/heldAlert'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { countedAlerts, severityTone, unsuppressed } from '@/lib/format/severity'
import { formatSpan, plural } from '@/lib/format/units'

const MAX_GROUPS = 6

/** Lists the firing alerts of these clusters, grouped by rule and most severe first. */
export function FiringNow({ clusters }: { clusters: readonly Cluster[] }) {
  const query = useAlerts({ state: 'firing' })
  const { nowMs } = useRange()
  const shared = useSharedSearch()
  const names = new Set(clusters.map(({ name }) => name))
  const alerts = unsuppressed(query.data?.items ?? []).filter(({ cluster }) => names.has(cluster))
  const groups = groupAlerts(alerts)
  const several = clusters.length > 1
  const [first] = groups
  return (
    <Panel
      title="Firing alerts"
      flush
      actions={
        first !== undefined && (
          <a className="link text-xs" href={alertsHref(first.cluster, 'firing', shared)}>
            {plural(countedAlerts(alerts).length, 'alert')}
          </a>
        )
      }
    >
      {queryState(query, { failed: 'The alerts could not be loaded' }) ??
        (groups.length === 0 ? (
          <EmptyState title="No firing alerts" />
        ) : (
          <ul className="firing-now">
            {groups.slice(0, MAX_GROUPS).map((group) => (
              <li key={group.id}>
                <StatusMark tone={severityTone[group.severity]} />
                <a
                  href={
                    group.alerts.length === 1
                      ? alertHref(group.newest, shared)
                      : alertsHref(group.cluster, 'firing', shared)
                  }
                >
                  <b title={group.rule}>{ruleTitle(group.rule)}</b>
                  <small>
                    {[several ? group.cluster : null, withAsOf(group.description, group.newest, nowMs)]
                      .filter((part) => part !== null)
                      .join(', ')}
                  </small>
                </a>
                <time dateTime={group.since}>{formatSpan(Math.max(0, nowMs - Date.parse(group.since)))}</time>
              </li>
            ))}
          </ul>
        ))}
    </Panel>
  )
}
