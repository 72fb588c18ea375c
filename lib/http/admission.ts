import { RateLimiterMemory } from 'rate-limiter-flexible'
import type { Endpoint } from '../contract'
import { type Limits, limits as ordinaryLimits } from './limits'
import { Places } from './places'
import { countWithin } from './tooMany'

/** How much each caller asks at the moment, once it is known who they are. */
export class Admission {
  readonly #rate: RateLimiterMemory
  readonly #places: Readonly<Record<NonNullable<Endpoint['place']>, Places>>

  constructor(limits: Limits = ordinaryLimits) {
    this.#rate = new RateLimiterMemory({ points: limits.requestsOfPerson, duration: 10 })
    this.#places = {
      costly: new Places('exports or checks', { ofCaller: limits.costlyOfCaller, inAll: limits.costlyInAll }),
      stream: new Places('streams', { ofCaller: limits.streamsOfCaller, inAll: limits.streamsInAll }),
    }
  }

  /** Rejects with TOO_MANY_REQUESTS. */
  async count(person: string): Promise<void> {
    await countWithin(this.#rate, person, 'You have sent too many requests')
  }

  /** Answers how to leave; throws TOO_MANY_REQUESTS while there is no place. */
  enter(place: NonNullable<Endpoint['place']>, caller: string): () => void {
    return this.#places[place].enter(caller)
  }
}
