import type { ChartSeries } from '@/app/_charts/prepareSeries'

type Points = ChartSeries['points']

/** Moves each point from the start of its interval to the middle, so that a spike is not drawn before its cause. */
export function centred(points: Points, stepMs: number, untilMs: number): Points {
  return points.map(([ms, value]) => [ms + Math.max(0, Math.min(stepMs, untilMs - ms)) / 2, value])
}

/**
 * Corrects the rate of the interval that was still running at `untilMs`, so that a spike shows its writer at once.
 * The rate is unknown until a quarter of the interval has passed, and after `untilMs`.
 */
export function withRunningInterval(points: Points, stepMs: number, untilMs: number): Points {
  return points.map(([ms, rate]) => {
    const share = Math.min(1, (untilMs - ms) / stepMs)
    return [ms, rate === null || share < 0.25 ? null : rate / share]
  })
}
