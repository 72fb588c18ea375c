import type { EpochSpan } from './span'

export type Delta = readonly [atMs: number, by: number]
type Points = [number, number][]

const maxPoints = 2_000

/** Turns deltas into a running total. To downsample, `extreme` (min or max) picks the value for each interval. */
export function steppedPoints(
  deltas: readonly Delta[],
  { fromMs, toMs }: Pick<EpochSpan, 'fromMs' | 'toMs'>,
  extreme: (a: number, b: number) => number,
): Points {
  const points: Points = [[fromMs, 0]]
  let value = 0
  for (const [atMs, by] of deltas.toSorted((a, b) => a[0] - b[0])) {
    value += by
    const last = points.at(-1)
    if (last !== undefined && last[0] === atMs) last[1] = value
    else if (by !== 0) points.push([atMs, value])
  }
  if (points.length <= maxPoints) return points

  // Each interval produces up to two points: its minimum or maximum, and its last value if that differs.
  const widthMs = Math.ceil((2 * (toMs - fromMs + 1)) / maxPoints)
  const intervals = new Map<number, { extreme: number; last: [number, number] }>()
  let previous = points[0]?.[1] ?? 0
  for (const point of points) {
    const startMs = point[0] - ((point[0] - fromMs) % widthMs)
    intervals.set(startMs, { extreme: extreme(intervals.get(startMs)?.extreme ?? previous, point[1]), last: point })
    previous = point[1]
  }
  return [...intervals].flatMap(
    ([startMs, { extreme: most, last }]): Points => (most === last[1] ? [[startMs, most]] : [[startMs, most], last]),
  )
}
