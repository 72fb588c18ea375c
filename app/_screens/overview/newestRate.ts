/** A bucket that is older than this many steps is not reported as the current rate. */
const FRESH_STEPS = 4

/** Returns the value of the newest complete bucket. The partial bucket would always read too low. */
export function newestRate(
  points: readonly (readonly [number, number | null])[],
  stepMs: number,
  nowMs: number,
): number | null {
  for (let i = points.length - 1; i >= 0; i--) {
    const point = points[i]
    if (point === undefined || point[1] === null || point[0] + stepMs > nowMs) continue
    return nowMs - point[0] <= FRESH_STEPS * stepMs ? point[1] : null
  }
  return null
}
