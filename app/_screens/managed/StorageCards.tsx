'use client'

import { useApiItems } from '@/app/_client/useApi'
import { Panel } from '@/app/_ui/Panel'
import { loadMetrics } from '@/lib/contract/plain'
import { AlertLink } from '../metrics/AlertLink'
import type { MetricQuery } from '../metrics/metricPanels'
import { StorageChart } from './StorageChart'

export type StorageCard = readonly [title: string, query: MetricQuery, note: string]

const loadCards: readonly StorageCard[] = [
  [
    'etcd time by resource',
    { metric: loadMetrics.time, agg: 'rate' },
    'The share of time that one API server waits for etcd.',
  ],
  [
    'Objects listed from etcd',
    { metric: loadMetrics.listed, agg: 'rate' },
    "Lists that the API server's cache serves are not counted.",
  ],
  ['Estimated size by resource', { metric: loadMetrics.bytes, agg: 'max' }, 'Without history and free pages.'],
  ['Requests rejected by flow control', { metric: loadMetrics.rejected, agg: 'rate' }, 'By flow schema. Expected: 0.'],
]

/** Unlike `useMetrics`, this query refetches as samples arrive, so panels appear once access to metrics is granted. */
export const useStorageMetrics = (cluster: string) =>
  useApiItems('metrics', { cluster }, { refresh: { topic: 'metrics', everyMs: 5_000 } })

/** Metrics that were never reported get no card. */
export function StorageCards(props: { cluster: string; cards: readonly StorageCard[]; title: string }) {
  const { cluster, cards, title: group } = props
  const metrics = useStorageMetrics(cluster).data
  const recorded = cards.filter(([, { metric }]) => metrics?.some((one) => one.name === metric))
  if (recorded.length === 0) return null
  return (
    <section className="metric-group" aria-label={group}>
      <h2>{group}</h2>
      {recorded.map(([title, query, note]) => (
        <div key={title} className="metric-card">
          <Panel title={title} actions={<AlertLink cluster={cluster} title={title} query={query} />}>
            <p className="metric-normal">{note}</p>
            <StorageChart cluster={cluster} label={title} query={query} />
          </Panel>
        </div>
      ))}
    </section>
  )
}

export const LoadCards = ({ cluster }: { cluster: string }) => (
  <StorageCards cluster={cluster} cards={loadCards} title="What loads etcd" />
)
