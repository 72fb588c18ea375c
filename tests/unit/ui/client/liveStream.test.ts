import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type EventSourceLike, openStream, type StreamEvents } from '@/app/_client/live/eventStream'
import { shareStream, type TabChannel } from '@/app/_client/live/sharedStream'

beforeEach(() => void vi.useFakeTimers({ now: 1_000_000 }))
afterEach(() => void vi.useRealTimers())

type Listener = Parameters<EventSourceLike['addEventListener']>[1]

/** A fake EventSource server. The test controls the events of each connection attempt. */
function fakeServer() {
  const tries: { url: string; isClosed: boolean; tell: (type: string, data?: string, lastEventId?: string) => void }[] =
    []
  const connect = (url: string): EventSourceLike => {
    const listeners: [string, Listener][] = []
    const one = {
      url,
      isClosed: false,
      tell: (type: string, data = '{}', lastEventId = '') => {
        for (const [listenedType, listener] of listeners) {
          if (listenedType === type) listener({ data, lastEventId } as MessageEvent<string>)
        }
      },
    }
    tries.push(one)
    return {
      addEventListener: (type, listener) => void listeners.push([type, listener]),
      close: () => {
        one.isClosed = true
      },
    }
  }
  return { tries, connect, last: () => tries[tries.length - 1] ?? expect.fail('no client has connected') }
}

function eventRecorder(): StreamEvents & { readonly log: string[] } {
  const log: string[] = []
  return {
    log,
    onFrame: ({ cursor }) => log.push(`frame ${cursor}`),
    onResync: () => log.push('resync'),
    onOpen: () => log.push('open'),
    onFailed: (nextTryAtMs) => log.push(`failed, again in ${nextTryAtMs - Date.now()} ms`),
  }
}

describe('stream connection', () => {
  it('starts at the position of the page and resumes after the last event', () => {
    const server = fakeServer()
    const events = eventRecorder()
    openStream(events, '7', server.connect)
    expect(server.last().url).toBe('/api/v1/stream?lastEventId=7')
    server.last().tell('open')
    server.last().tell('changed', '{"cursor":"1:5"}', '9')
    server.last().tell('error')
    vi.advanceTimersByTime(0)
    expect(server.last().url).toBe('/api/v1/stream?lastEventId=9')
    server.last().tell('open')
    expect(events.log).toEqual(['open', 'frame 1:5', 'open'])
  })

  it('reconnects after any error, with backoff up to 10 s', () => {
    const server = fakeServer()
    const events = eventRecorder()
    openStream(events, '', server.connect)
    for (let i = 0; i < 8; i++) {
      server.last().tell('error')
      vi.advanceTimersByTime(10_000)
    }
    expect(server.tries).toHaveLength(9)
    expect(events.log.map((line) => Number(/\d+/.exec(line)?.[0]))).toEqual([
      500, 1000, 2000, 4000, 8000, 10_000, 10_000,
    ])
    server.last().tell('open')
    server.last().tell('error')
    vi.advanceTimersByTime(0)
    expect(server.tries).toHaveLength(10)
  })

  it('reconnects after 40 s without an event', () => {
    const server = fakeServer()
    openStream(eventRecorder(), '', server.connect)
    server.last().tell('open')
    vi.advanceTimersByTime(30_000)
    server.last().tell('alive')
    vi.advanceTimersByTime(39_000)
    expect(server.tries).toHaveLength(1)
    vi.advanceTimersByTime(1_001)
    expect(server.tries).toHaveLength(2)
    expect(server.tries[0]?.isClosed).toBe(true)
  })

  it('reconnects immediately on request, and never after it is closed', () => {
    const server = fakeServer()
    const stream = openStream(eventRecorder(), '', server.connect)
    for (let i = 0; i < 6; i++) {
      server.last().tell('error')
      vi.advanceTimersByTime(i < 5 ? 10_000 : 0)
    }
    const before = server.tries.length
    stream.retryNow()
    expect(server.tries).toHaveLength(before + 1)
    stream.close()
    vi.advanceTimersByTime(60_000)
    expect(server.tries).toHaveLength(before + 1)
  })
})

/** A fake BroadcastChannel. A message from one tab reaches all the others. */
function fakeBrowser() {
  const open = new Set<TabChannel>()
  return (): TabChannel => {
    const channel: TabChannel = {
      onmessage: null,
      postMessage: (message) => {
        for (const other of [...open]) if (other !== channel) other.onmessage?.({ data: message })
      },
      close: () => void open.delete(channel),
    }
    open.add(channel)
    return channel
  }
}

describe('stream sharing between tabs', () => {
  it('shares one stream, and hands it over when the owning tab closes', () => {
    const server = fakeServer()
    const newChannel = fakeBrowser()
    const tabs = [eventRecorder(), eventRecorder(), eventRecorder()].map((events) => {
      const stream = shareStream(events, {
        position: '7',
        channel: newChannel(),
        open: (handlers, position) => openStream(handlers, position, server.connect),
      })
      vi.advanceTimersByTime(200)
      return { events, stream }
    })
    expect(server.tries).toHaveLength(1)
    server.last().tell('open')
    server.last().tell('changed', '{"cursor":"1:5"}', '9')
    for (const { events } of tabs) expect(events.log.filter((line) => line !== 'open')).toEqual(['frame 1:5'])

    tabs[0]?.stream.close()
    vi.advanceTimersByTime(500)
    expect(server.tries.filter(({ isClosed }) => !isClosed)).toHaveLength(1)
    server.last().tell('open')
    server.last().tell('changed', '{"cursor":"1:6"}', '10')
    for (const { events } of tabs.slice(1)) expect(events.log.at(-1)).toBe('frame 1:6')
  })

  it('resyncs a new tab whose page is older than the shared stream', () => {
    const server = fakeServer()
    const newChannel = fakeBrowser()
    const open = (handlers: StreamEvents, position: string) => openStream(handlers, position, server.connect)
    shareStream(eventRecorder(), { position: '7', channel: newChannel(), open })
    vi.advanceTimersByTime(200)
    server.last().tell('open', '', '12')
    const late = eventRecorder()
    shareStream(late, { position: '11', channel: newChannel(), open })
    vi.advanceTimersByTime(200)
    expect(late.log).toContain('resync')
  })

  it('settles on one stream when several tabs open at once', () => {
    const server = fakeServer()
    const newChannel = fakeBrowser()
    const open = (handlers: StreamEvents, position: string) => openStream(handlers, position, server.connect)
    for (let i = 0; i < 6; i++) shareStream(eventRecorder(), { position: '7', channel: newChannel(), open })
    vi.advanceTimersByTime(1_000)
    expect(server.tries.filter(({ isClosed }) => !isClosed)).toHaveLength(1)
  })
})
