import { nextTurn } from './readTurns'

/** Long reads yield to the event loop after blocking it for this long. */
const maxBlockMs = 8

export type Yielder = ReturnType<typeof createYielder>

export function createYielder() {
  let sinceMs = performance.now()
  return {
    async next(): Promise<void> {
      if (performance.now() - sinceMs < maxBlockMs) return
      await nextTurn()
      sinceMs = performance.now()
    },
  }
}
