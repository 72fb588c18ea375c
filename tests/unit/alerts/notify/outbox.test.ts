// @module-tag slow

import { describe, expect, it } from 'vitest'
import { outboxLimit } from '@/lib/alerts/notify/planner'
import { notSent } from '@/lib/alerts/notify/sendOutcome'
import { down, fakeChannel, minuteMs, notifyFixture } from './notifyFixture'

describe('the outbox', () => {
  it('delivers everything in order after a receiver was down for a minute', async () => {
    const fixture = await notifyFixture()
    fixture.responders.set('hook', down)
    fixture.start()
    for (let i = 0; i < 30; i++) {
      await fixture.alert(`a${i}`, 'firing')
      await fixture.clock.advance(1_000)
      await fixture.alert(`a${i}`, 'resolved')
      await fixture.clock.advance(1_000)
    }
    expect(fixture.received).toEqual([])
    fixture.responders.delete('hook')
    await fixture.clock.advance(minuteMs)
    for (let i = 0; i < 30; i++) {
      const reasons = fixture.received.filter(({ notification }) => notification.groupKey === `a${i}`)
      expect(reasons.map(({ notification }) => notification.reason)).toEqual(['firing', 'resolved'])
    }
    expect(fixture.received).toHaveLength(60)
    expect(new Set(fixture.received.map(({ key }) => key)).size).toBe(60)
  })

  it('sends a message whose commit seemed to fail, and does not poll an empty outbox', async () => {
    const fixture = await notifyFixture()
    let reads = 0
    fixture.start((writer) => ({
      async commitPlan(plan) {
        await writer.commitPlan(plan)
        if (plan.notifications.length > 0) throw new Error('The connection was lost.')
      },
      waiting: (...args) => writer.waiting(...args).finally(() => reads++),
    }))
    await fixture.clock.advance(5 * minuteMs)
    expect(reads).toBe(1)
    await fixture.alert('a', 'firing')
    await fixture.clock.advance(2_000)
    expect(fixture.received).toHaveLength(1)
  })

  it('retries with the same key, using exponential backoff with jitter', async () => {
    const fixture = await notifyFixture()
    const attempts: { key: string; atMs: number }[] = []
    fixture.responders.set('hook', ({ key }) => {
      attempts.push({ key, atMs: fixture.clock.nowMs() })
      return down()
    })
    fixture.start()
    await fixture.alert('a', 'firing')
    await fixture.clock.advance(6 * minuteMs)
    expect(new Set(attempts.map(({ key }) => key)).size).toBe(1)
    const delays = attempts.slice(1).map(({ atMs }, i) => atMs - (attempts[i]?.atMs ?? 0))
    for (const [i, delayMs] of delays.entries()) {
      const ceilingMs = Math.min(15_000, 1_000 * 2 ** i)
      expect(delayMs).toBeGreaterThanOrEqual(ceilingMs / 2)
      expect(delayMs).toBeLessThanOrEqual(ceilingMs + 1)
    }
    expect(delays.length).toBeGreaterThan(20)
  })

  it('sets a message aside after a day, continues with the next, and sends it once that is possible', async () => {
    const fixture = await notifyFixture([fakeChannel('hook', { repeatIntervalMs: 30 * 24 * 60 * minuteMs })])
    fixture.responders.set('hook', ({ notification }) => (notification.groupKey === 'old' ? down() : notSent('later')))
    const before = fixture.start()
    await fixture.alert('old', 'firing')
    await fixture.clock.advance(5_000)
    await before.stop()
    await fixture.clock.advance(24 * 60 * minuteMs)
    fixture.start()
    await fixture.clock.advance(2 * minuteMs)
    expect(await fixture.reader.outboxCounts()).toEqual([
      { channelId: 'hook', waiting: 1, rejected: 1, retried: 0, failed: 0 },
    ])
    expect(await fixture.reader.notifiedOf(['old'])).toMatchObject([{ channelId: 'hook', state: 'failed' }])
    fixture.responders.delete('hook')
    await fixture.alert('new', 'firing')
    await fixture.clock.advance(2 * minuteMs)
    expect(fixture.received.map(({ notification }) => notification.groupKey).sort()).toEqual(['new', 'old'])
  })

  it('retries a rejected message rarely, and sends the next one immediately', async () => {
    const fixture = await notifyFixture()
    let attempts = 0
    fixture.responders.set('hook', ({ notification }) => {
      if (notification.groupKey !== 'bad') return { ok: true, status: 200, detail: '' }
      attempts++
      return notSent('receiver.test answered 400.', { status: 400, refused: true })
    })
    fixture.start()
    await fixture.alert('bad', 'firing')
    await fixture.alert('good', 'firing')
    await fixture.clock.advance(5 * minuteMs)
    expect(attempts).toBeLessThanOrEqual(3)
    expect(fixture.received.map(({ notification }) => notification.groupKey)).toEqual(['good'])
  })

  it('backs off a message that keeps failing, and sends all others', async () => {
    const fixture = await notifyFixture()
    let attempts = 0
    fixture.responders.set('hook', ({ notification }) => {
      if (notification.groupKey !== 'bad') return { ok: true, status: 200, detail: '' }
      attempts++
      return notSent('receiver.test answered 500.', { status: 500 })
    })
    fixture.start()
    await fixture.alert('bad', 'firing')
    for (let i = 0; i < 60; i++) {
      await fixture.alert(`a${i}`, 'firing')
      // The message is due within 20 s. To save time, the clock then jumps over most of the minute's polls.
      await fixture.clock.advance(20_000)
      fixture.clock.skipTime(38_000)
      await fixture.clock.advance(2_000)
    }
    expect(fixture.received).toHaveLength(60)
    const delays = fixture.received.map(({ atMs }, i) => atMs - (fixture.startMs + i * minuteMs))
    expect(Math.max(...delays)).toBeLessThan(20_000)
    // The failing message is still retried, but rarely.
    expect(attempts).toBeGreaterThan(5)
    expect(attempts).toBeLessThan(25)
    expect(await fixture.reader.outboxCounts()).toMatchObject([{ waiting: 1 }])
    expect(await fixture.reader.channelHealth()).toMatchObject([{ lastError: 'receiver.test answered 500.' }])
  })

  it.each([
    ['alone', 0],
    ['with other groups', 1],
  ])('sends the newer message of a group whose older message keeps failing, %s', async (_what, others) => {
    const fixture = await notifyFixture()
    fixture.responders.set('hook', ({ notification: { groupKey, alerts } }) =>
      groupKey === 'down' && alerts.length < 3
        ? notSent('receiver.test answered 500.', { status: 500 })
        : { ok: true, status: 200, detail: '' },
    )
    fixture.start()
    for (const [i, id] of ['m1', 'm2', 'm3'].entries()) {
      await fixture.alert(id, 'firing', { groupKey: 'down' })
      if (others > 0) await fixture.alert(`other${i}`, 'firing')
      await fixture.clock.advance(1_000)
    }
    await fixture.clock.advance(2 * minuteMs)
    const delivered = fixture.received.filter(({ notification }) => notification.groupKey === 'down')
    expect(delivered.map(({ notification }) => notification.alerts.map(({ id }) => id).sort())).toEqual([
      ['m1', 'm2', 'm3'],
    ])
    // The delivered message has replaced the two older ones, so they must not be sent later.
    expect(await fixture.reader.outboxCounts()).toEqual([])
    await fixture.alert('m1', 'resolved')
    await fixture.alert('m2', 'resolved')
    await fixture.alert('m3', 'resolved')
    await fixture.clock.advance(minuteMs)
    expect(fixture.received.at(-1)?.notification).toMatchObject({ reason: 'resolved' })
  })

  it('keeps the order of a group and backs off while the receiver fails every request', async () => {
    const fixture = await notifyFixture()
    let attempts = 0
    fixture.responders.set('hook', () => {
      attempts++
      return notSent('receiver.test answered 500.', { status: 500 })
    })
    fixture.start()
    for (let i = 0; i < 10; i++) {
      await fixture.alert(`a${i}`, 'firing', { groupKey: 'one' })
      await fixture.clock.advance(1_000)
    }
    await fixture.clock.advance(20 * minuteMs)
    // There are two attempts every 7 to 15 s.
    expect(attempts).toBeLessThan((2 * 20 * 60) / 7)
    fixture.responders.delete('hook')
    await fixture.clock.advance(minuteMs)
    const delivered = fixture.received.map(({ notification }) => notification.alerts.length)
    expect(delivered).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
  })

  it('respects Retry-After', async () => {
    const fixture = await notifyFixture()
    fixture.responders.set('hook', () => {
      if (fixture.clock.nowMs() < fixture.startMs + 30_000) return notSent('429', { status: 429, retryAfterMs: 45_000 })
      return { ok: true, status: 200, detail: '' }
    })
    fixture.start()
    await fixture.alert('a', 'firing')
    await fixture.clock.advance(44_000)
    expect(fixture.received).toEqual([])
    await fixture.clock.advance(3_000)
    expect(fixture.received).toHaveLength(1)
  })

  it('does not let a dead or slow channel delay another', async () => {
    const fixture = await notifyFixture([fakeChannel('dead'), fakeChannel('fast'), fakeChannel('slow')])
    fixture.responders.set('dead', down)
    fixture.responders.set('slow', async () => {
      await fixture.clock.sleep(30_000)
      return { ok: true, status: 200, detail: '' }
    })
    fixture.start()
    for (let i = 0; i < 20; i++) await fixture.alert(`a${i}`, 'firing')
    await fixture.clock.advance(5_000)
    expect(fixture.received.filter(({ channel }) => channel === 'fast')).toHaveLength(20)
    expect(fixture.received.filter(({ channel }) => channel !== 'fast')).toHaveLength(0)
    await fixture.clock.advance(5 * minuteMs)
    expect(fixture.received.filter(({ channel }) => channel === 'slow')).toHaveLength(20)
    const health = await fixture.reader.channelHealth()
    expect(health.find(({ channelId }) => channelId === 'dead')).toMatchObject({
      lastSentMs: null,
      lastError: 'receiver.test refuses the connection.',
    })
    expect(health.find(({ channelId }) => channelId === 'fast')).toMatchObject({ failures: 0, lastError: null })
  })

  it('is bounded, and sends the changes that happened while it was full afterwards', async () => {
    const fixture = await notifyFixture([fakeChannel('hook', { groupBy: ['member'] })])
    fixture.responders.set('hook', down)
    fixture.start()
    const ids = Array.from({ length: outboxLimit + 20 }, (_, i) => `a${i}`)
    await fixture.alerts(ids, 'firing')
    await fixture.clock.advance(minuteMs)
    expect(await fixture.reader.outboxCounts()).toMatchObject([{ waiting: outboxLimit }])
    fixture.responders.delete('hook')
    await fixture.clock.advance(3 * minuteMs)
    const delivered = new Set(fixture.received.flatMap(({ notification }) => notification.alerts.map(({ id }) => id)))
    expect(delivered.size).toBe(ids.length)
  })

  it('processes each transition once across a restart, including those during the downtime', async () => {
    const fixture = await notifyFixture()
    const first = fixture.start()
    await fixture.alert('a', 'firing')
    await fixture.clock.advance(2_000)
    await first.stop()
    await fixture.alert('b', 'firing')
    await fixture.alert('a', 'resolved')
    fixture.start()
    await fixture.clock.advance(2_000)
    // Different groups are sent concurrently, so their order varies.
    expect(fixture.summaries().sort()).toEqual([
      '0m hook firing [a] []',
      '0m hook firing [b] []',
      '0m hook resolved [] [a]',
    ])
  })

  it('resolves an alert in its original group after the grouping has changed', async () => {
    const fixture = await notifyFixture()
    const first = fixture.start()
    await fixture.alert('a', 'firing', { groupKey: 'one' })
    await fixture.clock.advance(2_000)
    await fixture.alert('a', 'firing', { groupKey: 'two' })
    await fixture.clock.advance(2_000)
    await first.stop()
    fixture.start()
    await fixture.clock.advance(2_000)
    await fixture.alert('a', 'resolved', { groupKey: 'three' })
    await fixture.clock.advance(2_000)
    expect(fixture.received.map(({ notification: { reason, groupKey } }) => `${reason} ${groupKey}`)).toEqual([
      'firing one',
      'resolved one',
    ])
  })

  it('sends the firing alerts to a new channel, and removes the state of a deleted one', async () => {
    const fixture = await notifyFixture([])
    fixture.start()
    await fixture.alert('a', 'firing')
    await fixture.alert('b', 'firing')
    await fixture.alert('b', 'resolved')
    await fixture.clock.advance(5_000)
    await fixture.setChannels([fakeChannel('late')])
    await fixture.clock.advance(2_000)
    expect(fixture.summaries()).toEqual(['0m late firing [a] []'])
    fixture.responders.set('late', down)
    await fixture.alert('a', 'resolved')
    await fixture.clock.advance(2_000)
    await fixture.setChannels([])
    await fixture.clock.advance(2_000)
    expect(await fixture.reader.outboxCounts()).toEqual([])
    expect(await fixture.reader.channelHealth()).toEqual([])
  })
})
