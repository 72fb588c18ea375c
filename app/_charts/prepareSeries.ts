import { dayMs } from '@/lib/core/time/lengths'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { partsOfBucket } from './buckets'
import type { XScale } from './xScale'

/**
 * Converts API series to the rows that a chart draws. Rows are cut at gaps and optionally stacked. A time without any
 * value stays null and is never drawn as zero.
 */

export type ChartKind = 'line' | 'area' | 'stacked' | 'step' | 'bars'

export type LineStyle = 'solid' | 'dashed' | 'dotted'

export interface ChartSeries {
  /** A stable ID. It determines the colour, and appears in the URL when the user shows only this series. */
  readonly id: string
  readonly name: string
  readonly points: readonly (readonly [ms: number, value: number | null])[]
  /** A CSS colour, such as `var(--chart-1)`. */
  readonly color: string
  readonly style?: LineStyle | undefined
  /** The length of the bucket that starts at each point. It defaults to the chart's. Without one, a point is a moment. */
  readonly stepMs?: number | undefined
  /** If true, each value stays in effect until the next point. */
  readonly holds?: true | undefined
  /** In a stacked chart, draws the series as a line over the stack. */
  readonly isOverlay?: true | undefined
  /** The text next to the name of a stacked series in the legend, such as its share. */
  readonly note?: string | undefined
}

/** The value stays in effect until the next point. Null means that there is no value. */
export type StepPoint = readonly [ms: number, value: number | null]

/** An interval without data. It is drawn hatched and labelled with its reason. */
export interface ChartGap {
  readonly fromMs: number
  readonly toMs: number
  readonly reason: string
  /** `before` marks time outside the recording. No data is missing there, so it is not hatched. */
  readonly kind?: 'before' | undefined
  /** The time at which the recording starts or ends, if that is not `toMs`. */
  readonly boundaryMs?: number
}

export interface ChartRow {
  readonly ms: number
  readonly position: number
  /** One entry per series: its value, the bottom and top of its part of a stack, or null. */
  readonly values: readonly (number | readonly [number, number] | null)[]
}

/** The maximum number of series in a chart. Callers should combine the rest into "other". */
export const MAX_SERIES = 25

export const seriesColors = [1, 2, 3, 4, 5, 6, 7, 8].map((n) => `var(--chart-${n})`)
const styles: readonly LineStyle[] = ['solid', 'dashed', 'dotted']

/** The colour and line style of a series or member. They depend only on the index, so they match across screens. */
export function seriesAppearance(index: number): { readonly color: string; readonly style: LineStyle } {
  return {
    color: seriesColors[index % seriesColors.length] ?? 'var(--chart-other)',
    style: styles[index % styles.length] ?? 'solid',
  }
}

const inGap = (ms: number, gaps: readonly ChartGap[]) => gaps.some((gap) => ms > gap.fromMs && ms < gap.toMs)

export interface PrepareOptions {
  readonly stacked?: boolean | undefined
  readonly gaps?: readonly ChartGap[] | undefined
  /** Draws each point over its bucket. */
  readonly stepMs?: number | undefined
}

/** A bucket without neighbours is drawn as a dot if it takes less than this share of the plot. */
const MIN_BUCKET_SHARE = 0.01

export function prepareRows(
  series: readonly Pick<ChartSeries, 'points'>[],
  scale: XScale,
  options: PrepareOptions = {},
): ChartRow[] {
  const shown = series.slice(0, MAX_SERIES)
  const gaps = options.gaps ?? []
  const rowsByTime = new Map<number, (number | null)[]>()
  shown.forEach((one, index) => {
    for (const [ms, value] of one.points) {
      let row = rowsByTime.get(ms)
      if (row === undefined) {
        row = shown.map(() => null)
        rowsByTime.set(ms, row)
      }
      row[index] = value
    }
  })
  const empty = shown.map(() => null)
  const rows = [
    ...[...rowsByTime].flatMap(([ms, values]) =>
      spansOfPoint(ms, options.stepMs, scale.span, gaps).map((span) => ({ ...span, values })),
    ),
    // An empty row in the middle of each gap breaks the line, even if no point falls into the gap.
    ...gapsOfSamples(gaps).map((gap) => ({ fromMs: middleOf(gap), toMs: middleOf(gap), values: empty })),
  ].sort((a, b) => middleOf(a) - middleOf(b))
  const hasValue = (at: number) => rows[at]?.values.some((value) => value !== null) === true
  return rows.flatMap((row, at) => {
    const startsLine = !hasValue(at - 1)
    const endsLine = !hasValue(at + 1)
    const share = scale.positionOf(row.toMs) - scale.positionOf(row.fromMs)
    // A line passes through the middle of each bucket, and reaches the outer edges of its first and last one.
    const hasEdges = hasValue(at) && share > (startsLine && endsLine ? MIN_BUCKET_SHARE : 0)
    const times = [
      ...(hasEdges && startsLine ? [row.fromMs] : []),
      middleOf(row),
      ...(hasEdges && endsLine ? [row.toMs] : []),
    ]
    const values = options.stacked === true ? stack(row.values) : row.values
    return times.map((ms) => ({ ms, position: scale.positionOf(ms), values }))
  })
}

