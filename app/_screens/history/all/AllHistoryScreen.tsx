'use client'

import { useMemo } from 'react'
import { request } from '@/app/_client/api'
import { goTo } from '@/app/_client/navigation'
import { useClusters } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch, useUrlList } from '@/app/_client/useUrlState'
import { Chips, FilterChip } from '@/app/_ui/Chip'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { screenHref } from '@/lib/contract/plain'
import { formatChangeId, rowIdOf } from '../changeId'
import { FilterBar } from '../filters/FilterBar'
import { describeSearch, requestParams } from '../filters/historyFilters'
import { useHistoryFilters } from '../filters/useHistoryFilters'
import { changeColumns } from '../log/changeColumns'
import { ReadPastNoise } from '../log/GroupParts'
import type { LoggedChange } from '../log/mergePages'
import type { LogRow } from '../log/prepareRows'
import { SearchLimitNote } from '../log/SearchLimitNote'
import { textRowOf } from '../log/SpanningRow'
import { useFolding } from '../log/useFolding'
import { useLog } from '../log/useLog'
import { useNamedEdits } from '../log/useNamedEdits'
import { useFilledList } from '../log/useReadPastNoise'
import { useUniformHidden } from '../log/useUniformHidden'
import { MarkedNote } from '../marks/MarkedNote'
import '../history.css'

const FIRST_PAGE_SIZE = 100
const OLDER_PAGE_SIZE = 1000

const clusterOf = (row: LogRow): string =>
  (row.kind === 'group' ? row.entry : row.kind === 'change' ? row : null)?.change.cluster ?? ''
const clusterColumn: Column<LogRow> = {
  id: 'cluster',
  narrow: 'side',
  head: 'Cluster',
  width: 'minmax(96px, 0.9fr)',
  cell: (row) => <b>{clusterOf(row)}</b>,
  text: clusterOf,
}
/** Drops `op` and `manager` to make room for the cluster column. A cluster's own history page still shows both. */
const offered = changeColumns.filter(({ id }) => id !== 'op' && id !== 'manager').toSpliced(1, 0, clusterColumn)

/** Shows the change logs of all clusters, merged into one list. */
export function AllHistoryScreen() {
  const { params: range, isChosen } = useRange()
  const clusters = useClusters().data ?? []
  const actions = useHistoryFilters()
  const { filters } = actions
  const [label, setLabel] = useUrlList('label')
  const shared = useSharedSearch()
  // Unless the user selected a time range, show the newest changes regardless of their age.
  const from = isChosen ? range.from : undefined
  const to = isChosen ? range.to : undefined
  const params = useMemo(
    () => ({ ...requestParams(filters), from, to, ...(label.length === 0 ? {} : { label }) }),
    [filters, from, to, label],
  )
  const log = useLog(
    ['changes', '*', 'log', params],
    (page, signal) => request('allChanges', { ...params, ...page, grouping: 'true' }, signal),
    { head: FIRST_PAGE_SIZE, older: OLDER_PAGE_SIZE },
    { isSearch: params.q !== undefined },
  )
  const pastNoise = useFilledList(log)
  const { items } = pastNoise.beyond
  const rows = useMemo(() => (items ?? []).map(rowOf), [items])
  const { fold, toggle } = useFolding(log.query.data?.nextCursor != null, useNamedEdits(null, params))
  const open = (change: LoggedChange) => {
    const newest = clusters.find(({ name }) => name === change.cluster)?.epoch ?? 1
    goTo(screenHref(change.cluster ?? '', 'history', { at: formatChangeId(change, newest) }, shared))
  }
  const columns = useUniformHidden(offered, items)
  return (
    <div className="stack history">
      {label.length > 0 && (
        <Chips label="Clusters">
          <FilterChip name="clusters with" value={label.join(', ')} onRemove={() => setLabel([])} />
        </Chips>
      )}
      <FilterBar cluster={null} actions={actions} hiddenNoise={null} />
      <SearchLimitNote log={log} />
      <MarkedNote clusters={clusters} params={params} onShow={() => actions.setNoise(true)} />
      <Panel
        className="history-log"
        title="Changes of all clusters"
        flush
        foot={
          pastNoise.endsInNoise && !log.olderFailed ? (
            <ReadPastNoise state={pastNoise} />
          ) : (
            items !== undefined && (
              <span>
                {log.query.data?.nextCursor !== null
                  ? 'Scroll for older changes'
                  : isChosen
                    ? 'All changes in this range are loaded'
                    : 'All recorded changes are loaded'}
                {log.olderFailed && (
                  <>
                    , but could not be loaded.{' '}
                    <button type="button" className="link" onClick={log.readOlder}>
                      Try again
                    </button>
                  </>
                )}
              </span>
            )
          )
        }
      >
        {queryState(log.query, { failed: 'The change logs could not be loaded' }) ??
          (rows.length === 0 ? (
            <EmptyState
              query={log.query}
              title={
                log.query.data?.search
                  ? 'No match so far'
                  : isChosen
                    ? 'No change in this range matches'
                    : 'No recorded change matches'
              }
            >
              {describeSearch(filters)}
            </EmptyState>
          ) : (
            <DataTable
              id="all-changes"
              label="Changes of all clusters, newest first"
              rows={rows}
              columns={columns}
              rowKey={(row) => row.id}
              onOpen={(row) => {
                if (row.kind === 'change') open(row.change)
                if (row.kind === 'group') toggle(row)
              }}
              deferNewRows
              hasMore={log.query.data?.nextCursor != null}
              fold={fold}
              spanning={textRowOf}
              {...(!pastNoise.endsInNoise && { onEnd: pastNoise.readMore })}
            />
          ))}
      </Panel>
    </div>
  )
}

const rowOf = (change: LoggedChange): LogRow => ({ kind: 'change', id: rowIdOf(change), change })
