import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatCount, plural } from '@/app/_client/format'
import type { Change, ResponseOf } from '@/lib/contract'
import { hasCaveat } from '@/lib/contract/plain'
import { groupBy } from '@/lib/core/groupBy'
import { typeLabel } from '@/lib/format/changeLabels'
import { widenedRange } from '@/lib/format/countRates'

/** Counts the changes in a time range by category, in total and per time bucket. */

export const changeCategories = ['spec', 'metadata', 'delete', 'status', 'heartbeat', 'none'] as const
export type ChangeCategory = (typeof changeCategories)[number]

/** Deletions are the most notable changes, so they have their own category regardless of significance. */
export const categoryOf = (change: Pick<Change, 'op' | 'significance'>): ChangeCategory =>
  change.op === 'delete' ? 'delete' : change.significance

export const categoryColors: Readonly<Record<ChangeCategory, string>> = {
  spec: 'var(--text-2)',
  metadata: 'var(--chart-other)',
  delete: 'var(--critical-mark)',
  status: 'color-mix(in srgb, var(--chart-other) 55%, var(--panel))',
  heartbeat: 'color-mix(in srgb, var(--chart-other) 32%, var(--panel))',
  none: 'color-mix(in srgb, var(--chart-other) 18%, var(--panel))',
}

export interface ChangeHistogram {
  readonly total: number
  readonly counts: Readonly<Record<ChangeCategory, number>>
  readonly series: readonly ChartSeries[]
  /** False if only the newest changes, back to `fromMs`, were counted. */
  readonly complete: boolean
  /** True if it can differ from the list, which has exactly the range, and also the keys that a resync found. */
  readonly isRounded?: boolean
  /** True if the range ends among changes that were not observed. All of them are counted. */
  readonly isUpperBound?: boolean
  readonly fromMs: number
}

const noCounts = (): Record<ChangeCategory, number> => ({
  spec: 0,
  metadata: 0,
  delete: 0,
  status: 0,
  heartbeat: 0,
  none: 0,
})

export interface Buckets {
  readonly stepMs: number
  readonly fromMs: number
  readonly toMs: number
}

type Counted = ResponseOf<'changeTimes'>['items'][number]

/** Changes that were not observed are spread over their interval, so that they draw no spike at a restart. */
function timesOf(changes: readonly Counted[], range: Buckets): number[] {
  const intervals = groupBy(changes, ({ writtenBetween }) => writtenBetween?.from)
  const placed = new Map<string, number>()
  const within = (time: string) => Math.max(range.fromMs, Math.min(range.toMs, Date.parse(time)))
  return changes.map(({ at, writtenBetween: interval, changes: count }) => {
    if (interval === undefined) return count === undefined ? Date.parse(at) : within(at)
    const newer = placed.get(interval.from) ?? 0
    placed.set(interval.from, newer + 1)
    const share = (newer + 0.5) / (intervals.get(interval.from)?.length ?? 1)
    return within(interval.to) - share * (within(interval.to) - within(interval.from))
  })
}

/** Counts individual changes. Pass false for `complete` if there are older changes that are not loaded. */
export function histogramOfChanges(changes: readonly Counted[], range: Buckets, complete: boolean): ChangeHistogram {
  const { stepMs, fromMs } = range
  const times = timesOf(changes, range)
  const counts = noCounts()
  const buckets = new Map<number, Record<ChangeCategory, number>>()
  let total = 0
  for (const [at, change] of changes.entries()) {
    const ms = times[at] ?? 0
    const count = change.changes ?? 1
    if (ms < fromMs) continue
    const start = Math.floor(ms / stepMs) * stepMs
    const bucket = buckets.get(start) ?? noCounts()
    buckets.set(start, bucket)
    bucket[categoryOf(change)] += count
    counts[categoryOf(change)] += count
    total += count
  }
  const starts = [...buckets.keys()].sort((a, b) => a - b)
  const last = changes[changes.length - 1]
  return {
    total,
    counts,
    series: seriesOf(counts, (category) => starts.map((ms) => [ms, buckets.get(ms)?.[category] ?? 0] as const)),
    complete,
    fromMs: complete || last === undefined ? fromMs : Math.max(fromMs, Date.parse(last.at)),
  }
}

