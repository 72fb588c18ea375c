/** Long reads yield to the event loop after blocking it for this long. */
const maxBlockMs = 8

export interface Yielder {
  /** Yields to the event loop if `maxBlockMs` has passed since the last yield. Otherwise resolves immediately. */
  next(): Promise<void>
}

export function createYielder(): Yielder {
  let sinceMs = performance.now()
  return {
    async next() {
      if (performance.now() - sinceMs < maxBlockMs) return
      await new Promise(setImmediate)
      sinceMs = performance.now()
    },
  }
}
