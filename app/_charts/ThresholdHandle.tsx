'use client'

import { type KeyboardEvent, type PointerEvent, useRef } from 'react'
import { usePlotArea, useYAxisInverseScale, useYAxisScale, ZIndexLayer } from 'recharts'
import { roundFigure } from './roundFigure'

interface ThresholdHandleProps {
  readonly value: number
  /** The text on the handle, such as "500 ms". */
  readonly label: string
  readonly severity: 'warn' | 'critical'
  /** The divisor that converts `value` to the axis unit, such as 0.001 from seconds to milliseconds. */
  readonly unitScale: number
  readonly onMove: (value: number) => void
}

/** An arrow key moves the threshold by this fraction of the axis. With Shift, it moves ten times as far. */
const KEY_STEP = 0.01

/** A threshold that can be dragged. It snaps to round values. It must be a child of the Recharts chart. */
export function ThresholdHandle({ value, label, severity, unitScale, onMove }: ThresholdHandleProps) {
  const line = useRef<HTMLDivElement>(null)
  const [area, toPx, fromPx] = [usePlotArea(), useYAxisScale(), useYAxisInverseScale()]
  if (area === undefined || toPx === undefined || fromPx === undefined) return null
  const bottomPx = area.y + area.height
  const position = (bottomPx - (toPx(value / unitScale) ?? bottomPx)) / area.height
  const valueAt = (at: number) => Number(fromPx(bottomPx - Math.min(1, Math.max(0, at)) * area.height))
  const moveTo = (next: number) => {
    const moved = roundFigure(valueAt(next)) * unitScale
    if (moved !== value) onMove(moved)
  }
  const drag = (event: PointerEvent) => {
    if (!event.currentTarget.hasPointerCapture(event.pointerId)) return
    const box = line.current?.parentElement?.getBoundingClientRect()
    if (box !== undefined && box.height > 0) moveTo((box.bottom - event.clientY) / box.height)
  }
  const key = (event: KeyboardEvent) => {
    const up = event.key === 'ArrowUp' || event.key === 'ArrowRight'
    if (!up && event.key !== 'ArrowDown' && event.key !== 'ArrowLeft') return
    event.preventDefault()
    event.stopPropagation()
    moveTo(position + (event.shiftKey ? 10 : 1) * KEY_STEP * (up ? 1 : -1))
  }
  return (
    <ZIndexLayer zIndex={2000}>
      <foreignObject {...area} overflow="visible">
        {' '}
        <div
          ref={line}
          className="plot-threshold plot-threshold-live"
          data-severity={severity}
          style={{ bottom: `${position * 100}%` }}
        >
          <button
            type="button"
            role="slider"
            aria-label={severity === 'critical' ? 'Threshold, critical' : 'Threshold, warning'}
            aria-orientation="vertical"
            aria-valuemin={0}
            aria-valuemax={valueAt(1) * unitScale}
            aria-valuenow={value}
            aria-valuetext={label}
            onPointerDown={(event) => event.currentTarget.setPointerCapture(event.pointerId)}
            onPointerMove={drag}
            onKeyDown={key}
          >
            {label}
          </button>
        </div>
      </foreignObject>
    </ZIndexLayer>
  )
}
