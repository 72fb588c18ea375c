'use client'

import { memo, useMemo } from 'react'
import {
  Area,
  Bar,
  type BarShapeProps,
  CartesianGrid,
  ComposedChart,
  Line,
  Rectangle,
  ReferenceLine,
  XAxis,
  type XAxisTickContentProps,
  YAxis,
  type YAxisTickContentProps,
} from 'recharts'
import type { Threshold } from './Overlays'
import type { LinePoint, PreparedLine, PreparedLines } from './prepareLines'
import type { ChartKind } from './prepareSeries'
import { tickLabel } from './printedUnit'
import { ThresholdHandle } from './ThresholdHandle'
import type { XScale } from './xScale'

export interface DrawingProps {
  readonly kind: ChartKind
  readonly prepared: PreparedLines
  /** Null hides the time axis. */
  readonly scale: XScale | null
  readonly thresholds: readonly Threshold[]
  readonly log: boolean
  readonly isCount: boolean
  readonly filled: string | undefined
  /** The size of the plot area. The axes are drawn around it. */
  readonly width: number
  readonly height: number
  /** Free space above the highest value, for the labels of bands and markers. */
  readonly headPx: number
  /** Bars need the value axis on the left. */
  readonly isAxisRight: boolean
}

const Y_AXIS_PX = 64
const X_AXIS_PX = 20
const TOP_PX = 8
const margin = { top: TOP_PX, right: 0, bottom: 0, left: 0 }
/** Recharts otherwise measures every label of the time axis, also for lines that it does not draw. */
const noLines = () => []
const wholeWidth = [0, 1]
const dashes = { solid: 'none', dashed: '5 3', dotted: '1.5 2.5' } as const
const staticProps = { dataKey: 'y', isAnimationActive: false, activeDot: false } as const

/** Draws the axes, grid, series and thresholds of a chart. `PlotArea` handles the pointer events. */
export default memo(function Drawing(props: DrawingProps) {
  const { kind, prepared, scale, thresholds, width, height, headPx, isAxisRight } = props
  const { lines, unit, low, high } = prepared
  const log = props.log && high > 0
  const xTicks = useMemo(() => scale?.ticks(Math.max(4, Math.floor(width / 100))) ?? [], [scale, width])
  const tickPositions = useMemo(() => xTicks.map(({ position: place }) => place), [xTicks])
  const shown = thresholds.filter(({ value, onMove }) => onMove !== undefined || value / prepared.scale <= high * 2)
  // Extend the axis 25% above a draggable threshold, so that the user can drag it higher.
  const top = Math.max(high, ...shown.map(({ value, onMove }) => (value / prepared.scale) * (onMove ? 1.25 : 1)))
  const values = useMemo(() => (log ? logAxis(low, top) : { domain: [0, 'auto'] as const }), [log, low, top])
  const maxTicks = Math.min(6, Math.max(2, Math.floor(height / 26)))
  const padding = useMemo(() => ({ top: headPx }), [headPx])
  const xTick = ({ x, y, index }: XAxisTickContentProps) => {
    const { position: place = 0, label } = xTicks[index] ?? {}
    const anchor = place * width < 24 ? 'start' : (1 - place) * width < 24 ? 'end' : 'middle'
    return (
      <text x={x} y={y} dy={10} textAnchor={anchor} className="plot-tick" data-axis="x">
        {label}
      </text>
    )
  }
  const yTick = ({ x, y, payload }: YAxisTickContentProps) => (
    <text x={x} y={y} dy={3.5} textAnchor={isAxisRight ? 'start' : 'end'} className="plot-tick" data-axis="y">
      {tickLabel(payload.value, unit)}
    </text>
  )
  const axis = { tickLine: false, tickSize: 3, interval: 0, stroke: 'var(--chart-axis)', type: 'number' } as const
  return (
    <div className="plot-drawing" style={{ left: isAxisRight ? 0 : -Y_AXIS_PX, top: -TOP_PX }}>
      <ComposedChart
        width={width + Y_AXIS_PX}
        height={TOP_PX + height + X_AXIS_PX}
        margin={margin}
        {...(kind === 'bars' && { data: lines[0]?.points ?? [] })}
        accessibilityLayer={false}
      >
        <CartesianGrid
          stroke="var(--chart-grid)"
          vertical={false}
          verticalCoordinatesGenerator={noLines}
          syncWithTicks
        />
        <XAxis
          {...axis}
          dataKey="x"
          domain={wholeWidth}
          allowDataOverflow
          height={X_AXIS_PX}
          ticks={tickPositions}
          tick={xTick}
        />
        <YAxis
          {...axis}
          {...values}
          width={Y_AXIS_PX}
          orientation={isAxisRight ? 'right' : 'left'}
          axisLine={false}
          padding={padding}
          niceTicks="snap125"
          tickCount={kind === 'stacked' ? tightestTickCount(top, maxTicks) : maxTicks}
          allowDecimals={!props.isCount}
          tick={yTick}
        />
        {/* This invisible line sets the extent of the value axis, even without data. */}
        <Line
          {...staticProps}
          data={useMemo(() => [0, 1].map((x) => ({ x, y: top || 1 })), [top])}
          stroke="none"
          dot={false}
        />
        {(kind === 'step' ? lines.toReversed() : lines).map((line) => (
          <Series
            key={line.series.id}
            kind={line.series.isOverlay ? 'line' : kind}
            line={line}
            width={width}
            isFilled={line.series.id === props.filled}
            isPale={lines.some(({ series }) => series.isOverlay)}
          />
        ))}
        {shown.map(({ onMove, ...threshold }) =>
          onMove === undefined ? (
            <ThresholdLine
              key={threshold.label}
              {...threshold}
              value={threshold.value / prepared.scale}
              isLow={!log && threshold.value / prepared.scale < top / 2}
            />
          ) : (
            <ThresholdHandle key={threshold.severity} {...threshold} unitScale={prepared.scale} onMove={onMove} />
          ),
        )}
      </ComposedChart>
    </div>
  )
})

