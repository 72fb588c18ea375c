'use client'

import { useDenialReason } from '@/app/_client/session'
import { Icon } from '@/app/_ui/Icon'
import { screenHref } from '@/lib/contract/plain'
import type { MetricPanel } from './metricPanels'

interface AlertLinkProps extends Pick<MetricPanel, 'title' | 'warnsAt' | 'template'> {
  readonly query: MetricPanel['query'] | { readonly expr: string }
  readonly cluster: string
}

/** Opens the rule editor with a chart's query, or with a template that suits the chart better. */
export function AlertLink({ cluster, title, query, warnsAt, template }: AlertLinkProps) {
  if (useDenialReason('createAlertRule') !== null) return null
  const params = template === undefined ? { ...query, name: title, threshold: warnsAt?.toString() } : { for: template }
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
