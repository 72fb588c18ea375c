import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { type Attempt, createGuesses, type Guesses } from '@/lib/access/guesses'

const minuteMs = 60_000
let guesses: Guesses

beforeEach(() => {
  vi.useFakeTimers()
  guesses = createGuesses()
})
afterEach(() => {
  vi.useRealTimers()
})

/** Makes `count` attempts and returns how many were allowed. */
async function tries(count: number, attempt: Partial<Attempt> = {}): Promise<number> {
  let made = 0
  for (let one = 0; one < count; one++) {
    const refused = await guesses.take({ name: 'ada', address: 'here', isKnownBrowser: false, ...attempt }).then(
      () => null,
      (error: unknown) => error,
    )
    if (refused === null) made++
    else expect(refused).toMatchObject({ code: 'TOO_MANY_REQUESTS' })
  }
  return made
}

it('allows five attempts per address and name in 15 minutes', async () => {
  expect(await tries(100)).toBe(5)
  vi.advanceTimersByTime(14 * minuteMs)
  expect(await tries(1)).toBe(0)
  vi.advanceTimersByTime(minuteMs)
  expect(await tries(100)).toBe(5)
})

it('allows 50 attempts per address across all names', async () => {
  let made = 0
  for (let name = 0; name < 40; name++) made += await tries(2, { name: `user-${name}` })
  expect(made).toBe(50)
})

it('still allows new addresses and known browsers while a name is under a distributed attack', async () => {
  for (let address = 0; address < 20; address++) expect(await tries(9, { address: `bot-${address}` })).toBe(5)
  expect(await tries(9, { address: 'new' })).toBe(2)
  expect(await tries(99, { address: 'new', isKnownBrowser: true })).toBe(10)
})

it('resets the count after a successful sign-in', async () => {
  const attempt = { name: 'ada', address: 'here', isKnownBrowser: false }
  expect(await tries(4)).toBe(4)
  await guesses.forget(attempt)
  expect(await tries(9)).toBe(5)
})
