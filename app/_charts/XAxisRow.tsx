'use client'

import { formatClock } from '../_client/format'
import { useDebouncedRevision } from '../_client/useRevisions'
import { useChartScope } from './ChartScope'
import { useCursor } from './cursor'
import { useWidth } from './useWidth'

const TICK_PX = 84
const REVISION_TICK_PX = 110
/** Keeps the first and last label inside the plot. */
const edge = (position: number) => (position < 0.03 ? 'first' : position > 0.97 ? 'last' : undefined)

/** The x axis of a stack of plots. It also shows the time and revision at the cursor. */
export function XAxisRow() {
  const { scale } = useChartScope()
  const [ref, width] = useWidth<HTMLDivElement>()
  const count = Math.max(2, Math.floor(width / (scale.axis === 'revision' ? REVISION_TICK_PX : TICK_PX)))
  return (
    <div className="plot-x" ref={ref}>
      {width > 0 &&
        scale.ticks(count).map(({ ms, position, label, revision }) => (
          <span key={revision ?? ms} data-edge={edge(position)} style={{ left: `${position * 100}%` }}>
            {revision === null ? label : <span className="rev">{revision}</span>}
          </span>
        ))}
      <CursorLabel />
    </div>
  )
}

export function CursorLabel() {
  const { scale, cluster } = useChartScope()
  const ms = useCursor()
  const revision = useDebouncedRevision(cluster, ms === null ? null : Math.round(ms))
  if (ms === null) return null
  const position = scale.positionOf(ms)
  if (position < 0 || position > 1) return null
  return (
    <div
      className="plot-cursor-label"
      data-edge={position < 0.12 ? 'first' : position > 0.88 ? 'last' : undefined}
      style={{ left: `${position * 100}%` }}
    >
      {formatClock(ms)}
      {revision !== null && <span className="rev">{revision}</span>}
    </div>
  )
}
