import type { XScale } from './xScale'

/**
 * From the API's series to what a chart draws: rows by place, cut at gaps, stacked where asked. Pure; the chart
 * components only draw. Missing stays missing: a null never becomes a zero, also not inside a stack.
 */

export type ChartKind = 'line' | 'area' | 'stacked' | 'step' | 'bars'

export type LineStyle = 'solid' | 'dashed' | 'dotted'

export interface ChartSeries {
  /** Stable over time: keeps the colour and stands in the URL when isolated. */
  readonly id: string
  readonly name: string
  readonly points: readonly (readonly [ms: number, value: number | null])[]
  /** A CSS colour: `var(--chart-1)`. */
  readonly color: string
  readonly style?: LineStyle | undefined
  /** A value holds until the next point, however far that is; otherwise points are samples. */
  readonly holds?: true | undefined
}

/** `[epoch ms, value]`; the value holds until the next one, null where there is none. */
export type StepPoint = readonly [ms: number, value: number | null]

/** Drawn from `fromMs` to `toMs`, hatched, with its reason in words. */
export interface ChartGap {
  readonly fromMs: number
  readonly toMs: number
  readonly reason: string
  /** before: the record had not begun; nothing is missing, so it is not hatched. */
  readonly kind?: 'before' | undefined
}

export interface ChartRow {
  readonly ms: number
  readonly place: number
  /** One entry a series, in order: a value, or bottom and top of its part of the stack; null where nothing is. */
  readonly values: readonly (number | readonly [number, number] | null)[]
}

/** No chart draws more series than this: the rest belong into "other", and the legend says so. */
export const MAX_SERIES = 25

export const seriesColors = [1, 2, 3, 4, 5, 6, 7, 8].map((n) => `var(--chart-${n})`)
const styles: readonly LineStyle[] = ['solid', 'dashed', 'dotted']

/** The colour and line style of the n-th series or member: given in order, so that they stay on every screen. */
export function seriesLook(index: number): { readonly color: string; readonly style: LineStyle } {
  return {
    color: seriesColors[index % seriesColors.length] ?? 'var(--chart-other)',
    style: styles[index % styles.length] ?? 'solid',
  }
}

const inGap = (ms: number, gaps: readonly ChartGap[]) => gaps.some((gap) => ms > gap.fromMs && ms < gap.toMs)

export interface PrepareOptions {
  readonly stacked?: boolean | undefined
  readonly gaps?: readonly ChartGap[] | undefined
}

export function prepareRows(series: readonly ChartSeries[], scale: XScale, options: PrepareOptions = {}): ChartRow[] {
  const shown = series.slice(0, MAX_SERIES)
  const gaps = options.gaps ?? []
  const byMoment = new Map<number, (number | null)[]>()
  shown.forEach((one, index) => {
    for (const [ms, value] of one.points) {
      let row = byMoment.get(ms)
      if (row === undefined) {
        row = shown.map(() => null)
        byMoment.set(ms, row)
      }
      row[index] = value
    }
  })
  // A line must stop at a gap's edge, also when no point fell into it: an empty row in the middle cuts it.
  for (const gap of gaps) {
    const middle = (gap.fromMs + gap.toMs) / 2
    if (!byMoment.has(middle))
      byMoment.set(
        middle,
        shown.map(() => null),
      )
  }
  return [...byMoment.entries()]
    .sort(([a], [b]) => a - b)
    .map(([ms, values]) => ({
      ms,
      place: scale.place(ms),
      values: inGap(ms, gaps) ? values.map(() => null) : options.stacked === true ? stack(values) : values,
    }))
}

/** Bottom and top for each; a moment at which nothing at all was measured stays empty. */
function stack(values: readonly (number | null)[]): (readonly [number, number] | null)[] {
  if (values.every((value) => value === null)) return values.map(() => null)
  let bottom = 0
  return values.map((value) => {
    const top = bottom + (value ?? 0)
    const part = [bottom, top] as const
    bottom = top
    return part
  })
}

/** The value of a series at a moment: its newest point at or before it, if that is not older than `reachMs`. */
export function valueAt(series: ChartSeries, ms: number, reachMs: number): number | null {
  const { points } = series
  let low = 0
  let high = points.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    if ((points[middle]?.[0] ?? Infinity) <= ms) low = middle + 1
    else high = middle - 1
  }
  const point = points[high]
  return point === undefined || ms - point[0] > reachMs ? null : point[1]
}

/** The step in which recording starts begins before it, and has values. */
export const gapsOfSamples = (gaps: readonly ChartGap[]) => gaps.filter(({ kind }) => kind !== 'before')

/** Three scrapes. */
const CURRENT_MS = 15_000

/** The newest value, unless the series has stopped before the end of the range. */
function currentValue({ points }: ChartSeries): number | null {
  const at = points.findLastIndex(([, value]) => value !== null)
  const [atMs = 0, value = null] = points[at] ?? []
  return points.length - at <= 3 || (points.at(-1)?.[0] ?? 0) - atMs <= CURRENT_MS ? value : null
}

/** A sample older than this many steps is not the value at a time any more. */
const REACH_STEPS = 3

/** The value nearest to a time, or the newest value if `ms` is null. Null if nothing was measured then. */
export function readingOf(series: ChartSeries, ms: number | null, gaps: readonly ChartGap[]): number | null {
  if (ms === null) return series.holds === true ? (series.points.at(-1)?.[1] ?? null) : currentValue(series)
  if (inGap(ms, series.holds === true ? gaps : gapsOfSamples(gaps))) return null
  if (series.holds === true) return valueAt(series, ms, Number.POSITIVE_INFINITY)
  // A missing value is a null point, so only the end of a series needs a limit.
  const [beforeMs = 0, lastMs = beforeMs] = series.points.slice(-2).map(([at]) => at)
  if (ms >= lastMs) return valueAt(series, ms, (lastMs - beforeMs) * REACH_STEPS)
  const next = series.points.findIndex(([at]) => at > ms)
  const [before, after] = [series.points[next - 1], series.points[next]]
  if (before === undefined || after === undefined) return null
  return (ms - before[0] <= after[0] - ms ? before : after)[1]
}

/** The newest value that is not missing. */
export const newestValue = ({ points }: ChartSeries): number | null =>
  points.findLast(([, value]) => value !== null)?.[1] ?? null

const roundStepsMs = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400].map(
  (s) => s * 1000,
)

/** The step to ask the API for: a round one, about `points` over the span (300 to 600 are plenty for a chart). */
export function stepForSpan(spanMs: number, points = 300): number {
  return roundStepsMs.find((step) => spanMs / step <= points) ?? 86_400_000
}
