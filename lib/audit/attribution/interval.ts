/** An inclusive range in epoch milliseconds. */
export interface Interval {
  readonly fromMs: number
  readonly toMs: number
}

export const overlaps = (a: Interval, b: Interval): boolean => a.fromMs <= b.toMs && b.fromMs <= a.toMs

export const widen = ({ fromMs, toMs }: Interval, byMs: number): Interval => ({
  fromMs: fromMs - byMs,
  toMs: toMs + byMs,
})

export const intersect = (a: Interval, b: Interval): Interval => ({
  fromMs: Math.max(a.fromMs, b.fromMs),
  toMs: Math.min(a.toMs, b.toMs),
})

/** Returns the smallest interval that contains all of the given intervals. */
export const hullOf = (intervals: readonly Interval[]): Interval =>
  intervals.reduce(
    (span, one) => ({ fromMs: Math.min(span.fromMs, one.fromMs), toMs: Math.max(span.toMs, one.toMs) }),
    { fromMs: Number.POSITIVE_INFINITY, toMs: Number.NEGATIVE_INFINITY },
  )