const middleOf = ({ fromMs, toMs }: TimeSpan) => (fromMs + toMs) / 2

/** Returns the times over which a point is drawn. Only a sample from Prometheus can be wholly outside the recording. */
function spansOfPoint(ms: number, stepMs: number | undefined, plot: TimeSpan, gaps: readonly ChartGap[]): TimeSpan[] {
  if (stepMs === undefined) return inGap(ms, gapsOfSamples(gaps)) ? [] : [{ fromMs: ms, toMs: ms }]
  const recorded = partsOfBucket(ms, stepMs, plot, gaps)
  return recorded.length > 0 ? recorded : partsOfBucket(ms, stepMs, plot, gapsOfSamples(gaps))
}

/** Returns the bottom and top of each part. If all values are missing, all parts are null. */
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

/** Returns the latest value at or before a time, unless it is older than `reachMs`. */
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

/** Returns the gaps in which samples must be hidden. A `before` gap is not one, because Prometheus can fill it. */
const gapsOfSamples = (gaps: readonly ChartGap[]) => gaps.filter(({ kind }) => kind !== 'before')

/** A value counts as current for this long, which is three scrape intervals. */
const CURRENT_MS = 15_000

/** The newest value, unless the series has stopped before the end of the range. */
function currentValue({ points }: ChartSeries): number | null {
  const at = points.findLastIndex(([, value]) => value !== null)
  const [atMs = 0, value = null] = points[at] ?? []
  // The newest bucket may have had no scrape yet.
  return points.length - at <= 2 || (points.at(-1)?.[0] ?? 0) - atMs <= CURRENT_MS ? value : null
}

/** The last sample of a series is shown for at most this many sample intervals after its time. */
const REACH_STEPS = 3

/** The value of the bucket or the sample nearest to a time, or the newest value if `ms` is null. Null if nothing was measured then. */
export function readingOf(series: ChartSeries, ms: number | null, gaps: readonly ChartGap[]): number | null {
  if (ms === null) return series.holds === true ? (series.points.at(-1)?.[1] ?? null) : currentValue(series)
  if (inGap(ms, series.holds === true ? gaps : gapsOfSamples(gaps))) return null
  if (series.holds === true) return valueAt(series, ms, Number.POSITIVE_INFINITY)
  const own = series.points.findLast(([at]) => at <= ms)
  if (own !== undefined && ms < own[0] + (series.stepMs ?? 0)) return own[1]
  // Apply `REACH_STEPS` only after the last point. Before it, null points already mark the missing values.
  const [beforeMs = 0, lastMs = beforeMs] = series.points.slice(-2).map(([at]) => at)
  if (ms >= lastMs) return valueAt(series, ms, (lastMs - beforeMs) * REACH_STEPS)
  const next = series.points.findIndex(([at]) => at > ms)
  const [before, after] = [series.points[next - 1], series.points[next]]
  if (before === undefined || after === undefined) return null
  return (ms - before[0] <= after[0] - ms ? before : after)[1]
}

export const newestValue = ({ points }: ChartSeries): number | null =>
  points.findLast(([, value]) => value !== null)?.[1] ?? null

const roundStepsMs = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400].map(
  (s) => s * 1000,
)

/** Returns the smallest round query step that gives at most `points` points. A chart needs 300 to 600. */
export function stepForSpan(spanMs: number, points = 300): number {
  return roundStepsMs.find((step) => spanMs / step <= points) ?? dayMs
}
