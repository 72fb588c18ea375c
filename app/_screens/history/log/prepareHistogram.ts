import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatCount, plural } from '@/app/_client/format'
import type { Change, SeriesResponse } from '@/lib/contract'
import { typeLabel } from '@/lib/format/changeLabels'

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
  /** True if whole buckets were counted, which can reach beyond the range. */
  readonly isRounded?: boolean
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
}

/** Counts individual changes. Pass false for `complete` if there are older changes that are not loaded. */
export function histogramOfChanges(
  changes: readonly Pick<Change, 'at' | 'op' | 'significance'>[],
  { stepMs, fromMs }: Buckets,
  complete: boolean,
): ChangeHistogram {
  const counts = noCounts()
  const buckets = new Map<number, Record<ChangeCategory, number>>()
  let total = 0
  for (const change of changes) {
    const ms = Date.parse(change.at)
    if (ms < fromMs) continue
    const start = Math.floor(ms / stepMs) * stepMs
    const bucket = buckets.get(start) ?? noCounts()
    buckets.set(start, bucket)
    bucket[categoryOf(change)] += 1
    counts[categoryOf(change)] += 1
    total += 1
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
  activity: SeriesResponse,
  shown: readonly string[] | null,
  fromMs: number,
): ChangeHistogram {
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
    isRounded: true,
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

/** Whether the server's totals count the requested range. Retention can remove them, or leave only wider buckets. */
export const countsRange = (activity: SeriesResponse | undefined): activity is SeriesResponse =>
  activity !== undefined && activity.removedBefore === undefined && activity.widenedToMs === undefined

/** Counts the writes that the default view hides. */
export function countHiddenNoise(activity: SeriesResponse | undefined): number | null {
  if (!countsRange(activity)) return null
  return activity.series
    .filter(({ labels }) => noise.has(labels.significance ?? ''))
    .reduce((sum, { points }) => sum + sumOf(points), 0)
}

/** Formats "38 changes" or "1,000+ changes". */
export function formatTotal({
  total,
  complete,
  isRounded,
}: Pick<ChangeHistogram, 'total' | 'complete' | 'isRounded'>): string {
  return `${isRounded ? 'About ' : ''}${formatCount(total)}${complete ? '' : '+'} ${total === 1 && complete ? 'change' : 'changes'}`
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
