import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createSignInThrottle, type SignInAttempt, type SignInThrottle } from '@/lib/access/signInThrottle'

const minuteMs = 60_000
let throttle: SignInThrottle

beforeEach(() => {
  vi.useFakeTimers()
  throttle = createSignInThrottle()
})
afterEach(() => {
  vi.useRealTimers()
})

/** Makes `count` attempts and returns how many were allowed. */
async function allowedAttempts(count: number, attempt: Partial<SignInAttempt> = {}): Promise<number> {
  let allowed = 0
  for (let one = 0; one < count; one++) {
    const error = await throttle.take({ name: 'ada', address: 'here', isKnownBrowser: false, ...attempt }).then(
      () => null,
      (error: unknown) => error,
    )
    if (error === null) allowed++
    else expect(error).toMatchObject({ code: 'TOO_MANY_REQUESTS' })
  }
  return allowed
}

it('allows five attempts per address and name in 15 minutes', async () => {
  expect(await allowedAttempts(100)).toBe(5)
  vi.advanceTimersByTime(14 * minuteMs)
  expect(await allowedAttempts(1)).toBe(0)
  vi.advanceTimersByTime(minuteMs)
  expect(await allowedAttempts(100)).toBe(5)
})

it('allows 50 attempts per address across all names', async () => {
  let allowed = 0
  for (let name = 0; name < 40; name++) allowed += await allowedAttempts(2, { name: `user-${name}` })
  expect(allowed).toBe(50)
})

it('still allows new addresses and known browsers while a name is under a distributed attack', async () => {
  for (let address = 0; address < 20; address++) expect(await allowedAttempts(9, { address: `bot-${address}` })).toBe(5)
  expect(await allowedAttempts(9, { address: 'new' })).toBe(2)
  expect(await allowedAttempts(99, { address: 'new', isKnownBrowser: true })).toBe(10)
})

it('resets the count after a successful sign-in', async () => {
  const attempt = { name: 'ada', address: 'here', isKnownBrowser: false }
  expect(await allowedAttempts(4)).toBe(4)
  await throttle.forget(attempt)
  expect(await allowedAttempts(9)).toBe(5)
})
