import { type ChartGap, type ChartKind, type ChartSeries, MAX_SERIES, prepareRows } from './prepareSeries'
import { prepareSteps } from './prepareSteps'
import { type PrintedUnit, printedUnit } from './printedUnit'
import type { XScale } from './xScale'

/** `x` is 0 at the left edge and 1 at the right. `y` is a value, or the bottom and top of a stacked part. */
export interface LinePoint {
  readonly x: number
  readonly y: number | readonly [number, number] | null
  /** The right edge of a bar, on the same scale as `x`. */
  readonly endX?: number
}

export interface PreparedLine {
  readonly series: ChartSeries
  /** The points, with values converted to the unit that is printed on the axis. */
  readonly points: readonly LinePoint[]
  /** Points without a neighbouring value. A line cannot show them, so they are drawn as dots. */
  readonly isolated: readonly LinePoint[]
}

export interface PreparedLines extends PrintedUnit {
  readonly lines: readonly PreparedLine[]
  /** The smallest positive and the largest value, in the printed unit. */
  readonly low: number
  readonly high: number
}

export interface LineOptions {
  readonly kind: ChartKind
  readonly unit: string
  readonly scale: XScale
  readonly gaps: readonly ChartGap[]
  readonly widthPx: number
  readonly log?: boolean | undefined
  /** The time at which the lines of a step chart end. */
  readonly endMs?: number | undefined
}

/** Turns series into the points that Recharts draws. A missing value stays null, so that the line has a gap. */
export function prepareLines(all: readonly ChartSeries[], options: LineOptions): PreparedLines {
  const series = all.slice(0, MAX_SERIES)
  const lists = pointsOf(series, options).map(visible)
  let [low, high] = [Number.POSITIVE_INFINITY, 0]
  for (const { y } of lists.flat()) {
    const top = y === null ? 0 : typeof y === 'number' ? y : y[1]
    high = Math.max(high, top)
    if (top > 0) low = Math.min(low, top)
  }
  low = Math.min(low, high)
  const printed = printedUnit(options.unit, high, options.log)
  // A logarithmic axis cannot show zero, so zero is drawn at the smallest positive value.
  const print = (value: number) => (options.log === true ? Math.max(value, low) : value) / printed.scale
  const lines = series.map((one, index) => {
    const points = (lists[index] ?? []).map(
      ({ y, ...point }): LinePoint => ({
        ...point,
        y: y === null ? null : typeof y === 'number' ? print(y) : [print(y[0]), print(y[1])],
      }),
    )
    const isolated = points.flatMap(({ x, y }, at) =>
      y === null || points[at - 1]?.y != null || points[at + 1]?.y != null
        ? []
        : [{ x, y: typeof y === 'number' ? y : y[1] }],
    )
    return { series: one, points, isolated }
  })
  return { ...printed, lines, low: low / printed.scale, high: high / printed.scale }
}

function pointsOf(series: readonly ChartSeries[], options: LineOptions): (readonly LinePoint[])[] {
  const { kind, scale, gaps } = options
  if (kind === 'step') return series.map((one) => stepPoints(one, options))
  const linePoints = (line: ChartSeries) =>
    prepareRows([line], scale, { gaps, stepMs: line.stepMs }).map((row) => ({
      x: row.position,
      y: row.values[0] ?? null,
    }))
  if (kind === 'line' || kind === 'area') return series.map(linePoints)
  const parts = series.filter(({ isOverlay }) => !isOverlay)
  const stepMs = parts[0]?.stepMs
  // A bar is one shape from the start of its bucket to the end, which a gap does not cut.
  const rows = prepareRows(parts, scale, { stacked: true, ...(kind !== 'bars' && { gaps, stepMs }) })
  return series.map((part) => {
    const index = parts.indexOf(part)
    if (index < 0) return linePoints(part)
    return rows.map(({ ms, position: place, values }) => ({
      x: place,
      y: values[index] ?? null,
      ...(kind === 'bars' && { endX: scale.positionOf(ms + (stepMs ?? 0)) }),
    }))
  })
}

function stepPoints({ points }: ChartSeries, { scale, widthPx, gaps, endMs = scale.span.toMs }: LineOptions) {
  return prepareSteps(points, { scale, widthPx, gaps, endMs }).flatMap((run): LinePoint[] => [
    ...run.flatMap(({ fromPx, toPx, value, low, high }) => [
      ...(low === high ? [value] : [low, high, value]).map((y) => ({ x: fromPx / widthPx, y })),
      { x: toPx / widthPx, y: value },
    ]),
    { x: (run.at(-1)?.toPx ?? 0) / widthPx, y: null },
  ])
}

/** Drops off-plot points, which must not affect the value axis. One stays beyond each edge, so lines reach the edge. */
function visible(points: readonly LinePoint[]): readonly LinePoint[] {
  return points.filter(({ x, endX }, at) => (endX ?? points[at + 1]?.x ?? x) >= 0 && (points[at - 1]?.x ?? x) <= 1)
}

/** Returns the positions at which the visible bars of a bar chart begin. */
export function barStarts({ lines }: PreparedLines): readonly number[] {
  const isVisible = ({ y }: LinePoint) => [y ?? 0].flat().some((value) => value > 0)
  return lines.flatMap(({ points }) => points.filter(isVisible).map(({ x }) => x))
}
