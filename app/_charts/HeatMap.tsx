'use client'

import { useMemo } from 'react'
import { formatCount, formatTimestamp } from '../_client/format'
import { serverNowMs } from '../_client/serverClock'
import { useChartScope } from './ChartScope'
import { seriesTable } from './chartTable'
import { GapLayer } from './Overlays'
import { PlotArea } from './PlotArea'
import { type HeatCell, type HeatRow, heatHigh, prepareHeat, SHADES } from './prepareHeat'
import { XAxisRow } from './XAxisRow'

const ROW_PX = 16
const GAP_PX = 2

export interface HeatMapProps {
  readonly label: string
  readonly rows: readonly HeatRow[]
  readonly stepMs: number
  /** What the values count, such as "changes". */
  readonly noun: string
  /** Up to this time, retention is the reason for missing values. They are hatched. */
  readonly prunedMs?: number | undefined
}

/** A heat map with time on the x axis. Its legend is {@link HeatScale}, which belongs in the panel header. */
export function HeatMap({ label, rows, stepMs, noun, prunedMs }: HeatMapProps) {
  const { scale, gaps } = useChartScope()
  const high = useMemo(() => heatHigh(rows), [rows])
  const cells = useMemo(
    () => rows.map((row) => prepareHeat(row, stepMs, high, scale, gaps)),
    [rows, stepMs, high, scale, gaps],
  )
  const start = gaps.find(({ kind, fromMs }) => kind === 'before' && fromMs <= scale.span.fromMs)
  const startShare = start === undefined ? 0 : scale.positionOf(start.toMs)
  const prunedShare =
    prunedMs === undefined ? 0 : Math.min(1, scale.positionOf((Math.floor(prunedMs / stepMs) + 1) * stepMs))
  return (
    <div className="heat">
      <div className="heat-names">
        {rows.map((row) => (
          <div key={row.id} title={row.label} className="mono">
            <bdi dir="ltr">{row.label}</bdi>
          </div>
        ))}
      </div>
      <PlotArea
        label={label}
        table={() => seriesTable(rows.map(({ label: name, points }) => ({ name, points })))}
        heightPx={Math.max(1, rows.length) * (ROW_PX + GAP_PX)}
        stepMs={stepMs}
        className="heat-area"
      >
        {prunedShare > startShare && (
          <div
            className="plot-gap"
            role="img"
            aria-label="Removed by retention"
            style={{ left: `${startShare * 100}%`, width: `${(prunedShare - startShare) * 100}%` }}
          />
        )}
        {rows.map((row, index) => (
          // A row has no colour of its own, because a missing cell would look like zero.
          <div key={row.id} className="heat-row" style={{ background: 'none' }}>
            {(cells[index] ?? []).map((cell) => (
              <Cell key={cell.ms} cell={cell} row={row.label} noun={noun} />
            ))}
          </div>
        ))}
        <GapLayer />
      </PlotArea>
      <XAxisRow />
    </div>
  )
}

function Cell({ cell, row, noun }: { cell: HeatCell; row: string; noun: string }) {
  return (
    <i
      data-shade={cell.shade}
      title={`${row}, ${formatTimestamp(cell.ms, serverNowMs())}: ${formatCount(cell.value)} ${noun}`}
      style={{ left: `${cell.from * 100}%`, width: `calc(${cell.width * 100}% - 1px)` }}
    />
  )
}

export function HeatScale({ rows }: { rows: readonly HeatRow[] }) {
  return (
    <span className="heat-scale">
      0
      <span>
        {Array.from({ length: SHADES }, (_, shade) => (
          <i key={shade} data-shade={shade} />
        ))}
      </span>
      {formatCount(heatHigh(rows))}
    </span>
  )
}
