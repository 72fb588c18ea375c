'use client'

import { formatCount, formatDuration, plural } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { queryState, UnknownState } from '@/app/_ui/States'
import type { Lease } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { printKeyName } from '@/lib/core/text/printedKey'
import { leaseHex } from '@/lib/format/leaseHex'

function columnsOf(cluster: string, shared: string): readonly Column<Lease>[] {
  return [
    {
      id: 'keys-named',
      narrow: 'title',
      head: 'Attached keys',
      width: 'minmax(180px, 3fr)',
      cell: ({ firstKeys, keys }) => (
        <span className="lease-keys">
          {firstKeys.map((named) => (
            <a
              key={printKeyName(named)}
              className="link mono"
              href={objectHref(cluster, named, {}, shared)}
              title={printKeyName(named)}
            >
              <bdi>{printKeyName(named)}</bdi>
            </a>
          ))}
          {keys === 0 && <span className="dim">no key</span>}
        </span>
      ),
      text: ({ firstKeys }) => firstKeys.map(printKeyName).join(' '),
    },
    {
      id: 'keys',
      head: 'Keys',
      align: 'end',
      width: '64px',
      sort: ({ keys }) => keys,
      cell: ({ keys }) => formatCount(keys),
    },
    {
      id: 'holder',
      head: 'Holder',
      width: 'minmax(80px, 1fr)',
      sort: ({ holder }) => holder,
      cell: ({ holder }) => (holder === null ? '' : <span title={holder}>{holder}</span>),
    },
    {
      id: 'ttl',
      narrow: 'side',
      head: 'Expires in',
      align: 'end',
      width: '84px',
      sort: ({ ttlSeconds }) => ttlSeconds,
      cell: ({ ttlSeconds }) => formatDuration(ttlSeconds * 1000),
    },
    {
      id: 'granted',
      head: 'Granted',
      align: 'end',
      width: '84px',
      narrow: 'off',
      sort: ({ grantedTtlSeconds }) => grantedTtlSeconds,
      cell: ({ grantedTtlSeconds }) => formatDuration(grantedTtlSeconds * 1000),
    },
    {
      id: 'id',
      head: 'Lease',
      width: '150px',
      narrow: 'off',
      cell: ({ leaseId }) => <code>{leaseHex(leaseId)}</code>,
      text: ({ leaseId }) => leaseHex(leaseId),
    },
  ]
}

/** Lists etcd's current leases. The keys attached to a lease are deleted when it expires. */
export function LeasesPanel({ cluster }: { cluster: string }) {
  const shared = useSharedSearch()
  const query = useApi('leases', { cluster })
  const response = query.data
  const fallback = queryState(query, { failed: 'The leases could not be loaded' })
  const more =
    response?.total != null && response.total > response.items.length
      ? `, ${formatCount(response.items.length)} of them listed`
      : ''
  return (
    <Panel
      title="etcd leases"
      note={response?.total == null ? 'now' : `${plural(response.total, 'lease')} now${more}`}
      flush
    >
      {fallback ??
        (response?.problem != null ? (
          <UnknownState title="The leases are not known">{response.problem}.</UnknownState>
        ) : (
          <DataTable
            id="leases"
            label="etcd leases"
            rows={response?.items ?? []}
            columns={columnsOf(cluster, shared)}
            rowKey={({ leaseId }) => leaseId}
            frozenOrderKey="leases"
            maxHeightPx={420}
            empty="etcd has no leases."
          />
        ))}
    </Panel>
  )
}
