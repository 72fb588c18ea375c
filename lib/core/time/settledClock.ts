import type { Clock } from '../clock'
import { acceptJumpAfterMs, skewMs } from './steadyClock'

const pollMs = 250

/** Whether the system clock is far ahead, and it is not yet known whether it is wrong or the machine was paused. */
export const isUnsettled = (clock: Clock) => (clock.jumps?.pendingMs() ?? 0) > skewMs

/** Waits until such a jump is accepted or undone. The wait is limited, so that a clock that keeps jumping cannot stop the caller. */
export async function untilSettled(clock: Clock, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; waitedMs <= acceptJumpAfterMs && isUnsettled(clock) && !signal.aborted; waitedMs += pollMs)
    await clock.sleep(pollMs, signal)
}
