import { RateLimiterMemory } from 'rate-limiter-flexible'
import type { ApiEndpoint } from '../contract'
import { ConcurrencyLimiter } from './concurrencyLimiter'
import { type Limits, limits as ordinaryLimits } from './limits'
import { consumeRateLimit } from './rateLimit'

/** Rate and concurrency limits for authenticated callers. */
export class Admission {
  readonly #rate: RateLimiterMemory
  readonly #limiters: Readonly<Record<NonNullable<ApiEndpoint['slotPool']>, ConcurrencyLimiter>>

  constructor(limits: Limits = ordinaryLimits) {
    this.#rate = new RateLimiterMemory({ points: limits.requestsPerUser, duration: 10 })
    this.#limiters = {
      costly: new ConcurrencyLimiter('exports or checks', {
        perCaller: limits.costlyPerCaller,
        total: limits.costlyTotal,
      }),
      stream: new ConcurrencyLimiter('streams', { perCaller: limits.streamsPerCaller, total: limits.streamsTotal }),
    }
  }

  /** Counts one request. Rejects with TOO_MANY_REQUESTS. */
  async count(user: string): Promise<void> {
    await consumeRateLimit(this.#rate, user, 'You have sent too many requests')
  }

  /** Takes a slot and returns a function that releases it. Throws TOO_MANY_REQUESTS if no slot is free. */
  acquire(kind: NonNullable<ApiEndpoint['slotPool']>, caller: string): () => void {
    return this.#limiters[kind].acquire(caller)
  }
}
