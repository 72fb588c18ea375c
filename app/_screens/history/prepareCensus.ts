import type { ChartSeries } from '@/app/_charts/prepareSeries'
import { formatCount } from '@/app/_client/format'
import type { Change, SeriesResponse } from '@/lib/contract'

/** Counts the changes in a time range by category, in total and per time bucket. */

export const sorts = ['spec', 'metadata', 'delete', 'status', 'heartbeat', 'none'] as const
export type Sort = (typeof sorts)[number]

/** Deletions are the most notable changes, so they have their own category regardless of significance. */
export const sortOf = (change: Pick<Change, 'op' | 'significance'>): Sort =>
  change.op === 'delete' ? 'delete' : change.significance

export const sortColors: Readonly<Record<Sort, string>> = {
  spec: 'var(--text-2)',
  metadata: 'var(--chart-other)',
  delete: 'var(--critical-mark)',
  status: 'color-mix(in srgb, var(--chart-other) 55%, var(--panel))',
  heartbeat: 'color-mix(in srgb, var(--chart-other) 32%, var(--panel))',
  none: 'color-mix(in srgb, var(--chart-other) 18%, var(--panel))',
}

export interface Census {
  readonly total: number
  readonly counts: Readonly<Record<Sort, number>>
  readonly series: readonly ChartSeries[]
  /** False if only the newest changes, back to `fromMs`, were counted. */
  readonly complete: boolean
  readonly fromMs: number
}

const noCounts = (): Record<Sort, number> => ({ spec: 0, metadata: 0, delete: 0, status: 0, heartbeat: 0, none: 0 })

export interface Buckets {
  readonly stepMs: number
  readonly fromMs: number
}

/** Counts individual changes. Pass false for `complete` if there are older changes that are not loaded. */
export function censusOf(changes: readonly Change[], { stepMs, fromMs }: Buckets, complete: boolean): Census {
  const counts = noCounts()
  const buckets = new Map<number, Record<Sort, number>>()
  let total = 0
  for (const change of changes) {
    const ms = Date.parse(change.at)
    if (ms < fromMs) continue
    const start = Math.floor(ms / stepMs) * stepMs
    const bucket = buckets.get(start) ?? noCounts()
    buckets.set(start, bucket)
    bucket[sortOf(change)] += 1
    counts[sortOf(change)] += 1
    total += 1
  }
  const starts = [...buckets.keys()].sort((a, b) => a - b)
  const last = changes[changes.length - 1]
  return {
    total,
    counts,
    series: seriesOf(counts, (sort) => starts.map((ms) => [ms, buckets.get(ms)?.[sort] ?? 0] as const)),
    complete,
    fromMs: complete || last === undefined ? fromMs : Math.max(fromMs, Date.parse(last.at)),
  }
}

/** Uses the server's totals by significance. They are exact at any volume, but do not count deletions separately. */
export function censusOfActivity(answer: SeriesResponse, shown: readonly string[] | null, fromMs: number): Census {
  const counts = noCounts()
  const points = new Map<Sort, readonly (readonly [number, number | null])[]>()
  for (const one of answer.series) {
    const sort = sorts.find((known) => known === one.labels.significance)
    if (sort === undefined || (shown !== null && !shown.includes(sort))) continue
    points.set(sort, one.points)
    counts[sort] = sumOf(one.points)
  }
  const total = sorts.reduce((sum, sort) => sum + counts[sort], 0)
  return { total, counts, series: seriesOf(counts, (sort) => points.get(sort) ?? []), complete: true, fromMs }
}

function seriesOf(
  counts: Readonly<Record<Sort, number>>,
  pointsOf: (sort: Sort) => ChartSeries['points'],
): readonly ChartSeries[] {
  return sorts
    .filter((sort) => counts[sort] > 0)
    .map((sort) => ({
      id: sort,
      name: countWords(sort, counts[sort]),
      color: sortColors[sort],
      points: pointsOf(sort),
    }))
}

const sumOf = (points: readonly (readonly [number, number | null])[]) =>
  points.reduce((sum, [, value]) => sum + (value ?? 0), 0)

const noise: ReadonlySet<string> = new Set(['status', 'heartbeat', 'none'])

/** Counts the writes that the default view hides. */
export function hiddenNoise(answer: SeriesResponse | undefined): number | null {
  if (answer === undefined) return null
  return answer.series
    .filter(({ labels }) => noise.has(labels.significance ?? ''))
    .reduce((sum, { points }) => sum + sumOf(points), 0)
}

/** Formats "38 changes" or "1,000+ changes". */
export function totalWords({ total, complete }: Pick<Census, 'total' | 'complete'>): string {
  return `${formatCount(total)}${complete ? '' : '+'} ${total === 1 && complete ? 'change' : 'changes'}`
}

const sortWords: Readonly<Record<Sort, string>> = {
  spec: 'spec',
  metadata: 'metadata',
  delete: 'deletes',
  status: 'status',
  heartbeat: 'heartbeat',
  none: 'no change',
}

export function countWords(sort: Sort, count: number): string {
  return `${formatCount(count)} ${sort === 'delete' && count === 1 ? 'delete' : sortWords[sort]}`
}

/** Renames the series to the labels that plain keys use. */
export const inPlainWords = (series: readonly ChartSeries[]): ChartSeries[] =>
  series.map((one) => ({ ...one, name: one.name.replace('spec', 'config').replace('metadata', 'event') }))
