import { describe, expect, it } from 'vitest'
import { LiveHub } from '@/lib/live'
import { type Frame, type Subscription, stalledAfterMs, waitingLimit } from '@/lib/live/subscription'
import { FakeClock } from '../../support/fakes/fakeClock'
import { emptyRecord, type FakeRecord, fakeReader } from '../../support/fakes/fakeReader'

function setup(): { record: FakeRecord; hub: LiveHub; clock: FakeClock; write: typeof write } {
  const record = emptyRecord()
  const clock = new FakeClock()
  const hub = new LiveHub(fakeReader(record), { clock })
  let seq = 0
  function write(topic: 'changes' | 'members' = 'changes', cluster = 'prod') {
    seq += 1
    record.changeCounters = [
      ...record.changeCounters.filter((p) => p.topic !== topic || p.cluster !== cluster),
      { cluster, topic, seq, cursor: `1:${seq}` },
    ]
    record.announce([topic])
    return seq
  }
  return { record, hub, clock, write }
}

/** Collects all frames until the subscription ends. */
function drain(subscription: Subscription, clock: FakeClock): { frames: Frame[]; over: () => boolean } {
  const frames: Frame[] = []
  let over = false
  void (async () => {
    for (;;) {
      const taken = await subscription.take(clock.nowMs, (woken) => woken)
      if (taken === null) break
      frames.push(...taken)
    }
    over = true
  })()
  return { frames, over: () => over }
}

const subscribe = (hub: LiveHub, cluster: string | null = null, lastEventId: string | null = null) =>
  hub.subscribe({ cluster, isVisible: () => true, lastEventId })

describe('LiveHub', () => {
  it('polls only while it has subscribers', async () => {
    const { hub, clock } = setup()
    expect(clock.sleepers).toBe(0)
    const subscription = await subscribe(hub)
    await clock.advance(100)
    expect(clock.sleepers).toBe(1)
    const second = await subscribe(hub)
    await clock.advance(100)
    expect(clock.sleepers).toBe(1)
    subscription.close()
    subscription.close()
    second.close()
    await clock.advance(100)
    expect(clock.sleepers).toBe(0)
    expect(hub.subscribers).toBe(0)
  })

  it('sends a write within one poll', async () => {
    const { hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub), clock)
    await clock.advance(100)
    write()
    await clock.advance(20)
    expect(frames).toEqual([{ event: 'changed', id: 1, data: { topic: 'changes', cluster: 'prod', cursor: '1:1' } }])
  })

  it('coalesces a burst to four frames per second, ending with the newest cursor', async () => {
    const { hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub), clock)
    await clock.advance(100)
    let last = 0
    for (let i = 0; i < 100; i++) {
      last = write()
      await clock.advance(10)
    }
    await clock.advance(300)
    expect(frames.length).toBeGreaterThanOrEqual(4)
    expect(frames.length).toBeLessThanOrEqual(6)
    expect(frames.at(-1)).toMatchObject({ id: last, data: { cursor: `1:${last}` } })
  })

  it('does not let a busy topic delay a quiet one', async () => {
    const { hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub), clock)
    await clock.advance(100)
    for (let i = 0; i < 10; i++) {
      write('changes')
      await clock.advance(10)
    }
    write('members')
    await clock.advance(20)
    expect(frames.at(-1)?.data).toMatchObject({ topic: 'members' })
  })

  it('sends each client only the updates of its cluster', async () => {
    const { hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub, 'prod'), clock)
    await clock.advance(20)
    write('changes', 'other')
    await clock.advance(200)
    expect(frames).toEqual([])
    write('changes', 'prod')
    await clock.advance(20)
    expect(frames).toHaveLength(1)
  })

  it('resumes with one frame per topic that has changed', async () => {
    const { hub, clock, write } = setup()
    write('changes')
    const seen = write('members')
    write('changes')
    write('changes')
    const { frames } = drain(await subscribe(hub, null, String(seen)), clock)
    await clock.advance(20)
    expect(frames).toEqual([{ event: 'changed', id: 4, data: { topic: 'changes', cluster: 'prod', cursor: '1:4' } }])
  })

  it('advances the event ID only when all earlier updates were sent', async () => {
    const { hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub), clock)
    await clock.advance(20)
    write('members')
    await clock.advance(20)
    write('members') // This update is throttled for 500 ms.
    write('changes')
    await clock.advance(20)
    const second = frames.at(-1)
    expect(second?.data).toMatchObject({ topic: 'changes', cursor: '1:3' })
    // The ID stays at 1, so a client that reconnects with it still gets the throttled `members` update.
    expect(second?.id).toBe(1)
    await clock.advance(600)
    expect(frames.at(-1)).toMatchObject({ id: 3, data: { topic: 'members', cursor: '1:2' } })
  })

  it.each(['99', 'abc', '-1', ''])('sends a resync for the unknown event ID %j', async (id) => {
    const { hub, clock, write } = setup()
    write()
    const { frames } = drain(await subscribe(hub, null, id), clock)
    await clock.advance(20)
    expect(frames).toMatchObject([{ event: 'resync', id: 1 }])
  })

  it('disconnects a stalled client after one resync', async () => {
    const { hub, clock, write } = setup()
    const slow = await subscribe(hub)
    for (let passedMs = 0; passedMs <= stalledAfterMs + 1000; passedMs += 100) {
      write()
      await clock.advance(100)
    }
    expect(hub.subscribers).toBe(0)
    const { frames, over } = drain(slow, clock)
    await clock.advance(20)
    expect(frames.map((frame) => frame.event)).toEqual(['resync'])
    expect(over()).toBe(true)
  })

  it('resyncs a client with too many waiting frames', async () => {
    const { hub, clock, write } = setup()
    const subscription = await subscribe(hub)
    for (let i = 0; i <= waitingLimit; i++) write('changes', `c${i}`)
    await clock.advance(40)
    const { frames } = drain(subscription, clock)
    await clock.advance(20)
    expect(frames.map((frame) => frame.event)).toEqual(['resync'])
  })

  it('misses no update after the database was temporarily unreadable', async () => {
    const { record, hub, clock, write } = setup()
    const { frames } = drain(await subscribe(hub), clock)
    await clock.advance(20)
    record.broken = new Error('disk I/O error')
    write()
    await clock.advance(5_000)
    expect(frames).toEqual([])
    record.broken = null
    await clock.advance(1_100)
    expect(frames).toHaveLength(1)
  })

  it('rejects a subscription while the database cannot be read', async () => {
    const { record, hub } = setup()
    record.broken = new Error('disk I/O error')
    await expect(subscribe(hub)).rejects.toThrow('disk I/O error')
    expect(hub.subscribers).toBe(0)
  })

  it('ends every subscription on close', async () => {
    const { hub, clock } = setup()
    const reading = drain(await subscribe(hub), clock)
    hub.close()
    await clock.advance(20)
    expect(reading.over()).toBe(true)
    expect(drain(await subscribe(hub), clock)).toBeDefined()
    expect(hub.subscribers).toBe(0)
  })
})
