import { type ChartSeries, seriesAppearance } from '@/app/_charts/prepareSeries'
import type { SeriesResponse } from '@/lib/contract'
import { memberName, type NamedMember, shortNames } from './memberNames'

/** Converts API series to chart lines, one per member. Missing values are never interpolated. */

type Point = readonly [ms: number, value: number | null]

/** Returns the maximum at each timestamp, or null where no series has a value. */
export function largest(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byMoment = new Map<number, number | null>()
  for (const points of lists) {
    for (const [ms, value] of points) {
      const known = byMoment.get(ms) ?? null
      byMoment.set(ms, value === null ? known : known === null ? value : Math.max(known, value))
    }
  }
  return [...byMoment].sort(([a], [b]) => a - b)
}

/** The lower median of the known values at each time. */
export function median(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byTime = new Map<number, number[]>()
  for (const [ms, value] of lists.flat())
    byTime.set(ms, [...(byTime.get(ms) ?? []), ...(value === null ? [] : [value])])
  return [...byTime]
    .sort(([a], [b]) => a - b)
    .map(([ms, values]) => [ms, values.sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? null])
}

/** Returns the sum at each timestamp, or null where no series has a value. */
export function summed(lists: readonly (readonly Point[])[]): readonly Point[] {
  const byMoment = new Map<number, number | null>()
  for (const points of lists) {
    for (const [ms, value] of points) {
      const known = byMoment.get(ms) ?? null
      byMoment.set(ms, value === null ? known : (known ?? 0) + value)
    }
  }
  return [...byMoment].sort(([a], [b]) => a - b)
}

/**
 * Removes the nulls between samples that are at most `maxGapMs` apart, because they only reflect etcd's sampling
 * interval. Longer gaps still break the line.
 */
export function bridged(points: readonly Point[], reachMs: number): readonly Point[] {
  const kept: Point[] = []
  let empty: Point[] = []
  for (const point of points) {
    if (point[1] === null) {
      empty.push(point)
      continue
    }
    const before = kept.at(-1)
    if (before === undefined || point[0] - before[0] > reachMs) kept.push(...empty)
    kept.push(point)
    empty = []
  }
  return [...kept, ...empty]
}

/** Three scrapes at the default interval. */
const SAMPLE_REACH_MS = 15_000

/** Builds one line per member, in order. If a member has several series (one per peer), the maximum is used. */
export function memberSeries(
  answer: SeriesResponse | undefined,
  members: readonly NamedMember[],
  reachMs = SAMPLE_REACH_MS,
): readonly ChartSeries[] {
  const names = shortNames(members.map(memberName))
  return members.map((member, index) => ({
    id: member.id,
    name: names[index] ?? memberName(member),
    points: bridged(largest(seriesOf(answer, member)), reachMs),
    ...seriesAppearance(index),
  }))
}

function seriesOf(answer: SeriesResponse | undefined, member: NamedMember) {
  const own = answer?.series.filter(({ labels }) => labels.member_id === member.id) ?? []
  return own.map(({ points }) => points)
}

/** Builds one line with the maximum over all members. */
export function worstSeries(answer: SeriesResponse | undefined, id: string, name: string, color: string): ChartSeries {
  return { id, name, color, points: largest(answer?.series.map(({ points }) => points) ?? []) }
}

/** Converts change counts per bucket to rates. The last bucket is partial, so its rate uses the elapsed time. */
export function ratePerSecond(answer: SeriesResponse | undefined, askedMs: number): readonly Point[] {
  if (answer === undefined) return []
  return summed(answer.series.map(({ points }) => points)).flatMap(([ms, value]): Point[] => {
    const passedMs = Math.min(answer.stepMs, askedMs - ms)
    if (passedMs < answer.stepMs / 2) return []
    return [[ms, value === null ? null : (value * 1000) / passedMs]]
  })
}

export const isUnmeasured = (series: readonly ChartSeries[]) =>
  series.every(({ points }) => points.every(([, value]) => value === null))
