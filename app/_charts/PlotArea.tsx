'use client'

import dynamic from 'next/dynamic'
import {
  type KeyboardEvent,
  type PointerEvent,
  type ReactNode,
  type SyntheticEvent,
  useEffect,
  useRef,
  useState,
} from 'react'
import { contains, lengthOf } from '@/lib/core/time/timeSpan'
import { IconButton } from '../_ui/Button'
import { wholeBuckets } from './buckets'
import { useChartScope } from './ChartScope'
import { ChartTooltip } from './ChartTooltip'
import type { ImageLegend } from './chartImage'
import type { ChartTable } from './chartTable'
import { useCursor, useCursorStore } from './cursor'

/** A drag shorter than this is a click. */
const DRAG_PX = 5

const noLegend: ImageLegend = []
/** The menu is loaded when a chart is first hovered or focused. */
const ChartMenu = dynamic(async () => (await import('./ChartMenu')).ChartMenu, { ssr: false })

export interface PlotAreaProps {
  readonly label: string
  readonly table?: (() => ChartTable) | undefined
  /** The legend for the exported image, if the chart does not render its own. */
  readonly legend?: ImageLegend | undefined
  /** A text summary of the chart for screen readers. */
  readonly description?: string | undefined
  readonly heightPx?: number | undefined
  readonly className?: string | undefined
  /** The length of the plot's buckets, which a zoom selects whole. */
  readonly stepMs?: number | undefined
  /** Called for a click without a drag, with the time under the pointer. */
  readonly onPick?: ((ms: number) => void) | undefined
  readonly onEnlarge?: (() => void) | undefined
  /** The rows of the tooltip for the time under the cursor. */
  readonly tooltip?: ((ms: number) => ReactNode) | undefined
  readonly children: ReactNode
}

/**
 * The interactive surface of charts, lanes and heat maps: shared crosshair, tooltip and drag to zoom. Arrow keys move
 * the cursor, plus and minus zoom, and Escape removes the cursor.
 */
export function PlotArea({
  label,
  table,
  legend = noLegend,
  description,
  heightPx,
  className = '',
  stepMs,
  onPick,
  onEnlarge,
  tooltip,
  children,
}: PlotAreaProps) {
  const { scale, zoomTo, zoomOut } = useChartScope()
  const cursor = useCursorStore()
  const element = useRef<HTMLDivElement>(null)
  const start = useRef<number | null>(null)
  const [isNear, setIsNear] = useState(false)
  const [isActive, setActive] = useState(false)
  const [brush, setBrush] = useState<readonly [number, number] | null>(null)
  // A chart that disappears gets no event for the pointer leaving it.
  useEffect(() => () => cursor.release(element), [cursor])
  useEffect(() => {
    const ms = cursor.get()
    if (ms !== null && !contains(scale.span, ms)) cursor.release(element)
  }, [cursor, scale])

  // React bubbles events from portals, such as the menu, although they are outside this element.
  const isInsidePlot = (event: SyntheticEvent) =>
    event.target instanceof Node && element.current?.contains(event.target)
  const isButton = ({ target }: SyntheticEvent) => target instanceof Element && target.closest('button, a') !== null
  const positionOf = (event: PointerEvent) => {
    const box = element.current?.getBoundingClientRect()
    if (box === undefined || box.width === 0) return 0
    return Math.min(1, Math.max(0, (event.clientX - box.left) / box.width))
  }
  const zoomBetween = (from: number, to: number) => {
    const selected = wholeBuckets({ fromMs: scale.msAt(from), toMs: scale.msAt(to) }, stepMs)
    if (lengthOf(selected) < lengthOf(scale.span)) zoomTo(selected)
  }
  const move = (event: PointerEvent) => {
    if (!isInsidePlot(event)) return
    const at = positionOf(event)
    const top = event.clientY - event.currentTarget.getBoundingClientRect().top
    element.current?.style.setProperty('--pointer-y', `${top}px`)
    setActive(!isButton(event))
    cursor.set(scale.msAt(at), element)
    if (start.current !== null) setBrush([start.current, at])
  }
  const down = (event: PointerEvent) => {
    if (!isInsidePlot(event) || event.button !== 0 || isButton(event)) return
    if (event.pointerType === 'mouse') {
      event.preventDefault()
      element.current?.setPointerCapture(event.pointerId)
    }
    start.current = positionOf(event)
  }
  const up = (event: PointerEvent) => {
    const from = start.current
    start.current = null
    setBrush(null)
    if (from === null) return
    const to = positionOf(event)
    const dragged = Math.abs(to - from) * (element.current?.clientWidth ?? 0) > DRAG_PX
    if (dragged) zoomBetween(Math.min(from, to), Math.max(from, to))
    else onPick?.(scale.msAt(to))
  }
  const stop = () => {
    start.current = null
    setBrush(null)
  }
  const leave = () => {
    setActive(false)
    cursor.set(null)
  }
  const key = (event: KeyboardEvent) => {
    if (!isInsidePlot(event)) return
    const ms = cursor.get()
    if (event.key === 'Escape') return cursor.set(null)
    if (event.key === 'Enter' && ms !== null && event.target === element.current) return onPick?.(ms)
    if (event.ctrlKey || event.metaKey || event.altKey) return
    if (event.key === '-') return zoomOut()
    if (event.key === '+') {
      const from = Math.min(0.5, Math.max(0, (ms === null ? 1 : scale.positionOf(ms)) - 0.25))
      return zoomBetween(from, from + 0.5)
    }
    if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return
    event.preventDefault()
    setActive(true)
    const by = (event.shiftKey ? 0.1 : 0.01) * (event.key === 'ArrowLeft' ? -1 : 1)
    const from = ms === null ? 1 : scale.positionOf(ms)
    cursor.set(scale.msAt(Math.min(1, Math.max(0, from + by))), element)
  }
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <div
      ref={element}
      role="group"
      aria-label={label}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the plot takes arrow keys, see above
      tabIndex={0}
      data-picks={onPick !== undefined}
      className={`plot-area ${className}`}
      style={heightPx === undefined ? undefined : { height: heightPx }}
      onPointerEnter={() => setIsNear(true)}
      onFocus={() => setIsNear(true)}
      onPointerMove={move}
      onPointerDown={down}
      onPointerUp={up}
      onPointerCancel={stop}
      onPointerLeave={leave}
      onKeyDown={key}
      onBlur={leave}
    >
      {description !== undefined && <p className="visually-hidden">{description}</p>}
      {children}
      <div className="chart-menu">
        {table !== undefined && isNear && <ChartMenu label={label} table={table} legend={legend} plot={element} />}
        {onEnlarge !== undefined && <IconButton icon="enlarge" label={`Enlarge: ${label}`} onClick={onEnlarge} />}
      </div>
      {brush !== null && (
        <div
          className="plot-brush"
          style={{ left: `${Math.min(...brush) * 100}%`, width: `${Math.abs(brush[1] - brush[0]) * 100}%` }}
        />
      )}
      <CursorLine />
      {isActive && brush === null && tooltip !== undefined && <ChartTooltip rows={tooltip} />}
    </div>
  )
}

/** The vertical cursor line. It is hidden if there is no cursor or its time is outside the range. */
function CursorLine() {
  const { scale } = useChartScope()
  const ms = useCursor()
  if (ms === null) return null
  const position = scale.positionOf(ms)
  if (position < 0 || position > 1) return null
  return <div className="plot-cursor" style={{ left: `${position * 100}%` }} />
}
