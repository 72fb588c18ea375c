'use client'

import { useMemo } from 'react'
import { exactBytes, formatShare } from '@/app/_client/format'
import { showKeyLabel } from '@/app/_client/keyName'
import { spanMsOf } from '@/app/_client/pageRange'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Bytes, Count } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { ShareBar } from '@/app/_ui/QuotaBar'
import { queryState } from '@/app/_ui/States'
import type { LedgerRow } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { widenedRange } from '@/lib/format/countRates'
import { noWritesTitle } from './noWritesTitle'
import { prunedUntilMs } from './prepareActivity'
import { periodText } from './revisionsSummary'
import { useActivityChoice } from './useActivityChoice'

const columnTitles = {
  resource: 'Resource',
  namespace: 'Namespace',
  manager: 'Manager',
  prefix: 'Prefix',
  key: 'Key',
} as const

/** Lists the top writers and their bytes per day, grouped by the same dimension as the activity chart. */
export function WritersPanel({ cluster }: { cluster: string }) {
  const range = useRange()
  const { params } = range
  const shared = useSharedSearch()
  const choice = useActivityChoice()
  // Grouping by operation does not identify a writer, so fall back to the field manager.
  const by = choice.by === 'op' ? 'manager' : choice.by
  const query = useApi('ledger', { cluster, by, prefix: choice.prefix, limit: 100, ...params })
  const isThinned = prunedUntilMs(query.data) !== undefined
  const columns = useMemo(
    () => columnsBy(by, isThinned, (prefix) => screenHref(cluster, 'revisions', { by: 'prefix', prefix }, shared)),
    [by, isThinned, cluster, shared],
  )
  const widened = query.data ? widenedRange(query.data, spanMsOf(range)) : null
  const note =
    widened === null
      ? 'bytes per day at the rate of this range'
      : `in ${periodText(widened)}, because retention left no finer counts`
  return (
    <Panel title={`Writes by ${by}`} note={note} flush>
      {queryState(query, {
        failed: 'The writers could not be loaded',
        isEmpty: query.data?.items.length === 0,
        empty: { title: noWritesTitle(query.data) },
      }) ?? (
        <DataTable
          id="writers"
          label={`Writers by ${by}`}
          rows={query.data?.items ?? []}
          columns={columns}
          rowKey={(row) => row.label}
          defaultSort={{ column: 'bytes', descending: true }}
          maxHeightPx={330}
        />
      )}
    </Panel>
  )
}

/** The resource of a plain key is its first segment, such as `/app`. */
function prefixOf(by: keyof typeof columnTitles, label: string): string | null {
  if (by === 'resource') return /^\/[^/]+$/.test(label) ? `${label}/` : null
  return by === 'prefix' && label.endsWith('/') && !label.startsWith('base64:') ? label : null
}

const meaningfulShare = (row: LedgerRow) => (row.changes === 0 ? 0 : 1 - row.meaningless / row.changes)

/** If retention has thinned the changes, the counts are lower bounds. */
function columnsBy(
  by: keyof typeof columnTitles,
  isThinned: boolean,
  splitHref: (prefix: string) => string,
): readonly Column<LedgerRow>[] {
  const isKey = by === 'key' || by === 'prefix'
  const atLeast = isThinned && <span className="dim">≥ </span>
  return [
    {
      id: 'label',
      narrow: 'title',
      head: columnTitles[by],
      sort: (row) => row.label,
      cell: (row) =>
        row.label === '' ? (
          <span className="dim">{by === 'manager' ? 'unknown' : `no ${by}`}</span>
        ) : prefixOf(by, row.label) !== null ? (
          <a
            className="link mono"
            href={splitHref(prefixOf(by, row.label) ?? '')}
            title={`Split ${row.label} by its next segment`}
          >
            {showKeyLabel(row.label)}
          </a>
        ) : (
          <span className={isKey ? 'mono' : ''} title={row.label}>
            {isKey ? showKeyLabel(row.label) : row.label}
          </span>
        ),
      width: 'minmax(140px, 2fr)',
    },
    {
      id: 'changes',
      head: 'Changes',
      align: 'end',
      sort: (row) => row.changes,
      cell: (row) => (
        <>
          {atLeast}
          <Count value={row.changes} />
        </>
      ),
      width: '96px',
    },
    {
      id: 'bytes',
      head: 'Bytes/day',
      align: 'end',
      sort: (row) => row.bytesPerDay,
      cell: (row) => (
        <>
          {atLeast}
          <Bytes value={row.bytesPerDay} />
        </>
      ),
      width: '100px',
    },
    {
      id: 'share',
      head: 'Share',
      sort: (row) => row.share,
      cell: (row) => (
        <span className="share-cell" title={`${formatShare(row.share)} of all bytes, ${exactBytes(row.bytes)}`}>
          <ShareBar share={row.share} />
        </span>
      ),
      text: (row) => formatShare(row.share),
      width: '84px',
      narrow: 'off',
    },
    {
      id: 'meaningful',
      head: 'Value changed',
      hint: 'The share of writes that changed something. The rest renewed a lease or wrote the same value again.',
      align: 'end',
      sort: meaningfulShare,
      cell: (row) => (isThinned ? <span className="dim">unknown</span> : formatShare(meaningfulShare(row))),
      width: '116px',
    },
  ]
}
