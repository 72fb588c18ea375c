import { RateLimiterMemory } from 'rate-limiter-flexible'
import { ScopeError } from '../core/errors'

/**
 * A password attempt. The main limit is per pair of IP address and username, so that an attacker cannot lock a user
 * out. Attempts from other addresses only lower that limit. A browser that the user has signed in with before has its
 * own counter, so it still works from an address that it shares with an attacker.
 */
export interface Attempt {
  readonly name: string
  readonly address: string
  /** The browser proved that the user has signed in with it before. */
  readonly isKnownBrowser: boolean
}

export interface Guesses {
  /** Counts an attempt before the password is checked. Rejects with TOO_MANY_REQUESTS and a retry delay. */
  take(attempt: Attempt): Promise<void>
  /** Takes an attempt back after the password turned out to be correct. */
  forget(attempt: Attempt): Promise<void>
}

const spanS = 15 * 60
/** The maximum attempts per window. */
const triesOf = { pair: 5, browser: 10, address: 50, name: 100 } as const
/** The limit per address and name while that name is under a distributed attack. */
const pairTriesUnderAttack = 2

export function createGuesses(): Guesses {
  const counter = (keyPrefix: keyof typeof triesOf) =>
    new RateLimiterMemory({ keyPrefix, points: triesOf[keyPrefix], duration: spanS })
  const [pair, browser, address, name] = [counter('pair'), counter('browser'), counter('address'), counter('name')]
  const pairOf = (attempt: Attempt) => `${attempt.address} ${attempt.name}`

  return {
    async take(attempt) {
      if (attempt.isKnownBrowser) return count(browser, pairOf(attempt), triesOf.browser)
      const isAttacked = ((await name.get(attempt.name))?.consumedPoints ?? 0) >= triesOf.name
      await count(pair, pairOf(attempt), isAttacked ? pairTriesUnderAttack : triesOf.pair)
      await count(address, attempt.address, triesOf.address)
      await name.penalty(attempt.name)
    },
    async forget(attempt) {
      await Promise.all([pair.delete(pairOf(attempt)), browser.delete(pairOf(attempt))])
      if (!attempt.isKnownBrowser) await Promise.all([address.reward(attempt.address), name.reward(attempt.name)])
    },
  }
}

async function count(counter: RateLimiterMemory, key: string, tries: number): Promise<void> {
  const { consumedPoints, msBeforeNext } = await counter.penalty(key)
  if (consumedPoints <= tries) return
  const seconds = Math.max(1, Math.ceil(msBeforeNext / 1000))
  const words = seconds < 90 ? `${seconds} s` : `${Math.ceil(seconds / 60)} minutes`
  throw new ScopeError('TOO_MANY_REQUESTS', `Too many sign-in attempts. Try again in ${words}.`, {
    detail: { retryAfterS: seconds },
  })
}
