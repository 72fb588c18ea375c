/** Long reads yield to the event loop after blocking it for this long. */
const heldMs = 8

export interface Turns {
  /** Yields to the event loop if `maxBlockMs` has passed since the last yield. Otherwise resolves immediately. */
  next(): Promise<void>
}

export function createTurns(): Turns {
  let sinceMs = performance.now()
  return {
    async next() {
      if (performance.now() - sinceMs < heldMs) return
      await new Promise(setImmediate)
      sinceMs = performance.now()
    },
  }
}
