import type { RateLimiterMemory } from 'rate-limiter-flexible'
import { AppError } from '../core/errors'

/** Builds a TOO_MANY_REQUESTS error. Its response has a `Retry-After` header. */
export function tooManyRequests(reason: string, retryAfterS: number): AppError {
  return new AppError('TOO_MANY_REQUESTS', `${reason}. Try again in ${retryAfterS} s.`, { detail: { retryAfterS } })
}

/** Counts one request. Rejects with TOO_MANY_REQUESTS once the caller has exceeded the limit of the current window. */
export async function consumeRateLimit(rate: RateLimiterMemory, caller: string, reason: string): Promise<void> {
  const { consumedPoints, msBeforeNext } = await rate.penalty(caller)
  if (consumedPoints > rate.points) throw tooManyRequests(reason, Math.max(1, Math.ceil(msBeforeNext / 1000)))
}
