'use client'

import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useApiItems } from '@/app/_client/useApi'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { storageErrorsMetric, storageLatencyMetric, storageObjectsMetric } from '@/lib/contract/plain'
import { formatQuotaUsage } from '@/lib/format/clusterHealth'
import { quotaStatus } from '@/lib/format/clusterStatus'
import { memberMetrics } from '../members/memberMetrics'
import { AlertLink } from '../metrics/AlertLink'
import { ExplorePanel } from '../metrics/ExplorePanel'
import type { MetricQuery } from '../metrics/metricPanels'
import { MissingMetricsNote } from './ManagedNotes'
import { StorageChart } from './StorageChart'
import '../metrics/metrics.css'

const panels: readonly (readonly [title: string, query: MetricQuery, note: string])[] = [
  ['Database size', { metric: memberMetrics.dbSize, agg: 'max' }, 'Expected: < 80% of the quota.'],
  ['Objects by resource', { metric: storageObjectsMetric, agg: 'max' }, 'Counted once a minute.'],
  [
    'etcd request latency p99',
    { metric: storageLatencyMetric, agg: 'p99' },
    'Expected: < 1 s, except for large lists.',
  ],
  ['etcd requests', { metric: storageLatencyMetric, agg: 'rate' }, 'The requests of one API server, by operation.'],
  ['Failed etcd requests', { metric: storageErrorsMetric, agg: 'rate' }, 'Expected: 0.'],
]

/** Replaces the Metrics screen if the source is the API server. Metrics that were never reported get no panel. */
export function StorageScreen({ cluster: name }: { cluster: string }) {
  const cluster = useCluster(name).data
  // Unlike `useMetrics`, this query refetches as samples arrive, so panels appear once access to metrics is granted.
  const metrics = useApiItems('metrics', { cluster: name }, { refresh: { topic: 'metrics', everyMs: 5_000 } })
  const { nowMs } = useRange()
  const fallback = queryState(metrics, { failed: 'The metrics could not be loaded' })
  if (fallback !== null || cluster === undefined) return fallback
  const usage = formatQuotaUsage(cluster)
  // Pass `quotaAssumed: false` to omit the note that the quota is assumed, because the headline already has it.
  const { tone, label } = quotaStatus({ ...cluster, quotaAssumed: false }, nowMs)
  const reasons = [
    label && `${label.charAt(0).toUpperCase()}${label.slice(1)}.`,
    cluster.quotaAssumed &&
      'The API server does not report the quota. Set it with ETCDSCOPE_ETCD_QUOTA or kubernetes.etcdQuota.',
  ]
  const recorded = panels.filter(([, { metric }]) => metrics.data?.some((one) => one.name === metric))
  return (
    <>
      {usage !== null && (
        <Headline
          tone={tone === 'neutral' ? undefined : tone}
          sentence={`Database: ${usage}`}
          reasons={reasons.filter(Boolean).join(' ')}
        />
      )}
      <MissingMetricsNote cluster={cluster} />
      <section className="metric-group" aria-label="Storage">
        {recorded.map(([title, query, note]) => (
          <div key={title} className="metric-card">
            <Panel title={title} actions={<AlertLink cluster={name} title={title} query={query} />}>
              <p className="metric-normal">{note}</p>
              <StorageChart cluster={name} label={title} query={query} />
            </Panel>
          </div>
        ))}
      </section>
      <ExplorePanel cluster={name} members={[]} />
    </>
  )
}
