import { createSkippingClock } from '../../acceptance/soak/skippingClock'
import { isLongRun } from '../longRun'
import { waitLimitMs } from '../until'

/** The clock runs four times as fast. Larger skips would look like a pause of the machine, and make requests time out. */
const intervalMs = 250
const skipMs = 750

/** A clock for a product that is started with `env`. The long version of a test keeps real time. */
export function createHurriedClock(folder: string) {
  const clock = isLongRun ? undefined : createSkippingClock(folder, Date.now())
  return {
    env: clock?.env ?? {},
    /**
     * Speeds the clock up during a wait for the product's own timers. Half of the limit can be skipped, and the wait
     * gets the rest as its timeout. The product therefore has no more time than with a real clock.
     */
    async hurry<T>(wait: (timeoutMs: number) => Promise<T>, limitMs = waitLimitMs): Promise<T> {
      if (clock === undefined) return wait(limitMs)
      let skipsLeft = Math.floor(limitMs / 2 / skipMs)
      const timer = setInterval(() => skipsLeft-- > 0 && clock.skipTo(clock.nowMs() + skipMs), intervalMs)
      try {
        return await wait(limitMs / 2)
      } finally {
        clearInterval(timer)
      }
    },
  }
}
