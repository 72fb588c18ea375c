'use client'

import { useMemo } from 'react'
import { useRange } from '@/app/_client/range'
import { useApiPages } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Segmented } from '@/app/_ui/Segmented'
import { queryState } from '@/app/_ui/States'
import type { AuditRequestItem } from '@/lib/contract'
import { formatUser } from '@/lib/format/author'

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
  const query = useApiPages('requests', { cluster, kind, ...params, limit: pageSize })
  const items = useMemo(() => query.data?.pages.flatMap((page) => page.items) ?? [], [query.data])
  const fallback = queryState(query, {
    failed: 'The requests could not be loaded',
    isEmpty: items.length === 0,
    empty: { title: emptyTitles[kind] },
  })
  return (
    <Panel
      title="Notable requests"
      flush
      actions={<Segmented label="Request type" value={kind} options={kinds} onChange={setChosen} />}
    >
      {fallback ?? (
        <DataTable
          id="requests"
          label={kinds.find(({ value }) => value === kind)?.label ?? ''}
          rows={items}
          columns={columns}
          rowKey={({ id, at }) => id + at}
          hasMore={query.hasNextPage}
          onEnd={() => void (query.hasNextPage && !query.isFetchingNextPage && query.fetchNextPage())}
          maxHeightPx={520}
        />
      )}
    </Panel>
  )
}

const objectOf = ({ namespace, name }: AuditRequestItem) => [namespace, name].filter((part) => part !== null).join('/')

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
        {request.verb} {request.resource} <b>{objectOf(request)}</b>
        {request.program !== null && <code> {request.program}</code>}
        {request.deniedBy !== null && <span className="mid"> ({request.deniedBy})</span>}
      </span>
    ),
    text: (request) => `${request.verb} ${request.resource} ${objectOf(request)} ${request.deniedBy ?? ''}`.trim(),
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
