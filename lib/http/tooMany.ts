import type { RateLimiterMemory } from 'rate-limiter-flexible'
import { ScopeError } from '../core/errors'

/** The one refusal of whoever asks for too much; the answer carries `Retry-After`. */
export function tooMany(reason: string, retryAfterS: number): ScopeError {
  return new ScopeError('TOO_MANY_REQUESTS', `${reason}. Try again in ${retryAfterS} s.`, { detail: { retryAfterS } })
}

/** Counts one request. Rejects with TOO_MANY_REQUESTS once the caller has none left in this span of time. */
export async function countWithin(rate: RateLimiterMemory, caller: string, reason: string): Promise<void> {
  const { consumedPoints, msBeforeNext } = await rate.penalty(caller)
  if (consumedPoints > rate.points) throw tooMany(reason, Math.max(1, Math.ceil(msBeforeNext / 1000)))
}
