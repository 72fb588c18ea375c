'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { Bars } from '@/app/_charts/Bars'
import { Legend } from '@/app/_charts/Legend'
import { ask } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Verdict } from '@/app/_ui/Verdict'
import { ProcessorChart } from '../../members/ProcessorChart'
import { HistoryTabs } from '../HistoryTabs'
import { ConnectAuditLog } from './ConnectAuditLog'
import { clientColumns } from './clientColumns'
import { NotablePanel } from './NotablePanel'
import { brokenWatchWords, clientSeries, minuteMs, readerSentence } from './prepareClients'
import { RejectedBatches } from './RejectedBatches'
import './requests.css'

/** Who asks the apiserver for what, and the requests that people look for one by one. */
export function RequestsScreen({ cluster }: { cluster: string }) {
  const { params, span } = useRange()
  const query = useQuery({
    queryKey: ['metrics', cluster, 'clients', params],
    queryFn: ({ signal }) => ask('clients', { cluster, ...params }, signal),
    meta: { everyMs: 15_000 },
  })
  const { data } = query
  const series = useMemo(() => clientSeries(data?.items ?? [], span), [data, span])
  const tabs = <HistoryTabs cluster={cluster} tab="history/requests" />
  if (data?.span === null) {
    return (
      <div className="stack">
        <Verdict sentence="No audit events have been received for this cluster" actions={tabs} />
        <RejectedBatches rejected={data.webhook.rejected} />
        <ConnectAuditLog cluster={cluster} webhook={data.webhook} />
      </div>
    )
  }
  const blocked = queryState(query, {
    failed: 'The requests could not be read',
    isEmpty: data?.items.length === 0,
    empty: { title: 'No request in this range' },
  })
  return (
    <div className="stack">
      <Verdict
        sentence={data === undefined ? 'Requests' : readerSentence(data.items)}
        reasons={brokenWatchWords(data?.items ?? [])}
        actions={tabs}
      />
      <RejectedBatches rejected={data?.webhook.rejected ?? []} />
      <Panel title="Who asks" note="requests to the apiserver, by minute">
        {blocked ?? (
          <>
            <Legend series={series} unit="count" box bare />
            <Bars label="Requests by client over time" series={series} stepMs={minuteMs} heightPx={96} />
            <div className="requests-etcd">
              <ProcessorChart cluster={cluster} />
            </div>
          </>
        )}
      </Panel>
      {blocked === null && (
        <Panel
          title="Clients"
          note={data?.truncated ? `only the ${data.items.length} busiest` : 'by verb and resource'}
          flush
        >
          <DataTable
            id="clients"
            label="Clients and what they ask for"
            rows={data?.items ?? []}
            columns={clientColumns}
            rowKey={({ user, agent, verb, resource, everywhere }) =>
              [user, agent, verb, resource, everywhere].join('\n')
            }
            defaultSort={{ column: 'requests', descending: true }}
            hasMore={data?.truncated === true}
            holdPlaces="clients"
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
