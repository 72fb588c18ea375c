/** Exponential retry delays with jitter, so that many collectors do not retry at the same time. */
export interface Backoff {
  /** Returns the milliseconds to wait before the next attempt. The delay grows with each call. */
  next(): number
  reset(): void
}

export function createBackoff(options: { firstMs?: number; limitMs?: number; random?: () => number } = {}): Backoff {
  const { firstMs = 100, limitMs = 10_000, random = Math.random } = options
  let ceilingMs = firstMs
  return {
    next() {
      const delayMs = ceilingMs / 2 + random() * (ceilingMs / 2)
      ceilingMs = Math.min(limitMs, ceilingMs * 2)
      return delayMs
    },
    reset() {
      ceilingMs = firstMs
    },
  }
}
