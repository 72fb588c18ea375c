import { type ChartSeries, seriesColors } from '@/app/_charts/prepareSeries'
import { formatCount, formatDuration, formatTimestampShort } from '@/app/_client/format'
import type { Caveat, ResponseOf } from '@/lib/contract'
import { ratesOfCounts } from '@/lib/format/countRates'

/** A series of the stacked activity chart. The largest series is at the bottom of the stack. */
export interface ActivitySeries extends ChartSeries {
  /** Sum over the range, in the API's unit. */
  readonly total: number
  readonly isOther: boolean
}

/** For each grouping, the name of the series for changes that belong to no group, such as those without a namespace. */
const unnamed: Readonly<Record<string, string>> = {
  resource: 'no resource',
  namespace: 'no namespace',
  manager: 'author unknown',
}

/** Converts counts per bucket to rates per second. */
export function prepareActivity(response: ResponseOf<'activity'> | undefined, by: string): readonly ActivitySeries[] {
  if (response === undefined) return []
  const rows = response.series.map((one): ActivitySeries => {
    const isOther = one.labels.other === 'true'
    const label = one.labels[by] ?? ''
    return {
      id: isOther ? '__other' : label,
      name: isOther ? otherName(response) : label === '' ? (unnamed[by] ?? 'none') : label,
      isOther,
      total: one.points.reduce((sum, [, value]) => sum + (value ?? 0), 0),
      color: '',
      style: 'solid',
      points: ratesOfCounts(response, one.points),
    }
  })
  const named = rows.filter((row) => !row.isOther).sort((a, b) => b.total - a.total)
  const colors = colorsByName(named.map(({ id }) => id))
  const coloured = named.map((row) => ({ ...row, color: colors.get(row.id) ?? 'var(--chart-1)' }))
  const rest = rows.filter((row) => row.isOther && row.total > 0)
  return [...coloured, ...rest.map((row) => ({ ...row, color: 'var(--chart-other)' }))]
}

/** Picks each colour from a hash of the name, so that it is stable across visits. A collision takes the next colour. */
function colorsByName(names: readonly string[]): Map<string, string | undefined> {
  const colors = new Map<string, string | undefined>()
  for (const name of names.toSorted()) {
    const start = [...name].reduce((sum, char) => sum + char.charCodeAt(0), 0) % seriesColors.length
    const preferred = [...seriesColors.slice(start), ...seriesColors.slice(0, start)]
    const taken = [...colors.values()]
    colors.set(name, preferred.find((color) => !taken.includes(color)) ?? preferred[0])
  }
  return colors
}

/** The time up to which retention removed changes of any class, so that counts are lower bounds. */
export function prunedUntilMs(response: { readonly caveats: readonly Caveat[] } | undefined): number | undefined {
  const removals = response?.caveats.filter(({ kind }) => kind === 'retention' || kind === 'expired') ?? []
  return removals.length === 0 ? undefined : Math.max(...removals.map(({ to }) => Date.parse(to ?? '')))
}

function otherName(response: ResponseOf<'activity'>): string {
  const hidden = (response.total ?? 0) - response.series.filter((one) => one.labels.other !== 'true').length
  if (prunedUntilMs(response) !== undefined) return 'other and removed keys'
  return hidden > 0 ? `other, ${formatCount(hidden)}` : 'other'
}

/** Formats "8 of 64 shown, the rest as other". */
export function formatShownCount(
  series: readonly ActivitySeries[],
  response: ResponseOf<'activity'> | undefined,
): string {
  const named = series.filter((row) => !row.isOther).length
  const total = response?.total ?? named
  return total > named ? `${named} of ${formatCount(total)} shown, the rest as other` : `all ${total} shown`
}

/** Returns the start of the bucket at the cursor, or else of the newest one that has a rate. */
export function shownBucketMs(series: readonly ActivitySeries[], cursorMs: number | null): number | null {
  const points = series[0]?.points ?? []
  if (cursorMs === null)
    return points.findLast((_, at) => series.some((row) => row.points[at]?.[1] != null))?.[0] ?? null
  return (points.findLast(([ms]) => ms <= cursorMs) ?? points[0])?.[0] ?? null
}

/** Names the period of a rate: "12 h from 1 Jan 12:00". */
export const formatBucket = (startMs: number, stepMs: number, nowMs: number): string =>
  `${formatDuration(stepMs)} from ${formatTimestampShort(startMs, nowMs)}`
