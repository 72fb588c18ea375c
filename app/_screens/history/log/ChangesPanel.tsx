'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { historyGaps } from '@/app/_charts/prepareGaps'
import type { ChartGap } from '@/app/_charts/prepareSeries'
import { dayOf, formatCount } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { useCluster, useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { queryState, StaleNote } from '@/app/_ui/States'
import type { Change } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { plural } from '@/lib/format/units'
import { matchesChangeId, parseChangeId, rowIdOf } from '../changeId'
import { hidesNoise, isClusterWide } from '../filters/historyFilters'
import type { FilterActions } from '../filters/useHistoryFilters'
import { changeColumns } from './changeColumns'
import { EmptyLog } from './EmptyLog'
import { ReadPastNoise } from './GroupParts'
import type { NamedEdits } from './namedFirst'
import { type ChangeHistogram, formatTotal, withPlainKeyLabels } from './prepareHistogram'
import { type LogRow, prepareRows } from './prepareRows'
import { SpanningRow } from './SpanningRow'
import { useFolding } from './useFolding'
import type { HistogramResult } from './useHistogram'
import type { ChangeLogState } from './useLog'
import { useFilledList } from './useReadPastNoise'
import { useUniformHidden } from './useUniformHidden'

interface ChangesPanelProps {
  readonly cluster: string
  readonly actions: FilterActions
  readonly log: ChangeLogState
  readonly named: NamedEdits | null
  readonly histogram: HistogramResult
  readonly selected: string | null
  readonly newestEpoch: number
  readonly onOpen: (change: Change) => void
}

/** The author is known only from an audit log. With an audit log, the author column replaces the manager column. */
const columnsWithoutAuthor = changeColumns.filter(({ id }) => id !== 'by')
const plainKeyColumns = columnsWithoutAuthor.filter(({ id }) => id !== 'manager')
const columnsWithAuthor = changeColumns.map((column) =>
  column.id === 'manager' ? { ...column, optional: true } : column,
)

/** Shows a histogram of the changes, followed by the list of changes with leader changes and gaps between them. */
export function ChangesPanel(props: ChangesPanelProps) {
  const { cluster, actions, log, named, selected, newestEpoch, onOpen } = props
  const hasKubernetes = useHasKubernetes(cluster)
  const { histogram, hiddenNoise, stepMs } = props.histogram
  const { query, readOlder, olderFailed } = log
  const search = useSharedSearch()
  const pastNoise = useFilledList(log)
  const rows = useLogRows(cluster, log, pastNoise.beyond.items, isClusterWide(actions.filters))
  const id = parseChangeId(selected)
  const isSelected = (change: Change) => id !== null && matchesChangeId(change, id, newestEpoch)
  const selectedChange = named?.changes.find(isSelected) ?? pastNoise.beyond.items?.find(isSelected)
  const selectedId = selectedChange && rowIdOf(selectedChange)
  const membersHref = (term: string) => screenHref(cluster, 'members', { change: term }, search)
  const { span, nowMs } = useRange()
  const isToday = dayOf(span.fromMs) === dayOf(nowMs)
  const changes = query.data?.items.length ?? 0
  const hasAuthors = query.data?.items.some(({ by }) => by !== undefined) === true
  const hasMore = query.data?.nextCursor != null
  const { fold, toggle } = useFolding(hasMore, named, selectedId)
  const hasPanel = selected !== null
  const offered = useMemo(() => {
    const all = hasAuthors ? columnsWithAuthor : hasKubernetes ? columnsWithoutAuthor : plainKeyColumns
    // The panel of a change shows its type and revision, and leaves too little room for them beside the authors.
    return hasPanel && hasKubernetes ? all.filter(({ id }) => id !== 'change' && id !== 'revision') : all
  }, [hasAuthors, hasKubernetes, hasPanel])
  const columns = useUniformHidden(offered, query.data?.items)
  return (
    <Panel
      className={isToday ? 'history-log history-today' : 'history-log'}
      title={histogram === null ? 'Changes' : formatTotal(histogram)}
      note={query.isError && query.data !== undefined ? <StaleNote>Outdated: the refresh failed</StaleNote> : undefined}
      flush
      foot={
        query.data !== undefined && (
          <Foot
            read={changes}
            pastNoise={pastNoise}
            onRetry={olderFailed ? readOlder : null}
            histogram={histogram}
            hidden={hidesNoise(actions.filters) ? hiddenNoise : null}
            onShow={() => actions.setNoise(true)}
          />
        )
      }
    >
      <div className="history-chart">
        {histogram !== null && <HistogramChart {...{ cluster, histogram, stepMs, membersHref }} />}
      </div>
      {queryState(query, { failed: 'The change log could not be loaded' }) ?? (
        <DataTable
          id="changes"
          label="Changes, newest first"
          rows={rows}
          columns={columns}
          fold={fold}
          rowKey={(row) => row.id}
          selectedKey={selectedId ?? null}
          onOpen={(row) => {
            if (row.kind === 'change') onOpen(row.change)
            if (row.kind === 'group') toggle(row)
          }}
          deferNewRows
          spanning={(row) =>
            row.kind === 'change' || row.kind === 'group' ? null : <SpanningRow row={row} membersHref={membersHref} />
          }
          hasMore={hasMore}
          {...(!pastNoise.endsInNoise && { onEnd: pastNoise.readMore })}
        />
      )}
      {query.data !== undefined && changes === 0 && (
        <EmptyLog cluster={cluster} query={query} actions={actions} hidden={hiddenNoise} />
      )}
    </Panel>
  )
}

/** Leader changes would crowd out the matches of a filter, so only the chart shows them then. */
function useLogRows(
  cluster: string,
  { query }: ChangeLogState,
  items: readonly Change[] | undefined,
  withLeaders: boolean,
): readonly LogRow[] {
  const { span, params } = useRange()
  // Unlike the charts, the list shows the gaps of every resource.
  const gaps = historyGaps(useCluster(cluster).data, span, () => true)
  const { data } = useLeaderChanges(cluster, params, { isAuxiliary: true })
  const leaders = withLeaders ? data : undefined
  const last = items?.[items.length - 1]
  // Keep `fromMs` at 0 until a row falls out of the range. Otherwise every clock tick would invalidate the memo.
  const isLastOutOfRange = last !== undefined && Date.parse(last.at) < span.fromMs
  const fromMs = isLastOutOfRange ? span.fromMs : 0
  const more = query.data !== undefined && query.data.nextCursor !== null
  // The memo depends on the gaps' JSON, because clipping them to the range creates new objects on every clock tick.
  const gapsJson = JSON.stringify(gaps)
  return useMemo(() => {
    const clippedGaps: readonly ChartGap[] = JSON.parse(gapsJson)
    return prepareRows({ changes: items ?? [], more, leaders: leaders ?? [], gaps: clippedGaps, fromMs })
  }, [items, more, leaders, gapsJson, fromMs])
}

interface HistogramChartProps {
  readonly cluster: string
  readonly histogram: ChangeHistogram
  readonly stepMs: number
  readonly membersHref: (term: string) => string
}

const CHART_PX = 52

function HistogramChart({ cluster, histogram, stepMs, membersHref }: HistogramChartProps) {
  const { gaps, marks } = useChartScope()
  const { span } = useRange()
  const shown = useMemo(() => {
    if (histogram.complete) return gaps
    const reason = `Not counted: more than ${formatCount(histogram.total)} changes match`
    const uncounted: ChartGap = { fromMs: span.fromMs, toMs: histogram.fromMs, reason }
    return [uncounted, ...gaps.filter((gap) => gap.toMs > histogram.fromMs)]
  }, [histogram, gaps, span.fromMs])
  const hasKubernetes = useHasKubernetes(cluster)
  const plainSeries = useMemo(() => withPlainKeyLabels(histogram), [histogram])
  return (
    <ChartScope cluster={cluster} marks={marks} gaps={shown}>
      <Chart
        kind="bars"
        unit="count"
        label="Changes over time by type"
        series={hasKubernetes ? histogram.series : plainSeries}
        stepMs={stepMs}
        heightPx={CHART_PX}
        markTags
        onOpenMark={(mark) => {
          if (mark.id.startsWith('leader-')) goTo(membersHref(mark.id.slice('leader-'.length)))
        }}
      />
    </ChartScope>
  )
}

interface FootProps {
  readonly read: number
  readonly pastNoise: ReturnType<typeof useFilledList>
  readonly histogram: ChangeHistogram | null
  /** Retries loading the next older page. Null unless that page has failed to load. */
  readonly onRetry: (() => void) | null
  /** The number of hidden heartbeat and status writes, or null if they are shown. */
  readonly hidden: number | null
  readonly onShow: () => void
}

function Foot({ read, pastNoise, histogram, onRetry, hidden, onShow }: FootProps) {
  return (
    <>
      <ReadPastNoise state={pastNoise} />
      {histogram !== null && read < histogram.total && (onRetry !== null || !pastNoise.endsInNoise) && (
        <span>
          Showing {formatCount(read)} of {formatCount(histogram.total)}
          {histogram.complete ? '' : '+'},{' '}
          {onRetry === null ? (
            'scroll for older changes'
          ) : (
            <>
              older ones could not be loaded.{' '}
              <button type="button" className="link" onClick={onRetry}>
                Try again
              </button>
            </>
          )}
        </span>
      )}
      {hidden !== null && (
        <span>
          {plural(hidden, 'routine write')} hidden in this range{' '}
          {hidden > 0 && (
            <button type="button" className="link" onClick={onShow}>
              Show
            </button>
          )}
        </span>
      )}
      <MarkLegend />
    </>
  )
}
