'use client'

import { type KeyboardEvent, type PointerEvent, useMemo, useRef, useState } from 'react'
import { useChartScope } from '@/app/_charts/ChartScope'
import { GapLayer, MarkLayer } from '@/app/_charts/Overlays'
import { useWidth } from '@/app/_charts/useWidth'
import { XAxisRow } from '@/app/_charts/XAxisRow'
import { formatTimestamp } from '@/app/_client/format'
import { serverNowMs } from '@/app/_client/serverClock'
import { Revision, Time } from '@/app/_ui/Figures'
import type { Change } from '@/lib/contract'
import { typeLabelOf } from '@/lib/format/changeLabels'
import { type LabelSide, labelSides, nearestVersion, prepareTrack } from './prepareTrack'
import { type End, type HandleMove, type MarkerShape, stepVersion } from './prepareVersions'
import type { VersionSelection } from './useVersionSelection'

export function ShapeGlyph({ shape }: { shape: MarkerShape }) {
  return <i className="shape-glyph" data-shape={shape} aria-hidden="true" />
}

const percent = (position: number) => `${position * 100}%`

/**
 * Draws versions on a timeline with From and To handles. The handles snap to versions when dragged, and respond to
 * arrow keys. With Shift, an arrow key moves the handle to the next configuration change.
 */
export function VersionTrack({ versions, selection }: { versions: readonly Change[]; selection: VersionSelection }) {
  const { scale } = useChartScope()
  const [ref, width] = useWidth<HTMLDivElement>()
  const track = useMemo(() => prepareTrack(versions, scale, width), [versions, scale, width])
  const { ends } = selection
  const dragged = useRef<End | null>(null)
  const [dragging, setDragging] = useState<End | null>(null)

  const versionAtPointer = (event: PointerEvent): Change | null => {
    const box = ref.current?.getBoundingClientRect()
    if (box === undefined || box.width === 0) return null
    return nearestVersion(versions, scale, (event.clientX - box.left) / box.width, box.width)
  }
  const moveTo = (end: End, version: Change | null) => {
    if (version === null || version === ends[end]) return
    const other = ends[end === 'from' ? 'to' : 'from']
    // A handle cannot pass the other handle.
    if (other !== null) {
      const [at, otherAt] = [versions.indexOf(version), versions.indexOf(other)]
      if (end === 'from' ? at <= otherAt : at >= otherAt) return
    }
    selection.preview(end, version)
  }
  const onPointerDown = (event: PointerEvent) => {
    if (event.button !== 0) return
    const version = versionAtPointer(event)
    if (version === null) return
    const grabbed =
      event.target instanceof Element ? event.target.closest('[data-end]')?.getAttribute('data-end') : null
    const end = grabbed === 'from' || grabbed === 'to' ? grabbed : nearerEnd(version)
    dragged.current = end
    setDragging(end)
    event.currentTarget.setPointerCapture(event.pointerId)
    if (grabbed === null || grabbed === undefined) moveTo(end, version)
  }
  const nearerEnd = (version: Change): End => {
    if (ends.from === null || ends.to === null) return 'to'
    const position = (one: Change) => scale.positionOf(Date.parse(one.at))
    return Math.abs(position(ends.from) - position(version)) < Math.abs(position(ends.to) - position(version))
      ? 'from'
      : 'to'
  }
  const onPointerMove = (event: PointerEvent) => {
    if (dragged.current !== null) moveTo(dragged.current, versionAtPointer(event))
  }
  const onPointerUp = () => {
    if (dragged.current !== null) selection.commit()
    dragged.current = null
    setDragging(null)
  }
  const positionOf = (version: Change | null) => (version === null ? null : scale.positionOf(Date.parse(version.at)))
  const from = positionOf(ends.from)
  const to = positionOf(ends.to)
  const sides = labelSides(from, to, width)
  return (
    <div className="track">
      <div
        ref={ref}
        className="track-plot"
        data-dragging={dragging !== null}
        onPointerDown={onPointerDown}
        onPointerMove={onPointerMove}
        onPointerUp={onPointerUp}
        onPointerCancel={onPointerUp}
      >
        {from !== null && to !== null && (
          <div
            className="track-chosen"
            style={{ left: percent(clamp(from)), width: percent(clamp(to) - clamp(from)) }}
          />
        )}
        <div className="track-gaps">
          <GapLayer widthPx={width} />
        </div>
        <div className="track-marks">
          <MarkLayer widthPx={width} />
        </div>
        {track.lifetimes.map((life) => (
          <div
            key={life.from}
            className="track-life"
            style={{ left: percent(life.from), width: percent(life.to - life.from) }}
          />
        ))}
        {track.ticks.map((position) => (
          <i key={position} className="track-hair" style={{ left: percent(position) }} />
        ))}
        {track.bars.map((bar) => (
          <i key={bar.id} className="track-bar" data-shape={bar.shape} style={{ left: percent(bar.position) }} />
        ))}
        <Handle
          end="from"
          version={ends.from}
          position={from}
          label={sides.from}
          versions={versions}
          selection={selection}
        />
        <Handle end="to" version={ends.to} position={to} label={sides.to} versions={versions} selection={selection} />
      </div>
      <XAxisRow />
    </div>
  )
}

const clamp = (position: number) => Math.min(1, Math.max(0, position))

interface HandleProps {
  readonly end: End
  readonly version: Change | null
  readonly position: number | null
  readonly label: LabelSide
  readonly versions: readonly Change[]
  readonly selection: VersionSelection
}

const stepOfKey: Readonly<Record<string, HandleMove>> = {
  ArrowLeft: 'older',
  ArrowDown: 'older',
  ArrowRight: 'newer',
  ArrowUp: 'newer',
  Home: 'oldest',
  End: 'newest',
}

/** A handle whose version is outside the time span is pinned to the edge, so that it can be dragged back. */
function Handle({ end, version, position, label, versions, selection }: HandleProps) {
  if (version === null || position === null) return null
  const key = (event: KeyboardEvent) => {
    const step = stepOfKey[event.key]
    if (step === undefined) return
    event.preventDefault()
    const next = stepVersion(versions, selection.ends, end, step, event.shiftKey)
    if (next !== null) selection.set(end, next)
  }
  const name = end === 'from' ? 'From' : 'To'
  const at = versions.indexOf(version)
  const outside = position < 0 ? 'before' : position > 1 ? 'after' : null
  return (
    <div
      className="track-handle"
      data-end={end}
      data-side={label.side}
      data-low={label.low}
      role="slider"
      tabIndex={0}
      aria-label={`${name}, arrow keys choose the version, Shift the next configuration change`}
      aria-valuemin={0}
      aria-valuemax={versions.length - 1}
      aria-valuenow={versions.length - 1 - at}
      aria-valuetext={`revision ${version.revision}, ${formatTimestamp(Date.parse(version.at), serverNowMs())}, ${typeLabelOf(version)}`}
      style={{ left: percent(clamp(position)) }}
      onKeyDown={key}
    >
      <em>
        {name} <Revision value={version.revision} /> <Time value={version.at} />
        {outside !== null && ` (${outside} this range)`}
      </em>
    </div>
  )
}
