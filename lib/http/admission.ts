import { RateLimiterMemory } from 'rate-limiter-flexible'
import type { Endpoint } from '../contract'
import { type Limits, limits as ordinaryLimits } from './limits'
import { Places } from './places'
import { countWithin } from './tooMany'

/** Rate and concurrency limits for authenticated callers. */
export class Admission {
  readonly #rate: RateLimiterMemory
  readonly #places: Readonly<Record<NonNullable<Endpoint['slotPool']>, Places>>

  constructor(limits: Limits = ordinaryLimits) {
    this.#rate = new RateLimiterMemory({ points: limits.requestsOfPerson, duration: 10 })
    this.#places = {
      costly: new Places('exports or checks', { ofCaller: limits.costlyOfCaller, inAll: limits.costlyInAll }),
      stream: new Places('streams', { ofCaller: limits.streamsOfCaller, inAll: limits.streamsInAll }),
    }
  }

  /** Counts one request. Rejects with TOO_MANY_REQUESTS. */
  async count(person: string): Promise<void> {
    await countWithin(this.#rate, person, 'You have sent too many requests')
  }

  /** Takes a slot and returns a function that releases it. Throws TOO_MANY_REQUESTS if no slot is free. */
  enter(place: NonNullable<Endpoint['slotPool']>, caller: string): () => void {
    return this.#places[place].enter(caller)
  }
}
