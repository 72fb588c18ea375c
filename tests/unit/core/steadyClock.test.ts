import { expect, it } from 'vitest'
import { createSteadyClock } from '@/lib/core/time/steadyClock'

/** A fake machine whose time can pass, be suspended and be set. */
function fakeMachine(startMs = Date.parse('2026-12-17T12:00:00Z')) {
  const time = { wallMs: startMs, awakeMs: 5_000, uptimeMs: 9_000 }
  const jumps: number[] = []
  const sources = { wallMs: () => time.wallMs, awakeMs: () => time.awakeMs, uptimeMs: () => time.uptimeMs }
  const clock = createSteadyClock(sources, (byMs) => jumps.push(byMs))
  return {
    startMs,
    jumps,
    now: () => clock.nowMs() - startMs,
    hasPendingJump: () => clock.jumps.pendingMs() !== 0,
    confirm: (ms: number) => clock.jumps.confirm(startMs + ms),
    corrected: (ms: number) => clock.jumps.corrected(startMs + ms) - startMs,
    pass(ms: number) {
      time.wallMs += ms
      time.awakeMs += ms
      time.uptimeMs += ms
    },
    sleep(ms: number) {
      time.wallMs += ms
      time.uptimeMs += ms
    },
    set(byMs: number) {
      time.wallMs += byMs
    },
  }
}

const [second, minute, day] = [1_000, 60_000, 86_400_000]

it('ignores a jump of two days that lasts ten seconds', () => {
  const machine = fakeMachine()
  machine.pass(minute)
  machine.set(2 * day)
  for (let i = 1; i <= 10; i++) {
    machine.pass(second)
    expect([machine.now(), machine.hasPendingJump()]).toEqual([minute + i * second, true])
  }
  machine.set(-2 * day)
  machine.pass(second)
  expect([machine.now(), machine.hasPendingJump()]).toEqual([minute + 11 * second, false])
  expect(machine.jumps).toEqual([2 * day])
})

it.each([
  ['forward', 3 * 60 * minute],
  ['back', -3 * 60 * minute],
])('accepts a jump %s after it has persisted for two NTP polls', (_, byMs) => {
  const machine = fakeMachine()
  machine.set(byMs)
  expect(machine.now()).toBe(0)
  machine.pass(2 * minute)
  expect(machine.now()).toBe(2 * minute)
  machine.pass(8 * second)
  expect(machine.now()).toBe(2 * minute + 8 * second + byMs)
  machine.pass(second)
  expect(machine.now()).toBe(2 * minute + 9 * second + byMs)
})

it('follows time spent suspended, even while a jump is pending', () => {
  const machine = fakeMachine()
  machine.sleep(8 * 60 * minute)
  expect(machine.now()).toBe(8 * 60 * minute)
  machine.set(day)
  expect(machine.now()).toBe(8 * 60 * minute)
  machine.sleep(minute)
  expect(machine.now()).toBe(8 * 60 * minute + minute)
  expect(machine.jumps).toEqual([day])
})

it('follows a clock that NTP slews', () => {
  const machine = fakeMachine()
  for (let i = 1; i <= 600; i++) {
    machine.pass(second)
    machine.set(80)
    expect(machine.now()).toBe(i * (second + 80))
  }
})

it('restarts the waiting period if the clock jumps again', () => {
  const machine = fakeMachine()
  machine.set(day)
  for (let i = 0; i < 2; i++) {
    expect(machine.now()).toBe(i * minute)
    machine.pass(minute)
    machine.set(day)
  }
  expect(machine.now()).toBe(2 * minute)
  machine.pass(2 * minute)
  expect(machine.now()).toBe(4 * minute)
})

it('accepts a jump at once only if another clock agrees, and corrects the times since the jump', () => {
  const machine = fakeMachine()
  machine.pass(minute)
  machine.set(day)
  for (const otherMs of [minute, 2 * day, Number.NaN]) machine.confirm(otherMs)
  expect(machine.now()).toBe(minute)
  machine.pass(second)
  machine.confirm(day + minute)
  expect(machine.now()).toBe(day + minute + second)
  expect([0, minute, machine.now()].map(machine.corrected)).toEqual([0, day + minute, machine.now()])
})
