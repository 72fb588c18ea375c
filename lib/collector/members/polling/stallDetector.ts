import type { Clock } from '../../../core/clock'
import { nextTick } from '../../../core/time/scheduler'
import type { TimeSpan } from '../../../core/time/timeSpan'

/**
 * Detects stalls of this process with a timer that fires late. A process that is paused, swapped out, suspended or
 * short of CPU receives no responses, so missed polls during a stall are no evidence about the members.
 */

const tickMs = 500
/** A timer that is this late indicates a stall. A busy machine delays timers by a few hundred milliseconds. */
export const stallThresholdMs = 1_000

export class StallDetector {
  readonly #clock: Clock
  #ticks = 0
  #stallCount = 0
  #stalledMs = 0
  #lastTickMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#lastTickMs = clock.nowMs()
  }

  /** The time for which the process has been running. A stall of any length adds only one tick. */
  awakeMs(): number {
    return this.#ticks * tickMs
  }

  /** The number of stalls so far, including one that is just ending. */
  stallCount(): number {
    return this.#stallCount + (this.#isLate() ? 1 : 0)
  }

  stalledMs(): number {
    return this.#stalledMs + (this.#isLate() ? Math.max(0, this.#clock.nowMs() - this.#lastTickMs) : 0)
  }

  /** Ticks until the signal aborts. A clock jump counts as a stall, because it also invalidates measurements. */
  async run(signal: AbortSignal, onStall: (stall: TimeSpan) => void): Promise<void> {
    this.#lastTickMs = this.#clock.nowMs()
    while (!signal.aborted) {
      await nextTick(this.#clock, tickMs, signal)
      const fromMs = this.#lastTickMs
      const toMs = this.#clock.nowMs()
      const hasStalled = this.#isLate()
      this.#ticks++
      this.#lastTickMs = toMs
      if (!hasStalled || signal.aborted) continue
      this.#stallCount++
      this.#stalledMs += Math.max(0, toMs - fromMs)
      if (toMs > fromMs) onStall({ fromMs, toMs })
    }
  }

  #isLate(): boolean {
    return Math.abs(this.#clock.nowMs() - this.#lastTickMs - tickMs) >= stallThresholdMs
  }
}
