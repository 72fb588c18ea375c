'use client'

import { useMemo } from 'react'
import { useRange } from '@/app/_client/range'
import { useApiPages } from '@/app/_client/useApi'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { AuthChange } from '@/lib/contract'

const pageSize = 200

/** Lists the changes of etcd's own users and roles. */
export function AuthChangesScreen({ cluster }: { cluster: string }) {
  const { params } = useRange()
  const query = useApiPages('authChanges', { cluster, ...params, limit: pageSize })
  const items = useMemo(() => query.data?.pages.flatMap((page) => page.items) ?? [], [query.data])
  const { readable, enabled = null } = query.data?.pages[0] ?? {}
  const fallback = queryState(query, {
    failed: 'The changes could not be loaded',
    isEmpty: items.length === 0,
    empty: { title: readable ? 'No change was found in this range' : 'The changes are unknown' },
  })
  return (
    <div className="stack">
      <Panel
        title="Changes of etcd's users and roles"
        note={enabled === null ? undefined : `authentication ${enabled ? 'enabled' : 'disabled'}`}
        flush
      >
        {fallback ?? (
          <DataTable
            id="auth-changes"
            label="Changes of users and roles"
            rows={items}
            columns={columns}
            rowKey={({ id }) => id}
            hasMore={query.hasNextPage}
            onEnd={() => void (query.hasNextPage && !query.isFetchingNextPage && query.fetchNextPage())}
            maxHeightPx={720}
          />
        )}
      </Panel>
    </div>
  )
}

const timeColumn = (id: 'from' | 'to', head: string): Column<AuthChange> => ({
  id,
  head,
  hint: 'etcd stores no times. The change was made between these two.',
  width: '142px',
  cell: (change) => <Time value={change[id]} />,
  text: (change) => change[id],
})

const columns: readonly Column<AuthChange>[] = [
  timeColumn('from', 'After'),
  timeColumn('to', 'Before'),
  {
    id: 'change',
    narrow: 'line',
    head: 'Change',
    width: 'minmax(240px, 1fr)',
    cell: ({ summary }) => <span title={summary}>{summary}</span>,
    text: ({ summary }) => summary,
  },
  {
    id: 'access',
    narrow: 'line',
    head: 'Access',
    width: '132px',
    cell: ({ widens }) =>
      widens && (
        <span>
          <StatusMark tone="warn" /> Wider access
        </span>
      ),
    text: ({ widens }) => (widens ? 'wider' : ''),
  },
]
