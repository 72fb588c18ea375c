import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createReadPacing } from '@/lib/etcd/watch/readPacing'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'performance'] }))
afterEach(() => void vi.useRealTimers())

/** Sends a response every `everyMs` for three seconds, and returns how long each of the last second's had to wait. */
function delaysOf(everyMs: number, { bytes = 1_000, isLive = true } = {}): number[] {
  const [waiting, delays] = [[], []]
  let isResting = false
  const pace = createReadPacing((resting) => {
    isResting = resting
  })
  for (let nowMs = 0; nowMs < 3_000; nowMs++) {
    if (nowMs % everyMs === 0) waiting.push(nowMs)
    for (const sentMs of isResting ? [] : waiting.splice(0)) {
      pace(bytes, isLive)
      if (sentMs >= 2_000) delays.push(nowMs - sentMs)
    }
    vi.advanceTimersByTime(1)
  }
  return [...new Set(delays)].sort((a, b) => a - b)
}

it('delays the responses of a busy watch by up to 50 ms', () => {
  expect(delaysOf(1).at(-1)).toBeGreaterThan(45)
  expect(delaysOf(1).at(-1)).toBeLessThanOrEqual(50)
})

it.each([
  ['25 responses per second', 40, {}],
  ['a catch-up', 5, { isLive: false }],
  ['large responses', 5, { bytes: 1_000_000 }],
])('does not delay %s', (_, everyMs, options) => {
  expect(delaysOf(everyMs, options)).toEqual([0])
})
