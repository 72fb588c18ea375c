import type { ChartSeries } from '@/app/_charts/prepareSeries'

type Points = ChartSeries['points']

/** Moves each point from the start of its interval to the middle, so that a spike is not drawn before its cause. */
export function centred(points: Points, stepMs: number, untilMs: number): Points {
  return points.map(([ms, value]) => [ms + Math.max(0, Math.min(stepMs, untilMs - ms)) / 2, value])
}