/** Returns the number of round ticks that leaves the least space above `top`. The parts of a stack need the height. */
function tightestTickCount(top: number, maxTicks: number): number {
  const axisEnd = (count: number) => {
    const step = top / (count - 1)
    const power = 10 ** Math.floor(Math.log10(step))
    return ([1, 2, 5].find((factor) => factor * power >= step) ?? 10) * power * (count - 1)
  }
  const counts = [6, 5, 4, 3].filter((count) => count <= maxTicks)
  return counts.sort((a, b) => axisEnd(a) - axisEnd(b))[0] ?? maxTicks
}

function logAxis(low: number, high: number) {
  const [from, to] = [Math.floor(Math.log10(low)), Math.ceil(Math.log10(high * 1.001))]
  const ticks = Array.from({ length: to - from + 1 }, (_, index) => 10 ** (from + index))
  return { scale: 'log' as const, domain: [10 ** from, 10 ** to], ticks }
}

function Series({
  kind,
  line,
  width,
  isFilled,
  isPale,
}: {
  kind: ChartKind
  line: PreparedLine
  width: number
  isFilled: boolean
  /** Set if a line must stand out against the stack. */
  isPale: boolean
}) {
  const { points, isolated, series } = line
  const { color, style = 'solid' } = series
  if (kind === 'bars') return <Bars points={points} color={color} width={width} />
  const stroke = { stroke: color, strokeWidth: series.isOverlay ? 1.25 : 1.5, strokeDasharray: dashes[style] }
  return (
    <>
      {kind === 'stacked' ? (
        <Area
          {...staticProps}
          data={points}
          fill={color}
          fillOpacity={isPale ? 0.6 : 0.92}
          stroke="var(--panel)"
          strokeWidth={0.5}
        />
      ) : kind === 'area' || isFilled ? (
        <Area {...staticProps} {...stroke} data={points} fill={color} fillOpacity={0.12} />
      ) : (
        <Line {...staticProps} {...stroke} data={points} dot={false} />
      )}
      {isolated.length > 0 && <Line {...staticProps} data={isolated} stroke="none" dot={{ r: 2.5, fill: color }} />}
    </>
  )
}

function Bars({ points, color, width }: { points: readonly LinePoint[]; color: string; width: number }) {
  // Recharts passes the rows of the first series to every bar, so look up the value of this series by `x`.
  const dataKey = useMemo(() => {
    const byX = new Map(points.map(({ x, y }) => [x, y]))
    return ({ x }: LinePoint) => byX.get(x)
  }, [points])
  // Each bar is sized from its start and end time, because bars differ in width on the revision axis.
  const shape = ({ payload, y, height }: BarShapeProps) => {
    const { x, endX = x }: LinePoint = payload
    if (!(height > 0)) return <g />
    const place = { x: Y_AXIS_PX + x * width, width: Math.max(1, (endX - x) * width - 1) }
    return <Rectangle {...place} y={y} height={Math.max(1, height)} fill={color} />
  }
  return <Bar dataKey={dataKey} barSize={1} shape={shape} isAnimationActive={false} />
}

/** Draws the label above a line in the lower half (`isLow`), so that the label does not overlap the time axis. */
function ThresholdLine({ value, label, severity, isLow }: Threshold & { isLow: boolean }) {
  const text = {
    value: label,
    position: isLow ? 'insideBottomRight' : 'insideTopRight',
    className: 'plot-tick',
    fill: `var(--${severity}-text)`,
  } as const
  return <ReferenceLine y={value} stroke={`var(--${severity}-mark)`} strokeDasharray="4 3" label={text} />
}
