import { createSkippingClock } from '../../acceptance/soak/skippingClock'
import { isLongRun } from '../longRun'

/** The clock runs four times as fast. Larger skips would look like a pause of the machine, and make requests time out. */
const intervalMs = 250
const skipMs = 750

export type HurriedClock = ReturnType<typeof createHurriedClock>

/** A clock for a product that is started with `env`. The long version of a test keeps real time. */
export function createHurriedClock(folder: string) {
  const clock = isLongRun ? undefined : createSkippingClock(folder, Date.now())
  return {
    env: clock?.env ?? {},
    /** Speeds the clock up during a wait for the product's own timers. */
    async hurry<T>(wait: () => Promise<T>): Promise<T> {
      const timer = setInterval(() => clock?.skipTo(clock.nowMs() + skipMs), intervalMs)
      try {
        return await wait()
      } finally {
        clearInterval(timer)
      }
    },
  }
}
