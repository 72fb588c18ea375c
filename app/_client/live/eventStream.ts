import type { ChangedFrame } from '@/lib/contract'
import { withBasePath } from '@/lib/core/basePath'

/**
 * One connection to the stream of changes that comes back by itself: after an end, any status, silence, and a network
 * that was gone. It goes on behind the last frame it saw, so a short interruption reads nothing again.
 */
export interface StreamEvents {
  readonly onFrame: (frame: ChangedFrame) => void
  /** Frames may have been missed: everything shown may be old. */
  readonly onResync: () => void
  readonly onOpen: () => void
  /** A try has failed. The next one comes at the moment given. */
  readonly onFailed: (nextTryAtMs: number) => void
}

export interface OpenStream {
  /** The id of the newest frame: whoever knows a page made at it has missed nothing. */
  readonly position: () => string
  /** Does not wait for the next try: the network is back, or somebody looks. */
  readonly retryNow: () => void
  readonly close: () => void
}

/** What of an EventSource is used. */
export interface Source {
  readonly addEventListener: (type: string, listener: (event: MessageEvent<string>) => void) => void
  readonly close: () => void
}

const STREAM_URL = withBasePath('/api/v1/stream')
const FIRST_RETRY_MS = 500
const LONGEST_RETRY_MS = 10_000
/** The server says something every 15 s; a connection that is silent for this long is dead. */
const SILENCE_MS = 40_000

export function openStream(
  events: StreamEvents,
  position: string,
  connect: (url: string) => Source = (url) => new EventSource(url),
): OpenStream {
  let source: Source | null = null
  let timer: ReturnType<typeof setTimeout> | undefined
  let lastId = position
  let failures = 0

  const wait = (ms: number, then: () => void) => {
    clearTimeout(timer)
    timer = setTimeout(then, ms)
  }
  const drop = () => {
    source?.close()
    source = null
  }
  const fail = () => {
    drop()
    // The server ends each stream after some minutes: the first try after a good one comes at once, unseen.
    const delayMs = failures === 0 ? 0 : Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** (failures - 1))
    if (failures > 0) events.onFailed(Date.now() + delayMs)
    failures += 1
    wait(delayMs, start)
  }
  const start = () => {
    drop()
    const opened = connect(lastId === '' ? STREAM_URL : `${STREAM_URL}?lastEventId=${encodeURIComponent(lastId)}`)
    source = opened
    const on = (type: string, then?: (event: MessageEvent<string>) => void) =>
      opened.addEventListener(type, (event) => {
        if (source !== opened) return
        wait(SILENCE_MS, fail)
        if (event.lastEventId) lastId = event.lastEventId
        then?.(event)
      })
    on('open', () => {
      failures = 0
      events.onOpen()
    })
    on('alive')
    on('changed', ({ data }) => events.onFrame(JSON.parse(data) as ChangedFrame))
    on('resync', events.onResync)
    opened.addEventListener('error', () => {
      if (source === opened) fail()
    })
    wait(SILENCE_MS, fail)
  }
  start()
  return {
    position: () => lastId,
    retryNow: () => {
      if (failures > 0) start()
    },
    close: () => {
      clearTimeout(timer)
      drop()
    },
  }
}
