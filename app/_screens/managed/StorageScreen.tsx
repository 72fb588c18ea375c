'use client'

import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Headline } from '@/app/_ui/Headline'
import { queryState } from '@/app/_ui/States'
import { storageErrorsMetric, storageLatencyMetric, storageObjectsMetric } from '@/lib/contract/plain'
import { formatQuotaUsage } from '@/lib/format/clusterHealth'
import { quotaStatus } from '@/lib/format/clusterStatus'
import { memberMetrics } from '../members/memberMetrics'
import { ExplorePanel } from '../metrics/ExplorePanel'
import { MissingMetricsNote } from './ManagedNotes'
import { LoadCards, type StorageCard, StorageCards, useStorageMetrics } from './StorageCards'
import '../metrics/metrics.css'

const panels: readonly StorageCard[] = [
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

/** Replaces the Metrics screen if the source is the API server. */
export function StorageScreen({ cluster: name }: { cluster: string }) {
  const cluster = useCluster(name).data
  const metrics = useStorageMetrics(name)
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
      <StorageCards cluster={name} cards={panels} title="Storage" />
      <LoadCards cluster={name} />
      <ExplorePanel cluster={name} members={[]} />
    </>
  )
}
