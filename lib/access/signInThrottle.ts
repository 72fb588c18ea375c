import { RateLimiterMemory } from 'rate-limiter-flexible'
import { AppError } from '../core/errors'

/**
 * A password attempt. The main limit counts attempts per IP address and username together, so that an attacker
 * elsewhere cannot lock the user out. If a username gets many attempts in total, that limit is lowered, but never to
 * zero. A browser from which the user has signed in before has a separate counter. The user can therefore sign in even
 * from an address that an attacker also uses.
 */
export interface SignInAttempt {
  readonly name: string
  readonly address: string
  /** True if the request proved that the user has signed in from this browser before. */
  readonly isKnownBrowser: boolean
}

export interface SignInThrottle {
  /** Counts an attempt before the password is checked. Rejects with TOO_MANY_REQUESTS and a retry delay. */
  take(attempt: SignInAttempt): Promise<void>
  /** Call after a successful sign-in. Resets the counter for this address and name, and refunds the other counters. */
  forget(attempt: SignInAttempt): Promise<void>
}

const windowS = 15 * 60
/** The maximum attempts per window for each counter. `pair` counts by IP address and username together. */
const maxAttempts = { pair: 5, browser: 10, address: 50, name: 100 } as const
/** The lower limit for `pair` that applies once a username has reached `maxAttempts.name` across all addresses. */
const maxPairAttemptsUnderAttack = 2

export function createSignInThrottle(): SignInThrottle {
  const counter = (keyPrefix: keyof typeof maxAttempts) =>
    new RateLimiterMemory({ keyPrefix, points: maxAttempts[keyPrefix], duration: windowS })
  const [pair, browser, address, name] = [counter('pair'), counter('browser'), counter('address'), counter('name')]
  const pairOf = (attempt: SignInAttempt) => `${attempt.address} ${attempt.name}`

  return {
    async take(attempt) {
      if (attempt.isKnownBrowser) return count(browser, pairOf(attempt), maxAttempts.browser)
      const isAttacked = ((await name.get(attempt.name))?.consumedPoints ?? 0) >= maxAttempts.name
      await count(pair, pairOf(attempt), isAttacked ? maxPairAttemptsUnderAttack : maxAttempts.pair)
      await count(address, attempt.address, maxAttempts.address)
      await name.penalty(attempt.name)
    },
    async forget(attempt) {
      await Promise.all([pair.delete(pairOf(attempt)), browser.delete(pairOf(attempt))])
      if (!attempt.isKnownBrowser) await Promise.all([address.reward(attempt.address), name.reward(attempt.name)])
    },
  }
}

async function count(counter: RateLimiterMemory, key: string, limit: number): Promise<void> {
  const { consumedPoints, msBeforeNext } = await counter.penalty(key)
  if (consumedPoints <= limit) return
  const seconds = Math.max(1, Math.ceil(msBeforeNext / 1000))
  const delay = seconds < 90 ? `${seconds} s` : `${Math.ceil(seconds / 60)} minutes`
  throw new AppError('TOO_MANY_REQUESTS', `Too many sign-in attempts. Try again in ${delay}.`, {
    detail: { retryAfterS: seconds },
  })
}
