import { uptime } from 'node:os'
import { type Clock, systemClock } from '../clock'

/**
 * A clock that ignores temporary jumps of the system clock, such as after a VM migration or an operator error. Recorded
 * times never decrease, so one timestamp that is two days ahead would be given to every change in the next two days.
 *
 * Small drift and the time that the machine spends suspended are applied immediately. A jump is accepted only after it
 * has persisted for `acceptJumpAfterMs`. Until then, the clock keeps counting from the time before the jump.
 */

/** Differences up to this size are harmless to history and count as drift. NTP corrects larger ones with a jump. */
const maxDriftMs = 1_000
/** This spans two NTP polls at the minimum interval of 64 s, which gives NTP time to correct a wrong clock. */
const acceptJumpAfterMs = 128_000

export interface TimeSources {
  /** The system clock in epoch milliseconds. */
  readonly wallMs: () => number
  /** Monotonic milliseconds that stop while the machine is suspended. */
  readonly awakeMs: () => number
  /** Monotonic milliseconds that include suspended time. They are read only at startup and after an apparent jump. */
  readonly uptimeMs: () => number
}

const machine: TimeSources = {
  wallMs: () => Date.now(),
  awakeMs: () => performance.now(),
  uptimeMs: () => uptime() * 1000,
}

/** `onJump` is called once for each detected jump, with its size. */
export function createSteadyClock(
  { wallMs, awakeMs, uptimeMs }: TimeSources = machine,
  onJump: (byMs: number) => void = () => undefined,
): Clock {
  const sleptMs = () => uptimeMs() - awakeMs()
  let slept = sleptMs()
  /** Adding this offset to `awakeMs` gives the time in epoch milliseconds. */
  let offsetMs = wallMs() - awakeMs()
  let pendingJump: { offsetMs: number; readonly sinceMs: number } | null = null

  function nowMs(): number {
    const awake = awakeMs()
    const wall = wallMs()
    if (!isNear(wall - awake, offsetMs)) {
      // Time spent suspended is not a jump.
      const now = sleptMs()
      offsetMs += now - slept
      slept = now
      if (!isNear(wall - awake, offsetMs) && !hasPersisted(wall - awake, awake + slept))
        return Math.round(awake + offsetMs)
    }
    offsetMs = wall - awake
    pendingJump = null
    return wall
  }

  function hasPersisted(setMs: number, atMs: number): boolean {
    if (pendingJump === null || !isNear(setMs, pendingJump.offsetMs)) {
      pendingJump = { offsetMs: setMs, sinceMs: atMs }
      onJump(Math.round(setMs - offsetMs))
    }
    pendingJump.offsetMs = setMs
    return atMs - pendingJump.sinceMs >= acceptJumpAfterMs
  }

  return {
    nowMs,
    hasPendingJump() {
      nowMs()
      return pendingJump !== null
    },
    sleep: systemClock.sleep,
  }
}

function isNear(a: number, b: number): boolean {
  return Math.abs(a - b) <= maxDriftMs
}

/** The clock for times that are compared with history. The collector has its own instance, which reports jumps. */
export const steadyClock: Clock = createSteadyClock()
