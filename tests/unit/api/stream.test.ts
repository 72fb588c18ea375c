import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { changedFrame } from '@/lib/contract'
import { eventStream, LiveHub } from '@/lib/live'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { FakeClock } from '../../support/fakes/fakeClock'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { clusterRow, emptyRecord, type FakeRecord, fakeReader } from '../../support/fakes/fakeReader'
import { callRoute } from './routes'

let record: FakeRecord
let dispose: () => void
let seq = 0

beforeEach(() => {
  seq = 0
  record = emptyRecord()
  record.clusters = [clusterRow()]
  dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: fakeReader(record),
    version: '0.0.0',
    startedAtMs: 0,
    settings: {
      databaseUrl: 'file:x',
      clusters: [{ name: 'prod', endpoints: ['http://10.0.0.1:2379'] }],
    },
  })
})
afterEach(() => dispose())

function write(topic: 'changes' | 'members' = 'changes') {
  seq += 1
  record.changeCounters = [
    ...record.changeCounters.filter((p) => p.topic !== topic),
    { cluster: 'prod', topic, seq, cursor: `1:${seq}` },
  ]
  record.announce([topic])
}

/** Parses server-sent events from a response body, regardless of chunk boundaries. */
class Events {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>
  readonly #decoder = new TextDecoder()
  #buffer = ''

  constructor(body: ReadableStream<Uint8Array> | null) {
    if (!body) throw new Error('the response has no body')
    this.#reader = body.getReader()
  }

  /** Returns the next event, or null at the end of the stream. */
  async next(): Promise<Record<string, string> | null> {
    for (;;) {
      const end = this.#buffer.indexOf('\n\n')
      if (end >= 0) {
        const block = this.#buffer.slice(0, end)
        this.#buffer = this.#buffer.slice(end + 2)
        return Object.fromEntries(
          block.split('\n').map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)]),
        )
      }
      const { done, value } = await this.#reader.read()
      if (done) return null
      this.#buffer += this.#decoder.decode(value, { stream: true })
    }
  }

  cancel = () => this.#reader.cancel()
}

describe('GET /api/v1/stream', () => {
  it('sends the retry interval immediately, and then change frames', async () => {
    const response = await callRoute('stream')
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-cache, no-transform',
      'x-accel-buffering': 'no',
    })
    const events = new Events(response.body)
    expect(await events.next()).toEqual({ retry: '1000', id: '0', event: 'alive', data: '{}' })
    write()
    const event = await events.next()
    expect(event).toMatchObject({ id: '1', event: 'changed' })
    expect(changedFrame.parse(JSON.parse(event?.data ?? ''))).toEqual({
      topic: 'changes',
      cluster: 'prod',
      cursor: '1:1',
    })
    await events.cancel()
  })

  it.each([
    ['the Last-Event-ID header', {}, { 'last-event-id': '2' }],
    ['the lastEventId parameter', { lastEventId: '2' }, {}],
  ])('resumes from %s with one frame per changed topic', async (_what, query, headers) => {
    write('members')
    write('members')
    write('changes')
    const events = new Events(
      (await callRoute('stream', query as Record<string, string>, { headers: headers as Record<string, string> })).body,
    )
    await events.next()
    expect(await events.next()).toMatchObject({ id: '3', event: 'changed' })
    await events.cancel()
  })

  it('sends a resync to a client with an unknown event ID', async () => {
    const events = new Events((await callRoute('stream', {}, { headers: { 'last-event-id': '77' } })).body)
    await events.next()
    const event = await events.next()
    expect(event?.event).toBe('resync')
    expect(JSON.parse(event?.data ?? '').reason).toMatch(/\.$/)
    await events.cancel()
  })

  it('ends when the request is aborted', async () => {
    const request = new AbortController()
    const events = new Events((await callRoute('stream', {}, { signal: request.signal })).body)
    await events.next()
    request.abort()
    expect(await events.next()).toBeNull()
  })

  it('counts open streams in /metrics until the client disconnects', async () => {
    const subscribers = async () =>
      /etcdscope_stream_subscribers (\d+)/.exec(await (await callRoute('exposition')).text())?.[1]
    const events = new Events((await callRoute('stream')).body)
    expect(await subscribers()).toBe('1')
    await events.cancel()
    expect(await subscribers()).toBe('0')
  })
})

describe('an event stream', () => {
  async function open(clock: FakeClock, signal = new AbortController().signal) {
    const hub = new LiveHub(fakeReader(record), { clock })
    const subscription = await hub.subscribe({ cluster: null, isVisible: () => true, lastEventId: null })
    return { hub, events: new Events(eventStream(subscription, { signal, isAuthorized: async () => true, clock })) }
  }

  it('delivers a write within 50 ms, and the next one of a burst within 400 ms', async () => {
    const clock = new FakeClock()
    const { events } = await open(clock)
    await events.next()
    for (const withinMs of [50, 400]) {
      let delivered: Record<string, string> | null = null
      void events.next().then((event) => {
        delivered = event
      })
      write()
      await clock.advance(withinMs)
      expect(delivered).toMatchObject({ id: String(seq), event: 'changed' })
    }
    await events.cancel()
  })

  it('sends a keep-alive every 15 s while idle', async () => {
    const clock = new FakeClock()
    const { events } = await open(clock)
    await events.next()
    const silence = events.next()
    await clock.advance(15_000)
    expect(await silence).toMatchObject({ event: 'alive' })
    await events.cancel()
  })

  it('closes after five minutes, so that clients reconnect routinely', async () => {
    const clock = new FakeClock()
    const { hub, events } = await open(clock)
    let blocks = 0
    let over = false
    void (async () => {
      while ((await events.next()) !== null) blocks += 1
      over = true
    })()
    await clock.advance(299_000)
    expect(over).toBe(false)
    expect(blocks).toBeGreaterThanOrEqual(19)
    await clock.advance(2_000)
    expect(over).toBe(true)
    expect(hub.subscribers).toBe(0)
  })

  it('also closes if a frame is always waiting', async () => {
    const clock = new FakeClock()
    const subscription = { take: async () => [{ id: '1', event: 'resync', data: {} }], close: () => {} }
    const { signal } = new AbortController()
    const stream = eventStream(subscription, { signal, isAuthorized: async () => true, clock }).getReader()
    let minutes = 0
    for (; minutes < 20 && !(await stream.read()).done; minutes++) await clock.advance(60_000)
    expect(minutes).toBeGreaterThanOrEqual(5)
    expect(minutes).toBeLessThan(8)
  })

  it('sends a resync and closes if the client does not read', async () => {
    const clock = new FakeClock()
    const { hub, events } = await open(clock)
    for (let i = 0; i < 200; i++) {
      write()
      await clock.advance(100)
    }
    expect(hub.subscribers).toBe(0)
    const received: string[] = []
    for (let event = await events.next(); event !== null; event = await events.next())
      received.push(event.event ?? 'other')
    expect(received.at(-1)).toBe('resync')
    expect(received.length).toBeLessThan(5)
  })

  it('leaves no timer running if the request was already aborted', async () => {
    const clock = new FakeClock()
    const { hub, events } = await open(clock, AbortSignal.abort())
    await events.next()
    expect(await events.next()).toBeNull()
    await clock.advance(100)
    expect(hub.subscribers).toBe(0)
    expect(clock.sleepers).toBe(0)
  })
})
