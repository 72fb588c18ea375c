import { type ChartSeries, seriesAppearance } from '@/app/_charts/prepareSeries'
import type { SeriesResponse } from '@/lib/contract'
import { memberName } from '@/lib/core/cluster/memberName'
import { ratesOfCounts } from '@/lib/format/countRates'
import { type NamedMember, shortNames } from './memberNames'

/** Converts API series to chart lines, one per member. Missing values are never interpolated. */

type Point = readonly [ms: number, value: number | null]

/** Returns the maximum at each timestamp, or null where no series has a value. */
export function maxPoints(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byTime = new Map<number, number | null>()
  for (const points of lists) {
    for (const [ms, value] of points) {
      const known = byTime.get(ms) ?? null
      byTime.set(ms, value === null ? known : known === null ? value : Math.max(known, value))
    }
  }
  return [...byTime].sort(([a], [b]) => a - b)
}

/** The lower median of the known values at each time. */
export function medianPoints(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byTime = new Map<number, number[]>()
  for (const [ms, value] of lists.flat())
    byTime.set(ms, [...(byTime.get(ms) ?? []), ...(value === null ? [] : [value])])
  return [...byTime]
    .sort(([a], [b]) => a - b)
    .map(([ms, values]) => [ms, values.sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? null])
}

/** Returns the sum at each timestamp, or null where no series has a value. */
export function sumPoints(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byTime = new Map<number, number | null>()
  for (const points of lists) {
    for (const [ms, value] of points) {
      const known = byTime.get(ms) ?? null
      byTime.set(ms, value === null ? known : (known ?? 0) + value)
    }
  }
  return [...byTime].sort(([a], [b]) => a - b)
}

/**
 * Removes the nulls between samples that are at most `maxGapMs` apart, because they only reflect etcd's sampling
 * interval. Longer gaps still break the line.
 */
export function bridgeShortGaps(points: readonly Point[], maxGapMs: number): readonly Point[] {
  const kept: Point[] = []
  let empty: Point[] = []
  for (const point of points) {
    if (point[1] === null) {
      empty.push(point)
      continue
    }
    const before = kept.at(-1)
    if (before === undefined || point[0] - before[0] > maxGapMs) kept.push(...empty)
    kept.push(point)
    empty = []
  }
  return [...kept, ...empty]
}

/** Samples up to this far apart are joined by a line. It is three scrapes at the default interval. */
const DEFAULT_MAX_GAP_MS = 15_000

/** Builds one line per member, in order. If a member has several series (one per peer), the maximum is used. */
export function memberSeries(
  response: SeriesResponse | undefined,
  members: readonly NamedMember[],
  maxGapMs = DEFAULT_MAX_GAP_MS,
): readonly ChartSeries[] {
  const names = shortNames(members.map(memberName))
  return members.map((member, index) => ({
    id: member.id,
    name: names[index] ?? memberName(member),
    points: bridgeShortGaps(maxPoints(seriesOf(response, member)), maxGapMs),
    ...seriesAppearance(index),
  }))
}

function seriesOf(response: SeriesResponse | undefined, member: NamedMember) {
  const own = response?.series.filter(({ labels }) => labels.member_id === member.id) ?? []
  return own.map(({ points }) => points)
}

export function maxSeries(response: SeriesResponse | undefined, id: string, name: string, color: string): ChartSeries {
  return { id, name, color, points: maxPoints(response?.series.map(({ points }) => points) ?? []) }
}

/** Converts the change counts of all series to one rate. */
export const ratePerSecond = (response: SeriesResponse | undefined): readonly Point[] =>
  response === undefined ? [] : ratesOfCounts(response, sumPoints(response.series.map(({ points }) => points)))

export const isUnmeasured = (series: readonly ChartSeries[]) =>
  series.every(({ points }) => points.every(([, value]) => value === null))
