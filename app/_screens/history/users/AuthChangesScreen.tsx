'use client'

import { useMemo } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { widerRange } from '@/app/_client/urlState'
import { useApiPages } from '@/app/_client/useApi'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { queryState, UnknownState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { AuthChange } from '@/lib/contract'
import { wideningOf } from '@/lib/format/authEdit'

const pageSize = 200

/** Lists the changes of etcd's own users and roles. */
export function AuthChangesScreen({ cluster }: { cluster: string }) {
  const { params, nowMs } = useRange()
  const { firstTime, state } = useCluster(cluster).data ?? {}
  // These changes are rare, so the default range is the whole history.
  useScreenDefaultRange(firstTime == null || state === 'archived' ? null : widerRange(nowMs - Date.parse(firstTime)))
  const query = useApiPages('authChanges', { cluster, ...params, limit: pageSize })
  const items = useMemo(() => query.data?.pages.flatMap((page) => page.items) ?? [], [query.data])
  const { readable, enabled = null } = query.data?.pages[0] ?? {}
  const fallback =
    readable === false && items.length === 0 ? (
      <UnknownState title="The changes are unknown" />
    ) : (
      queryState(query, {
        failed: 'The changes could not be loaded',
        isEmpty: items.length === 0,
        empty: { title: 'No change was found in this range' },
      })
    )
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
  timeColumn('from', 'Made after'),
  timeColumn('to', 'Made before'),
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
    cell: (change) =>
      change.widens && <Status tone="warn">{wideningOf(change) === 'wider' ? 'Wider access' : 'May be wider'}</Status>,
    text: (change) => wideningOf(change) ?? '',
  },
]
