/** A period of time in epoch milliseconds. */
export interface TimeSpan {
  readonly fromMs: number
  readonly toMs: number
}

export const lengthOf = ({ fromMs, toMs }: TimeSpan) => toMs - fromMs

export const overlaps = (a: TimeSpan, b: TimeSpan, slackMs = 0) =>
  a.fromMs <= b.toMs + slackMs && b.fromMs <= a.toMs + slackMs

export const widened = ({ fromMs, toMs }: TimeSpan, beforeMs: number, afterMs = beforeMs): TimeSpan => ({
  fromMs: fromMs - beforeMs,
  toMs: toMs + afterMs,
})

export const intersect = (a: TimeSpan, b: TimeSpan): TimeSpan => ({
  fromMs: Math.max(a.fromMs, b.fromMs),
  toMs: Math.min(a.toMs, b.toMs),
})

export const contains = ({ fromMs, toMs }: TimeSpan, atMs: number) => fromMs <= atMs && atMs <= toMs

/** Returns the smallest span that contains all of the given ones. */
export const hullOf = (spans: readonly TimeSpan[]): TimeSpan => ({
  fromMs: spans.reduce((ms, { fromMs }) => Math.min(ms, fromMs), Number.POSITIVE_INFINITY),
  toMs: spans.reduce((ms, { toMs }) => Math.max(ms, toMs), Number.NEGATIVE_INFINITY),
})

/** Groups the spans that are at most `gapMs` apart, oldest first. */
export function chained<T extends TimeSpan>(spans: readonly T[], gapMs: number): T[][] {
  const chains: T[][] = []
  let endMs = Number.NEGATIVE_INFINITY
  for (const span of spans.toSorted((a, b) => a.fromMs - b.fromMs)) {
    if (span.fromMs > endMs + gapMs) chains.push([])
    chains.at(-1)?.push(span)
    endMs = Math.max(endMs, span.toMs)
  }
  return chains
}
