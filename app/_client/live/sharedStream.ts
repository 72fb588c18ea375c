import type { ChangedFrame } from '@/lib/contract'
import { type OpenStream, openStream, type StreamEvents } from './eventStream'

/**
 * The messages between tabs. Browsers allow only six connections per server, so one stream per tab would leave none for
 * requests. One visible tab owns the stream and forwards the server's messages (frames) to the other tabs. Hidden tabs
 * do not take part, and catch up when they are shown.
 */
type Message =
  | { readonly kind: 'who' }
  /** The tab that owns the stream sends this message in reply to `who`, and repeats it as a heartbeat. */
  | { readonly kind: 'here'; readonly id: number; readonly position: string; readonly nextTryAtMs: number | null }
  | { readonly kind: 'gone' }
  | { readonly kind: 'frame'; readonly frame: ChangedFrame }
  | { readonly kind: 'resync' }

export interface TabChannel {
  onmessage: ((event: { readonly data: Message }) => void) | null
  readonly postMessage: (message: Message) => void
  readonly close: () => void
}

export interface SharedStreamOptions {
  /** The ID of the latest frame when the page was rendered. */
  readonly position: string
  /** Null if the browser has no BroadcastChannel. Each tab then opens its own stream. */
  readonly channel: TabChannel | null
  readonly open?: (events: StreamEvents, position: string) => OpenStream
}

/** How long a tab waits for a reply to `who` before it opens its own stream. `followOwner` handles a late reply. */
const REPLY_TIMEOUT_MS = 120
const HEARTBEAT_MS = 5_000
const SILENCE_MS = 12_000

export function shareStream(events: StreamEvents, options: SharedStreamOptions): OpenStream {
  const { channel, open = openStream } = options
  const id = Math.random()
  let ownStream: OpenStream | null = null
  let position = options.position
  let listening = false
  /** Frames are forwarded only if another tab exists. Every tab reveals itself by sending `who` when it starts. */
  let hasOthers = false
  let nextTryAtMs: number | null = null
  let timer: ReturnType<typeof setTimeout> | undefined
  const wait = (ms: number, callback: () => void) => {
    clearTimeout(timer)
    timer = setTimeout(callback, ms)
  }

  const announceOwner = () => {
    channel?.postMessage({ kind: 'here', id, position: ownStream?.position() ?? position, nextTryAtMs })
    if (channel !== null) wait(HEARTBEAT_MS, announceOwner)
  }
  const becomeOwner = () => {
    ownStream = open(
      {
        onFrame: (frame) => {
          if (hasOthers) channel?.postMessage({ kind: 'frame', frame })
          events.onFrame(frame)
        },
        onResync: () => {
          if (hasOthers) channel?.postMessage({ kind: 'resync' })
          events.onResync()
        },
        onOpen: () => {
          nextTryAtMs = null
          announceOwner()
          events.onOpen()
        },
        onFailed: (ms) => {
          nextTryAtMs = ms
          announceOwner()
          events.onFailed(ms)
        },
      },
      position,
    )
    announceOwner()
  }
  const findOwner = () => {
    wait(REPLY_TIMEOUT_MS, becomeOwner)
    channel?.postMessage({ kind: 'who' })
  }
  /**
   * Follows the tab that sent `here`. If this tab also owns a stream, the tab with the lower ID stays the owner. If the
   * owner is at a different stream position when following starts, frames were missed and all data is refetched.
   */
  const followOwner = (other: Extract<Message, { kind: 'here' }>) => {
    if (ownStream !== null) {
      if (other.id > id) return announceOwner()
      position = ownStream.position()
      ownStream.close()
      ownStream = null
      listening = false
    }
    if (!listening && position !== other.position) events.onResync()
    listening = true
    position = other.position
    if (other.nextTryAtMs === null) events.onOpen()
    else events.onFailed(other.nextTryAtMs)
    wait(SILENCE_MS, findOwner)
  }

  if (channel === null) becomeOwner()
  else {
    channel.onmessage = ({ data }) => {
      hasOthers = true
      if (data.kind === 'here') return followOwner(data)
      if (ownStream !== null) return data.kind === 'who' ? announceOwner() : undefined
      if (data.kind === 'frame') events.onFrame(data.frame)
      if (data.kind === 'resync') events.onResync()
      // The owner has left. Wait for a random time, so that one tab takes over before the other tabs send `who`.
      if (data.kind === 'gone') wait(Math.random() * REPLY_TIMEOUT_MS, findOwner)
    }
    findOwner()
  }
  return {
    position: () => ownStream?.position() ?? position,
    retryNow: () => ownStream?.retryNow(),
    close: () => {
      clearTimeout(timer)
      if (ownStream !== null) channel?.postMessage({ kind: 'gone' })
      ownStream?.close()
      ownStream = null
      channel?.close()
    },
  }
}
