import { expect, it } from 'vitest'
import { createSteadyClock } from '@/lib/core/steadyClock'

/** A fake machine whose time can pass, be suspended and be set. */
function machine(startMs = Date.parse('2026-12-17T12:00:00Z')) {
  const is = { wallMs: startMs, awakeMs: 5_000, uptimeMs: 9_000 }
  const jumps: number[] = []
  const sources = { wallMs: () => is.wallMs, awakeMs: () => is.awakeMs, uptimeMs: () => is.uptimeMs }
  const clock = createSteadyClock(sources, (byMs) => jumps.push(byMs))
  return {
    startMs,
    jumps,
    now: () => clock.nowMs() - startMs,
    isDoubted: () => clock.isDoubted?.(),
    pass(ms: number) {
      is.wallMs += ms
      is.awakeMs += ms
      is.uptimeMs += ms
    },
    sleep(ms: number) {
      is.wallMs += ms
      is.uptimeMs += ms
    },
    set(byMs: number) {
      is.wallMs += byMs
    },
  }
}

const [second, minute, day] = [1_000, 60_000, 86_400_000]

it('ignores a jump of two days that lasts ten seconds', () => {
  const its = machine()
  its.pass(minute)
  its.set(2 * day)
  for (let i = 1; i <= 10; i++) {
    its.pass(second)
    expect([its.now(), its.isDoubted()]).toEqual([minute + i * second, true])
  }
  its.set(-2 * day)
  its.pass(second)
  expect([its.now(), its.isDoubted()]).toEqual([minute + 11 * second, false])
  expect(its.jumps).toEqual([2 * day])
})

it.each([
  ['forward', 3 * 60 * minute],
  ['back', -3 * 60 * minute],
])('accepts a jump %s after it has persisted for two NTP polls', (_, byMs) => {
  const its = machine()
  its.set(byMs)
  expect(its.now()).toBe(0)
  its.pass(2 * minute)
  expect(its.now()).toBe(2 * minute)
  its.pass(8 * second)
  expect(its.now()).toBe(2 * minute + 8 * second + byMs)
  its.pass(second)
  expect(its.now()).toBe(2 * minute + 9 * second + byMs)
})

it('follows time spent suspended, even while a jump is pending', () => {
  const its = machine()
  its.sleep(8 * 60 * minute)
  expect(its.now()).toBe(8 * 60 * minute)
  its.set(day)
  expect(its.now()).toBe(8 * 60 * minute)
  its.sleep(minute)
  expect(its.now()).toBe(8 * 60 * minute + minute)
})

it('follows a clock that NTP slews', () => {
  const its = machine()
  for (let i = 1; i <= 600; i++) {
    its.pass(second)
    its.set(80)
    expect(its.now()).toBe(i * (second + 80))
  }
})

it('restarts the waiting period if the clock jumps again', () => {
  const its = machine()
  its.set(day)
  for (let i = 0; i < 2; i++) {
    expect(its.now()).toBe(i * minute)
    its.pass(minute)
    its.set(day)
  }
  expect(its.now()).toBe(2 * minute)
  its.pass(2 * minute)
  expect(its.now()).toBe(4 * minute)
})
