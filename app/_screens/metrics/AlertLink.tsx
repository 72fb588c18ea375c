'use client'

import { useRefusal } from '@/app/_client/session'
import { Icon } from '@/app/_ui/Icon'
import { screenHref } from '@/lib/contract/plain'
import type { MetricQuery } from './metricPanels'

/** Opens the rule editor with a chart's query. Null stands for leader changes. */
export function AlertLink({ cluster, title, query }: { cluster: string; title: string; query: MetricQuery | null }) {
  if (useRefusal('createAlertRule') !== null) return null
  const params = query === null ? { for: 'leader-changes' } : { ...query }
  return (
    <a
      className="icon-btn"
      href={screenHref(cluster, 'alerts/rules/new', params)}
      aria-label={`Create alert: ${title}`}
      title="Create alert"
    >
      <Icon name="alerts" />
    </a>
  )
}
