'use client'

import { useMemo } from 'react'
import { endpointHref } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { useApiPages } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { download } from '@/app/_ui/SaveButton'
import { Segmented } from '@/app/_ui/Segmented'
import { queryState } from '@/app/_ui/States'
import type { AuditRequestItem } from '@/lib/contract'
import { formatUser } from '@/lib/format/author'
import { hiddenReadsText, sumOfHidden } from '@/lib/format/hiddenReads'
import { requestTarget } from '@/lib/format/requestTarget'
import { RequestFilterBar, useRequestFilters } from './RequestFilterBar'

const kinds = [
  { value: 'refused', label: 'Refused' },
  { value: 'session', label: 'Exec and port-forward' },
  { value: 'secret', label: 'Secret reads' },
] as const
type Kind = (typeof kinds)[number]['value']

const emptyTitles: Readonly<Record<Kind, string>> = {
  refused: 'No denied requests in this range',
  session: 'No exec or port-forward sessions in this range',
  secret: 'No Secret reads in this range, except by Kubernetes itself',
}
const pageSize = 200

/** Lists the requests that matter to auditors: denied requests, exec and port-forward sessions, and Secret reads. */
export function NotablePanel({ cluster }: { cluster: string }) {
  const { params } = useRange()
  const [chosen, setChosen] = useUrlParam('kind')
  const kind = kinds.find(({ value }) => value === chosen)?.value ?? 'refused'
  const filters = useRequestFilters(kind === 'secret')
  const selection = { cluster, kind, ...params, ...filters.params } as const
  const query = useApiPages('requests', { ...selection, limit: pageSize })
  const items = useMemo(() => query.data?.pages.flatMap((page) => page.items) ?? [], [query.data])
  const searchedTo = query.data?.pages.at(-1)?.searchedTo
  const hidden = sumOfHidden(query.data?.pages ?? [])
  const hiddenText = hiddenReadsText(hidden, query.hasNextPage)
  const loadMore = () => void (query.hasNextPage && !query.isFetchingNextPage && query.fetchNextPage())
  const isPart = filters.isSet || hiddenText !== null || searchedTo !== undefined
  const fallback = queryState(query, {
    failed: 'The requests could not be loaded',
    isEmpty: items.length === 0,
    empty: { title: isPart ? `No matching requests ${searchedTo ? 'so far' : 'in this range'}` : emptyTitles[kind] },
  })
  return (
    <Panel
      title="Notable requests"
      flush
      actions={<Segmented label="Request type" value={kind} options={kinds} onChange={setChosen} />}
      foot={
        searchedTo && (
          <span>
            Searched back to <Time value={searchedTo} />.{' '}
            <button type="button" className="link" disabled={query.isFetchingNextPage} onClick={loadMore}>
              Search older requests
            </button>
          </span>
        )
      }
    >
      <RequestFilterBar filters={filters} hiddenText={hiddenText}>
        <Button icon="download" onClick={() => download(endpointHref('exportRequests', selection))}>
          Download CSV
        </Button>
      </RequestFilterBar>
      {fallback ?? (
        <DataTable
          id="requests"
          label={kinds.find(({ value }) => value === kind)?.label ?? ''}
          rows={items}
          columns={columns}
          rowKey={({ id, at }) => id + at}
          hasMore={query.hasNextPage}
          onEnd={() => searchedTo === undefined && loadMore()}
          maxHeightPx={520}
        />
      )}
    </Panel>
  )
}

const columns: readonly Column<AuditRequestItem>[] = [
  {
    id: 'at',
    narrow: 'side',
    head: 'Time',
    width: '142px',
    cell: ({ at }) => <Time value={at} />,
    text: ({ at }) => at,
  },
  {
    id: 'who',
    narrow: 'title',
    head: 'Who',
    width: 'minmax(150px, 1.5fr)',
    cell: (request) => <span title={`${request.user} ${request.groups.join(', ')}`}>{formatUser(request)}</span>,
    text: formatUser,
  },
  {
    id: 'what',
    narrow: 'line',
    head: 'Request',
    width: 'minmax(200px, 4fr)',
    cell: (request) => (
      <span title={request.deniedBy ?? request.allowedBy ?? undefined}>
        {request.verb} {request.resource} <b>{requestTarget(request)}</b>
        {request.program !== null && <code> {request.program}</code>}
        {request.deniedBy !== null && <span className="mid"> ({request.deniedBy})</span>}
      </span>
    ),
    text: (request) => `${request.verb} ${request.resource} ${requestTarget(request)} ${request.deniedBy ?? ''}`.trim(),
  },
  {
    id: 'code',
    head: 'Status',
    width: '72px',
    align: 'end',
    cell: ({ code }) => code ?? '',
    text: ({ code }) => String(code ?? ''),
  },
  {
    id: 'from',
    head: 'From',
    width: 'minmax(110px, 1fr)',
    cell: ({ from }) => (
      <span title={from.length > 1 ? `Forwarded for ${from.slice(0, -1).join(', ')} (unverified)` : undefined}>
        {from.at(-1) ?? ''}
      </span>
    ),
    text: ({ from }) => from.join(' '),
  },
  {
    id: 'tool',
    head: 'With',
    width: 'minmax(110px, 1fr)',
    cell: ({ tool, agent }) => <span title={agent}>{tool}</span>,
    text: ({ agent }) => agent,
  },
]
