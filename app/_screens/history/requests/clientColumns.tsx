import { formatCount, formatDuration } from '@/app/_client/format'
import type { Column } from '@/app/_ui/DataTable'
import type { ResponseOf } from '@/lib/contract'
import { shortUser } from '@/lib/format/author'
import { requestLabel } from './prepareClients'

type Client = ResponseOf<'clients'>['items'][number]

export const clientColumns: readonly Column<Client>[] = [
  {
    id: 'client',
    narrow: 'title',
    head: 'Client',
    width: 'minmax(150px, 1.4fr)',
    sort: ({ tool }) => tool,
    cell: ({ tool, agent }) => <span title={agent}>{tool || 'unnamed'}</span>,
    text: ({ agent }) => agent,
  },
  {
    id: 'user',
    head: 'User',
    width: 'minmax(150px, 1.6fr)',
    sort: ({ user }) => user,
    cell: ({ user }) => <span title={user}>{user === '' ? 'unknown' : shortUser(user)}</span>,
    text: ({ user }) => user,
  },
  {
    id: 'asks',
    narrow: 'line',
    head: 'Request',
    width: 'minmax(180px, 2fr)',
    sort: requestLabel,
    cell: (client) => <span title={requestLabel(client)}>{requestLabel(client)}</span>,
    text: requestLabel,
  },
  {
    id: 'requests',
    narrow: 'side',
    head: 'Requests',
    width: '88px',
    align: 'end',
    sort: ({ requests }) => requests,
    cell: ({ requests }) => formatCount(requests),
    text: ({ requests }) => String(requests),
  },
  {
    id: 'failed',
    head: 'Failed',
    width: '72px',
    align: 'end',
    sort: ({ failed }) => failed,
    cell: ({ failed }) => (failed === 0 ? '' : formatCount(failed)),
    text: ({ failed }) => String(failed),
  },
  {
    id: 'took',
    head: 'Average duration',
    width: '140px',
    align: 'end',
    sort: ({ tookMs, requests }) => tookMs / Math.max(1, requests),
    cell: ({ tookMs, requests, verb }) =>
      verb === 'watch' || requests === 0 ? '' : formatDuration(Math.round(tookMs / requests)),
    text: ({ tookMs, requests }) => String(Math.round(tookMs / Math.max(1, requests))),
  },
]
