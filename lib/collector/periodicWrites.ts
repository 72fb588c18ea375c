import type { Clock } from '../core/clock'
import { Waker } from '../core/time/scheduler'

/**
 * Runs small background writes every two seconds, and whenever an urgent write starts. The commit is most of the cost
 * of a write, and writes that start together share one. All clusters use the same schedule.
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
  let wake = () => {}
  let lastMs = Number.NEGATIVE_INFINITY
  return {
    now: () => wake(),
    soon() {
      if (Math.abs(clock.nowMs() - lastMs) >= minIntervalMs) wake()
    },
    async run(signal) {
      const waker = new Waker(clock, signal)
      wake = waker.wake
      for (; !signal.aborted; await waker.nextTick(writeIntervalMs)) {
        lastMs = clock.nowMs()
        await Promise.all(writers.map((write) => write()))
      }
    },
  }
}
