import type { Clock } from '../core/clock'

/**
 * Runs small background writes together, every two seconds or earlier along with an urgent write. Writes that start
 * together share a commit, which is most of their cost.
 */

/** Readers assume a failure after five seconds without a write. */
export const writeIntervalMs = 2_000
/** `soon` does not run the writers more often than this, which limits the commits of a busy cluster. */
const minIntervalMs = 1_000

export interface PeriodicWrites {
  /** Runs the writers now, because another write is starting. */
  now(): void
  /** Runs the writers now, unless they ran less than a second ago. */
  soon(): void
  /** Runs the writers periodically. Resolves when the signal has aborted and the last writer has finished. */
  run(signal: AbortSignal): Promise<void>
}

export function createPeriodicWrites(clock: Clock, writers: readonly (() => Promise<void>)[]): PeriodicWrites {
  let sleepAbort = new AbortController()
  let lastMs = Number.NEGATIVE_INFINITY
  return {
    now: () => sleepAbort.abort(),
    soon() {
      if (Math.abs(clock.nowMs() - lastMs) >= minIntervalMs) sleepAbort.abort()
    },
    async run(signal) {
      const wake = () => sleepAbort.abort()
      signal.addEventListener('abort', wake)
      while (!signal.aborted) {
        // A request that arrives during the writes triggers another run.
        sleepAbort = new AbortController()
        lastMs = clock.nowMs()
        await Promise.all(writers.map((write) => write()))
        if (!signal.aborted) await clock.sleep(writeIntervalMs, sleepAbort.signal)
      }
      signal.removeEventListener('abort', wake)
    },
  }
}
