import type { Clock } from '../../core/clock'

/**
 * Detects stalls of this process with a timer that fires late. A process that is paused, swapped out, suspended or
 * short of CPU receives no responses, so missed polls during a stall are no evidence about the members.
 */

const beatMs = 500
/** A timer that is this late indicates a stall. A busy machine delays timers by a few hundred milliseconds. */
export const standstillMs = 1_000

export interface Standstill {
  readonly fromMs: number
  readonly toMs: number
}

export class OwnTime {
  readonly #clock: Clock
  #beats = 0
  #standstills = 0
  #stoodStillMs = 0
  #beatenMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#beatenMs = clock.nowMs()
  }

  /** The time for which the process has been running. A stall of any length adds only one tick. */
  awakeMs(): number {
    return this.#beats * beatMs
  }

  /** The number of stalls so far, including one that is just ending. */
  standstills(): number {
    return this.#standstills + (this.#isLate() ? 1 : 0)
  }

  /** The total duration of all stalls so far. */
  stoodStillMs(): number {
    return this.#stoodStillMs + (this.#isLate() ? Math.max(0, this.#clock.nowMs() - this.#beatenMs) : 0)
  }

  /** Ticks until the signal aborts. A clock jump counts as a stall, because it also invalidates measurements. */
  async run(signal: AbortSignal, onStandstill: (standstill: Standstill) => void): Promise<void> {
    this.#beatenMs = this.#clock.nowMs()
    while (!signal.aborted) {
      await this.#clock.sleep(beatMs, signal)
      const fromMs = this.#beatenMs
      const toMs = this.#clock.nowMs()
      const stoodStill = this.#isLate()
      this.#beats++
      this.#beatenMs = toMs
      if (!stoodStill || signal.aborted) continue
      this.#standstills++
      this.#stoodStillMs += Math.max(0, toMs - fromMs)
      if (toMs > fromMs) onStandstill({ fromMs, toMs })
    }
  }

  #isLate(): boolean {
    return Math.abs(this.#clock.nowMs() - this.#beatenMs - beatMs) >= standstillMs
  }
}
