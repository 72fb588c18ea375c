'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import type { Input } from '@/app/_client/api'
import { Button } from '@/app/_ui/Button'
import { QueryCaveats } from '@/app/_ui/Caveats'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { useCopyMarkdown } from '@/app/_ui/useCopyMarkdown'
import type { Summary } from '@/lib/contract'
import { countTexts, quietText } from '@/lib/format/summary'
import { ClusterLanes } from './ClusterLanes'
import { EventList } from './EventList'
import './summary.css'

interface SummaryPanelProps {
  readonly query: UseQueryResult<Summary>
  readonly report: Input<'reportOfAll'>
  /** Undefined if the server lists no more events. */
  readonly onMore: (() => void) | undefined
}

/** Tells what happened in the range: a lane for each cluster, and below them one list. */
export function SummaryPanel({ query, report, onMore }: SummaryPanelProps) {
  const { copy, feedback } = useCopyMarkdown('reportOfAll', report)
  const summary = query.data
  // Archived clusters are not summarized, so an empty list would say nothing about them.
  if (summary?.lanes.length === 0) return null
  return (
    <Panel
      title="In this range"
      note={countTexts(summary?.lanes ?? []).join(', ') || undefined}
      className="summary-panel"
      flush
      actions={
        <Button icon="copy" onClick={copy}>
          <span aria-live="polite">{feedback ?? 'Copy as Markdown'}</span>
        </Button>
      }
    >
      {queryState(query, { failed: 'The summary could not be loaded' }) ??
        (summary && (
          <>
            <ClusterLanes {...summary} />
            {summary.items.length === 0 ? (
              <p className="summary-quiet">{quietText(summary.lanes)}.</p>
            ) : (
              <EventList items={summary.items} omitted={summary.omitted} onMore={onMore} />
            )}
            {/* The lanes draw the gaps, and the frame says what is outdated. */}
            <QueryCaveats
              query={query}
              omits={({ kind, to }) => kind === 'outdated' || (kind === 'gap' && to !== null)}
            />
          </>
        ))}
    </Panel>
  )
}
