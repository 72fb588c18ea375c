import type { ChartGap, StepPoint } from './prepareSeries'
import type { XScale } from './xScale'

/**
 * Converts step points to the segments of a step line, cut at gaps and at the plot's edges. Segments narrower than a
 * pixel are merged into one column from their lowest to their highest value. This bounds the size of the path without
 * losing spikes. Wider segments keep their exact position.
 */

/** Positions are in pixels from the left edge. Within a run, each segment begins where the previous one ends. */
export interface StepSegment {
  readonly fromPx: number
  readonly toPx: number
  /** The value at the end of the segment. `low` and `high` are the extremes of the merged values. */
  readonly value: number
  readonly low: number
  readonly high: number
}

/** Consecutive segments that are drawn without a break. */
export type StepRun = readonly StepSegment[]

export interface StepOptions {
  readonly scale: XScale
  readonly widthPx: number
  readonly gaps?: readonly ChartGap[] | undefined
  /** The end of the data: the present, or the end of history. */
  readonly endMs: number
}

/** Segments narrower than this share a column. */
const COLUMN_PX = 1

interface ValueInterval {
  readonly fromMs: number
  readonly toMs: number
  readonly value: number
}

export function prepareSteps(points: readonly StepPoint[], options: StepOptions): readonly StepRun[] {
  const { scale, widthPx } = options
  const runs: StepSegment[][] = []
  let run: StepSegment[] = []
  let lastMs = Number.NaN
  for (const { fromMs, toMs, value } of valueIntervals(points, options)) {
    if (fromMs !== lastMs) {
      run = []
      runs.push(run)
    }
    lastMs = toMs
    appendSegment(run, scale.positionOf(fromMs) * widthPx, scale.positionOf(toMs) * widthPx, value)
  }
  return runs
}

/** Appends a segment. It is merged with the previous one if they have the same value or fit in one column. */
function appendSegment(run: StepSegment[], fromPx: number, toPx: number, value: number): void {
  const last = run[run.length - 1]
  if (last !== undefined && last.value === value && last.low === value && last.high === value) {
    run[run.length - 1] = { ...last, toPx }
    return
  }
  if (last !== undefined && toPx - last.fromPx < COLUMN_PX) {
    const low = Math.min(last.low, value)
    run[run.length - 1] = { fromPx: last.fromPx, toPx, value, low, high: Math.max(last.high, value) }
    return
  }
  run.push({ fromPx, toPx, value, low: value, high: value })
}

/** Yields the intervals of constant value, excluding gaps, null values and anything outside the plot. */
function* valueIntervals(points: readonly StepPoint[], options: StepOptions): Generator<ValueInterval> {
  const { span } = options.scale
  const gaps = options.gaps ?? []
  const endMs = Math.min(span.toMs, options.endMs)
  for (let i = 0; i < points.length; i++) {
    const point = points[i]
    if (point === undefined || point[1] === null || point[0] >= endMs) continue
    const fromMs = Math.max(span.fromMs, point[0])
    const toMs = Math.min(endMs, points[i + 1]?.[0] ?? endMs)
    if (toMs <= fromMs) continue
    yield* outsideGaps({ fromMs, toMs, value: point[1] }, gaps)
  }
}

function* outsideGaps(interval: ValueInterval, gaps: readonly ChartGap[]): Generator<ValueInterval> {
  let { fromMs } = interval
  for (const gap of gaps) {
    if (gap.toMs <= fromMs || gap.fromMs >= interval.toMs) continue
    if (gap.fromMs > fromMs) yield { ...interval, fromMs, toMs: gap.fromMs }
    fromMs = Math.max(fromMs, gap.toMs)
  }
  if (fromMs < interval.toMs) yield { ...interval, fromMs }
}

export interface StepPaths {
  readonly line: string
  readonly area: string
}

const round = (px: number) => Math.round(px * 10) / 10

/** Builds SVG paths. `y` maps a value to pixels from the top, and `basePx` is the baseline of the area. */
export function stepPaths(runs: readonly StepRun[], y: (value: number) => number, basePx: number): StepPaths {
  let line = ''
  let area = ''
  for (const run of runs) {
    const first = run[0]
    const last = run[run.length - 1]
    if (first === undefined || last === undefined) continue
    let path = `M${round(first.fromPx)} ${round(y(first.low))}`
    for (const { fromPx, toPx, value, low, high } of run) {
      path += `H${round(fromPx)}`
      if (low !== high) path += `V${round(y(low))}V${round(y(high))}`
      path += `V${round(y(value))}H${round(toPx)}`
    }
    line += path
    area += `${path}V${round(basePx)}H${round(first.fromPx)}Z`
  }
  return { line, area }
}
