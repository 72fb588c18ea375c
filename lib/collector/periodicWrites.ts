import type { Clock } from '../core/clock'
import { Waker } from '../core/time/scheduler'

/**
 * Runs small background writes every two seconds, and whenever an urgent write starts. The commit is most of the cost
 * of a write, and writes that start together share one. All clusters use the same schedule.
 */

/** Readers assume a failure after 2.5 intervals without a write. */
export const writeIntervalMs = 2_000
/** `soon` does not run the writers more often than this, which limits the commits of a busy cluster. */
const minIntervalMs = 1_000
/** A timer can fire slightly early. */
const earlyMs = 5

export interface PeriodicWrites {
  /** Runs the writers now, because another write is starting. */
  now(): void
  /** Runs the writers now, unless they ran less than a second ago. */
  soon(): void
  /** Runs the writers periodically. Resolves when the signal has aborted and the last writer has finished. */
  run(signal: AbortSignal): Promise<void>
}

type Writer = () => Promise<void>

/** `intervalFactor` lengthens the interval of `writers`. It does not apply to `renewLease`, because leases are short. */
export function createPeriodicWrites(
  clock: Clock,
  writers: readonly Writer[],
  { renewLease, intervalFactor }: { renewLease: Writer; intervalFactor: () => number },
): PeriodicWrites {
  let wake = () => {}
  let isRequested = false
  let lastMs = Number.NEGATIVE_INFINITY
  function now(): void {
    isRequested = true
    wake()
  }
  return {
    now,
    soon() {
      if (Math.abs(clock.nowMs() - lastMs) >= minIntervalMs) now()
    },
    async run(signal) {
      const waker = new Waker(clock, signal)
      wake = waker.wake
      for (; !signal.aborted; await waker.nextTick(writeIntervalMs)) {
        // Ticks are counted instead of milliseconds, so that a late tick does not postpone the next write.
        const ticks = Math.round(clock.nowMs() / writeIntervalMs) - Math.floor((lastMs + earlyMs) / writeIntervalMs)
        const isDue = isRequested || ticks < 0 || ticks >= intervalFactor()
        isRequested = false
        if (isDue) lastMs = clock.nowMs()
        await Promise.all([renewLease(), ...(isDue ? writers.map((write) => write()) : [])])
      }
    },
  }
}