/** Uses the server's totals by significance. They cover any volume, but do not count deletions separately. */
export function histogramOfActivity(
  activity: ResponseOf<'activity'>,
  shown: readonly string[] | null,
  fromMs: number,
  spanMs: number,
): ChangeHistogram {
  const { counted } = activity
  const counts = noCounts()
  const points = new Map<ChangeCategory, readonly (readonly [number, number | null])[]>()
  for (const one of activity.series) {
    const category = changeCategories.find((known) => known === one.labels.significance)
    if (category === undefined || (shown !== null && !shown.includes(category))) continue
    points.set(category, one.points)
    counts[category] = sumOf(one.points)
  }
  const total = changeCategories.reduce((sum, category) => sum + counts[category], 0)
  return {
    total,
    counts,
    series: seriesOf(counts, (category) => points.get(category) ?? []),
    complete: true,
    isRounded: !counted || activity.caveats.length > 0 || Date.parse(counted.to) - Date.parse(counted.from) > spanMs,
    fromMs,
  }
}

function seriesOf(
  counts: Readonly<Record<ChangeCategory, number>>,
  pointsOf: (category: ChangeCategory) => ChartSeries['points'],
): readonly ChartSeries[] {
  return changeCategories
    .filter((category) => counts[category] > 0)
    .map((category) => ({
      id: category,
      name: formatCategoryCount(category, counts[category]),
      color: categoryColors[category],
      points: pointsOf(category),
    }))
}

const sumOf = (points: readonly (readonly [number, number | null])[]) =>
  points.reduce((sum, [, value]) => sum + (value ?? 0), 0)

const noise: ReadonlySet<string> = new Set(['status', 'heartbeat', 'none'])

/**
 * Whether the server's totals count the requested range. Retention can remove them, or leave only wider buckets.
 * They also have only a share of the changes that were not observed at an end of the range.
 */
export const countsRange = (
  activity: ResponseOf<'activity'> | undefined,
  spanMs: number,
): activity is ResponseOf<'activity'> =>
  activity !== undefined &&
  activity.maxTotal === undefined &&
  !hasCaveat(activity, 'expired') &&
  widenedRange(activity, spanMs) === null

/** Counts the writes that the default view hides. */
export function countHiddenNoise(activity: ResponseOf<'activity'> | undefined, spanMs: number): number | null {
  if (!countsRange(activity, spanMs)) return null
  return activity.series
    .filter(({ labels }) => noise.has(labels.significance ?? ''))
    .reduce((sum, { points }) => sum + sumOf(points), 0)
}

/** Formats "38 changes" or "1,000+ changes". */
export function formatTotal({
  total,
  complete,
  isRounded,
  isUpperBound,
}: Pick<ChangeHistogram, 'total' | 'complete' | 'isRounded' | 'isUpperBound'>): string {
  return `${isUpperBound && complete && total > 0 ? 'Up to ' : isRounded ? 'About ' : ''}${formatCount(total)}${complete ? '' : '+'} ${total === 1 && complete ? 'change' : 'changes'}`
}

function formatCategoryCount(category: ChangeCategory, count: number, isPlainKey = false): string {
  const label = typeLabel(category, { isPlainKey })
  return category === 'delete' ? plural(count, label) : `${formatCount(count)} ${label}`
}

/** Returns the series with the labels for keys that are not Kubernetes objects. */
export const withPlainKeyLabels = ({ series, counts }: ChangeHistogram): ChartSeries[] =>
  series.map((one) =>
    one.id === 'metadata' ? { ...one, name: formatCategoryCount(one.id, counts.metadata, true) } : one,
  )
