import type { SeriesResponse } from '../../contract'
import { listedName } from '../../core/cluster/memberName'
import { groupBy } from '../../core/groupBy'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { MemberStateInput } from '../../store/store'
import { bucketsOf, type TimeGrid } from '../common/timeGrid'

type StateInterval = MemberStateInput & TimeSpan

/**
 * Derives `up` from each member's observed states: 1 if it responded, 0 if it did not, and null if it was not observed.
 * `agg` combines the states in a bucket. `min` shows even a short outage as 0. `avg` gives the member's uptime ratio.
 */
export function upSeries(intervals: readonly StateInterval[], grid: TimeGrid, agg: string): SeriesResponse['series'] {
  return [...groupBy(intervals, ({ memberId }) => memberId)]
    .map(([memberId, own]) => ({
      labels: { member: listedName(own.at(-1)?.name ?? memberId, memberId), member_id: memberId },
      points: pointsOf(own, grid, agg),
    }))
    .sort((a, b) => (a.labels.member < b.labels.member ? -1 : 1))
}

function pointsOf(intervals: readonly StateInterval[], grid: TimeGrid, agg: string): [number, number | null][] {
  const sorted = [...intervals].sort((a, b) => a.fromMs - b.fromMs)
  let first = 0
  const points: [number, number | null][] = []
  for (const t of bucketsOf(grid)) {
    const endMs = t + grid.stepMs
    while (first < sorted.length && (sorted[first]?.toMs ?? 0) < t) first += 1
    const overlapping: StateInterval[] = []
    for (let i = first; i < sorted.length; i++) {
      const interval = sorted[i]
      if (!interval || interval.fromMs >= endMs) break
      if (interval.toMs >= t) overlapping.push(interval)
    }
    points.push([t, overlapping.length === 0 ? null : bucketValue(overlapping, t, endMs, agg)])
  }
  return points
}

function bucketValue(overlapping: readonly StateInterval[], t: number, endMs: number, agg: string): number {
  const values = overlapping.map((interval) => (interval.state === 'down' ? 0 : 1))
  if (agg === 'max') return Math.max(...values)
  if (agg === 'last') return values.at(-1) ?? 0
  if (agg !== 'avg') return Math.min(...values)
  let upMs = 0
  let allMs = 0
  overlapping.forEach((interval, i) => {
    const spanMs = Math.max(1, Math.min(interval.toMs, endMs) - Math.max(interval.fromMs, t))
    allMs += spanMs
    upMs += spanMs * (values[i] ?? 0)
  })
  return upMs / allMs
}
