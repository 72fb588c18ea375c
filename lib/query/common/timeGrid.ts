import { parseDurationMs } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'

/** Chart buckets. They are aligned to multiples of the step since 1970, so responses with the same step line up. */
export interface TimeGrid {
  /** Start of the first bucket. */
  readonly fromMs: number
  /** End of the last bucket. */
  readonly toMs: number
  readonly stepMs: number
}

/** The maximum number of points per series in a response. */
export const pointLimit = 2_000

const s = 1000
const m = 60 * s
const h = 60 * m
const niceStepsMs = [
  s,
  2 * s,
  5 * s,
  10 * s,
  15 * s,
  30 * s,
  m,
  2 * m,
  5 * m,
  10 * m,
  15 * m,
  30 * m,
  h,
  2 * h,
  3 * h,
  6 * h,
  12 * h,
  24 * h,
]

/**
 * Uses the requested step, or picks one if none is given. The step is increased to stay within {@link pointLimit}. It
 * is always a multiple of `grainMs`, the width of the totals that the database stores.
 */
export function timeGrid(
  range: TimeSpan,
  step: string | undefined,
  options: { points: number; minStepMs: number; grainMs?: number },
): TimeGrid {
  const spanMs = range.toMs - range.fromMs
  const grainMs = options.grainMs ?? s
  const wanted =
    step === undefined
      ? niceStep(Math.max(options.minStepMs, spanMs / options.points), grainMs)
      : Math.ceil(parseDurationMs(step, 'step') / grainMs) * grainMs
  // Reserve one extra point, because a range rarely starts on a step boundary.
  const minAllowedStepMs = spanMs / (pointLimit - 1)
  const stepMs = wanted < minAllowedStepMs ? niceStep(minAllowedStepMs, grainMs) : wanted
  return { fromMs: Math.floor(range.fromMs / stepMs) * stepMs, toMs: Math.ceil(range.toMs / stepMs) * stepMs, stepMs }
}

function niceStep(minMs: number, grainMs: number): number {
  const day = 24 * h
  const fitting = niceStepsMs.find((step) => step >= minMs && step % grainMs === 0)
  return fitting ?? Math.ceil(minMs / day) * day
}

export function* bucketsOf(grid: TimeGrid): Generator<number> {
  for (let t = grid.fromMs; t < grid.toMs; t += grid.stepMs) yield t
}
