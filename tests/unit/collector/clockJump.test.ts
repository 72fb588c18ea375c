import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { withClockWitness } from '@/lib/collector/apiserver/clockWitness'
import { recordSession } from '@/lib/collector/recording/recorder'
import { hourMs } from '@/lib/core/time/lengths'
import { createSteadyClock } from '@/lib/core/time/steadyClock'
import { FakeClock } from '../../support/fakes/fakeClock'
import { leaseKey, leaseValue, writeOf } from '../../support/fakes/fakeWrites'

const { signal } = new AbortController()

function jumpedMachine() {
  const time = new FakeClock()
  const system = { aheadMs: 0 }
  const wallMs = () => time.nowMs() + system.aheadMs
  const clock = { ...createSteadyClock({ wallMs, awakeMs: time.nowMs, uptimeMs: time.nowMs }), sleep: time.sleep }
  system.aheadMs = 8 * hourMs
  return { time, system, clock, wallMs }
}

it.each([
  ['stays', 8 * hourMs],
  ['is undone', 0],
])('dates a change correctly during a jump that %s', async (_, aheadMs) => {
  const { time, system, clock } = jumpedMachine()
  const writtenMs = time.nowMs()
  const timesMs: number[] = []
  const append = async (_target, { timing }) => {
    timesMs.push(timing.receivedAtMs)
    return { changes: 1, lastAtMs: null, hasTimestamps: false }
  }
  async function* session() {
    yield writeOf(2n, leaseKey, leaseValue(), clock.nowMs())
  }
  const context = { changeWriter: { append }, cluster: { id: 1, name: 'test' }, ownership: () => ({}), onDurable() {} }
  const cursor = { epoch: 1, revision: 1n, lastAtMs: null }
  const recorded = recordSession(session, signal, cursor, { ...context, clock, nowMs: clock.nowMs })
  await time.advance(10_000)
  system.aheadMs = aheadMs
  await time.advance(130_000)
  await recorded
  expect(timesMs).toEqual([writtenMs + aheadMs])
})

it('lets an API server confirm a jump only if a connection was lost since the jump', async () => {
  const { time, system, clock, wallMs } = jumpedMachine()
  const headers = { date: new Date(wallMs()).toUTCString() }
  const client = withClockWitness(
    { open: async () => Object.assign(new PassThrough(), { headers, complete: false }) },
    clock,
  )
  system.aheadMs = 0
  const earlier = await client.open('/api/v1/pods', {}, signal)
  earlier.emit('close')
  system.aheadMs = 8 * hourMs
  const watch = await client.open('/api/v1/pods', {}, signal)
  expect(clock.nowMs()).toBe(time.nowMs())
  watch.emit('close')
  await client.open('/api/v1/pods', {}, signal)
  expect(clock.nowMs()).toBe(wallMs())
})
