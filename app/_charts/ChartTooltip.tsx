'use client'

import type { ReactNode } from 'react'
import { formatTimestamp } from '../_client/format'
import { serverNowMs } from '../_client/serverClock'
import { useDebouncedRevision } from '../_client/useRevisions'
import { Revision } from '../_ui/Figures'
import { useChartScope } from './ChartScope'
import { useCursor } from './cursor'

/** The tooltip names a marker that is within this distance of the cursor, as a fraction of the plot width. */
const MAX_MARK_DISTANCE = 0.015
const MAX_MARKS = 3

/** The time and revision under the cursor, the chart's rows, and any gap or marker there. */
export function ChartTooltip({ rows }: { rows: (ms: number) => ReactNode }) {
  const { scale, cluster, gaps, marks } = useChartScope()
  const ms = useCursor()
  const revision = useDebouncedRevision(cluster, ms === null ? null : Math.round(ms))
  if (ms === null) return null
  const position = scale.positionOf(ms)
  const near = marks.filter((mark) => Math.abs(scale.positionOf(mark.ms) - position) < MAX_MARK_DISTANCE)
  return (
    <div role="tooltip" className="plot-tooltip" style={{ left: `${position * 100}%` }} data-flipped={position > 0.5}>
      <p>
        <b>{formatTimestamp(ms, serverNowMs())}</b>
        {revision !== null && (
          <small>
            revision <Revision value={revision} />
          </small>
        )}
      </p>
      {rows(ms)}
      {gaps.flatMap(({ fromMs, toMs, reason }) =>
        ms > fromMs && ms < toMs ? [<small key={fromMs}>{reason}</small>] : [],
      )}
      {near.slice(0, MAX_MARKS).map(({ id, label }) => (
        <small key={id}>{label}</small>
      ))}
      {near.length > MAX_MARKS && <small>and {near.length - MAX_MARKS} more</small>}
    </div>
  )
}
