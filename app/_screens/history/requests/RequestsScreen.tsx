'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { DataTable } from '@/app/_ui/DataTable'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { CpuChart } from '../../members/CpuChart'
import { ConnectAuditLog } from './ConnectAuditLog'
import { clientColumns } from './clientColumns'
import { NotablePanel } from './NotablePanel'
import {
  clientSeries,
  describeFailingWatches,
  failingClientHeadline,
  minuteMs,
  topReaderHeadline,
} from './prepareClients'
import { RejectedBatches } from './RejectedBatches'
import './requests.css'

/** Shows API server requests by client, and lists notable requests individually. */
export function RequestsScreen({ cluster }: { cluster: string }) {
  const { params, span } = useRange()
  const query = useApi('clients', { cluster, ...params })
  const { data } = query
  const series = useMemo(() => clientSeries(data?.items ?? [], span, data?.span ?? null), [data, span])
  if (data?.span === null) {
    return (
      <div className="stack">
        <Headline sentence="No audit events have been received for this cluster" />
        <RejectedBatches rejected={data.webhook.rejected} />
        <ConnectAuditLog cluster={cluster} webhook={data.webhook} />
      </div>
    )
  }
  const fallback = queryState(query, {
    failed: 'The requests could not be loaded',
    isEmpty: data?.items.length === 0,
    empty: { title: 'No request in this range' },
  })
  const failing = failingClientHeadline(data?.items ?? [])
  const topReader = data === undefined ? 'Requests' : topReaderHeadline(data.items)
  return (
    <div className="stack">
      <Headline
        {...(failing !== null && { tone: 'warn' })}
        sentence={failing ?? topReader}
        reasons={[failing === null ? '' : `${topReader}.`, describeFailingWatches(data?.items ?? [])].join(' ').trim()}
      />
      <RejectedBatches rejected={data?.webhook.rejected ?? []} />
      <Panel title="Requests by client" note="per minute">
        {fallback ?? (
          <>
            <Chart
              kind="bars"
              unit="count"
              label="Requests by client over time"
              series={series}
              stepMs={minuteMs}
              heightPx={96}
            />
            <div className="requests-etcd">
              <CpuChart cluster={cluster} />
            </div>
          </>
        )}
      </Panel>
      {fallback === null && (
        <Panel
          title="Clients"
          note={data?.truncated ? `only the ${data.items.length} busiest` : 'by verb and resource'}
          flush
        >
          <DataTable
            id="clients"
            label="Clients and their requests"
            rows={data?.items ?? []}
            columns={clientColumns}
            rowKey={({ user, agent, verb, resource, everywhere }) =>
              [user, agent, verb, resource, everywhere].join('\n')
            }
            defaultSort={{ column: 'requests', descending: true }}
            hasMore={data?.truncated === true}
            frozenOrderKey="clients"
            maxHeightPx={480}
          />
        </Panel>
      )}
      {!query.isPending && <NotablePanel cluster={cluster} />}
      {data !== undefined && (
        <details className="requests-setup">
          <summary>Webhook configuration</summary>
          <ConnectAuditLog cluster={cluster} webhook={data.webhook} />
        </details>
      )}
    </div>
  )
}
