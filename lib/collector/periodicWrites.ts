import type { Clock } from '../core/clock'
import { Waker } from '../core/time/scheduler'

/**
 * Runs small background writes every two seconds, and whenever an urgent write starts. The commit is most of the cost
 * of a write, and writes that start together share one. All clusters use the same ticks.
 */

/** Readers assume a failure after 2.5 intervals without a write. */
export const writeIntervalMs = 2_000
/** `soon` does not run the writers more often than this, which limits the commits of a busy cluster. */
const minIntervalMs = 1_000
/** A timer can fire slightly early. */
const earlyMs = 5
const tickAt = (ms: number) => Math.floor((ms + earlyMs) / writeIntervalMs)

export interface PeriodicWrites {
  /** Runs the writers now, because another write is starting. */
  now(): void
  /** Runs the writers now, unless they ran less than a second ago. */
  soon(): void
  /** Runs the writers periodically. Resolves when the signal has aborted and the last writer has finished. */
  run(signal: AbortSignal): Promise<void>
}

type Writer = () => Promise<void>

interface Schedule {
  /** Runs at every tick, because leases are short. */
  readonly renewLease: Writer
  /** Returns N, where the writers other than `renewLease` run only at every Nth tick. */
  readonly intervalFactor: () => number
  /** Any integer. It offsets this cluster's Nth ticks, so that different clusters write at different ticks. */
  readonly slot: number
}

export function createPeriodicWrites(clock: Clock, writers: readonly Writer[], schedule: Schedule): PeriodicWrites {
  const { renewLease, intervalFactor, slot } = schedule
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
        const tick = tickAt(clock.nowMs())
        // A slow write can make the loop miss the tick at which the writers are due. They then run at the next tick.
        const isOverdue = Math.abs(tick - tickAt(lastMs)) > intervalFactor()
        const isDue = isRequested || isOverdue || (tick + slot) % intervalFactor() === 0
        isRequested = false
        if (isDue) lastMs = clock.nowMs()
        await Promise.all([renewLease(), ...(isDue ? writers.map((write) => write()) : [])])
      }
    },
  }
}
