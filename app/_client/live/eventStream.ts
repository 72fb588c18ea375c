import type { ChangedFrame } from '@/lib/contract'
import { withBasePath } from '@/lib/core/basePath'
import { withBrowserKey } from '../browserKey'

/**
 * The callbacks of the change stream, whose messages are called frames. The stream reconnects after it ends, fails or
 * goes silent. It resumes after the last received frame, so a short interruption causes no refetch.
 */
export interface StreamEvents {
  readonly onFrame: (frame: ChangedFrame) => void
  /** Frames may have been missed, so all data may be stale. */
  readonly onResync: () => void
  readonly onOpen: () => void
  /** A connection attempt failed. The argument is the time of the next attempt. */
  readonly onFailed: (nextTryAtMs: number) => void
}

export interface OpenStream {
  /** The ID of the latest frame, from which a new stream can resume. */
  readonly position: () => string
  /** Skips the backoff delay, for example when the network is back. */
  readonly retryNow: () => void
  readonly close: () => void
}

/** The subset of EventSource that is used. */
export interface EventSourceLike {
  readonly addEventListener: (type: string, listener: (event: MessageEvent<string>) => void) => void
  readonly close: () => void
}

const STREAM_URL = withBasePath('/api/v1/stream')
const FIRST_RETRY_MS = 500
const LONGEST_RETRY_MS = 10_000
/** The server sends a heartbeat every 15 s. A connection that is silent for this long is dead. */
const SILENCE_MS = 40_000

export function openStream(
  events: StreamEvents,
  position: string,
  connect: (url: string) => EventSourceLike = (url) => new EventSource(withBrowserKey(url)),
): OpenStream {
  let source: EventSourceLike | null = null
  let timer: ReturnType<typeof setTimeout> | undefined
  let lastId = position
  let failures = 0

  const wait = (ms: number, callback: () => void) => {
    clearTimeout(timer)
    timer = setTimeout(callback, ms)
  }
  const drop = () => {
    source?.close()
    source = null
  }
  const fail = () => {
    drop()
    // The server routinely ends streams after a few minutes, so the first reconnection is immediate and not reported.
    const delayMs = failures === 0 ? 0 : Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** (failures - 1))
    if (failures > 0) events.onFailed(Date.now() + delayMs)
    failures += 1
    wait(delayMs, start)
  }
  const start = () => {
    drop()
    const opened = connect(lastId === '' ? STREAM_URL : `${STREAM_URL}?lastEventId=${encodeURIComponent(lastId)}`)
    source = opened
    const on = (type: string, callback?: (event: MessageEvent<string>) => void) =>
      opened.addEventListener(type, (event) => {
        if (source !== opened) return
        wait(SILENCE_MS, fail)
        if (event.lastEventId) lastId = event.lastEventId
        callback?.(event)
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
