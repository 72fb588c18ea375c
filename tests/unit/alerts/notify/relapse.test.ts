// @module-tag slow

import { expect, it } from 'vitest'
import { down, fakeChannel, minuteMs, notifyFixture } from './notifyFixture'

const url = 'http://receiver.test/'
const alarm = { fingerprint: 'f', labels: { member: 'm1' }, groupKey: 'one' }

async function running(kind: string, settings = {}) {
  const fixture = await notifyFixture([fakeChannel('hook', { target: { kind, url }, ...settings })])
  const notifier = fixture.start()
  return {
    ...fixture,
    async step(id: string, phase: 'firing' | 'resolved', forMs: number, overrides = {}) {
      await fixture.alert(id, phase, phase === 'firing' ? { ...alarm, ...overrides } : {})
      notifier.wake()
      await fixture.clock.advance(forMs)
    },
    /** A receiver keeps the last state that it got for a label set. */
    states: () =>
      fixture.received.flatMap(({ notification }) =>
        notification.alerts.map(({ id, firing }) => `${id} ${firing ? 'firing' : 'ended'}`),
      ),
  }
}

it.each(['one', 'two'])('stops resending an end to Alertmanager after a relapse in the group %s', async (groupKey) => {
  const { step, states, received } = await running('alertmanager')
  await step('a', 'firing', 20_000)
  await step('a', 'resolved', 20_000)
  expect(states()).toEqual(['a firing', 'a ended'])
  received.length = 0
  await step('b', 'firing', 150_000, { groupKey })
  expect(states()).toEqual(['b firing', 'b firing', 'b firing'])
  await step('b', 'resolved', 1_000)
  expect(states().at(-1)).toBe('b ended')
})

it.each(['one', 'two'])('sends a webhook no delayed end after a relapse in the group %s', async (groupKey) => {
  const { step, states } = await running('webhook', { groupIntervalMs: 5 * minuteMs })
  await step('a', 'firing', 20_000)
  await step('a', 'resolved', 20_000)
  await step('b', 'firing', 10 * minuteMs, { groupKey })
  await step('b', 'resolved', 10 * minuteMs)
  expect(states()).toEqual(['a firing', 'b firing', 'b ended'])
})

it('drops an end that waited in the outbox until after the relapse', async () => {
  const { step, states, responders, clock } = await running('webhook')
  await step('a', 'firing', 20_000)
  responders.set('hook', down)
  await step('a', 'resolved', minuteMs)
  await step('b', 'firing', 20_000, { groupKey: 'two' })
  responders.clear()
  await clock.advance(minuteMs)
  expect(states()).toEqual(['a firing', 'b firing'])
})

it('sends the end if the alert that fires has other labels', async () => {
  const { step, states } = await running('webhook')
  await step('a', 'firing', 20_000)
  await step('b', 'firing', 20_000, { fingerprint: 'g', labels: { member: 'm2' }, groupKey: 'two' })
  await step('a', 'resolved', 20_000)
  expect(states()).toEqual(['a firing', 'b firing', 'a ended'])
})

it.each([
  ['ends within the silence', 'resolved', ['a firing', 'a ended']],
  ['outlasts the silence', 'firing', ['a firing', 'b firing']],
] as const)('holds the end during a silenced relapse that %s', async (_, phase, expected) => {
  const { step, states, responders, silence, clock } = await running('webhook')
  await step('a', 'firing', 20_000)
  responders.set('hook', down)
  await step('a', 'resolved', 20_000)
  await silence({ forMs: 5 * minuteMs })
  await step('b', 'firing', 20_000, { groupKey: 'two' })
  responders.clear()
  await clock.advance(minuteMs)
  expect(states()).toEqual(['a firing'])
  await step('b', phase, 6 * minuteMs, { groupKey: 'two' })
  expect(states()).toEqual(expected)
})
