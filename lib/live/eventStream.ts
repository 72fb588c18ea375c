import { type Clock, systemClock } from '../core/clock'
import type { Frame, Subscription } from './subscription'

/** An idle stream gets a keep-alive this often, because proxies commonly close a connection after 30 idle seconds. */
const keepAliveMs = 15_000
/** Streams are closed after this time. Clients therefore reconnect often, so a bug in reconnecting is noticed. */
const maxLifetimeMs = 5 * 60_000
const reconnectAfterMs = 1_000

/** Wraps a subscription as a `text/event-stream` body. An abort or a cancelled body also closes the subscription. */
export function eventStream(
  subscription: Subscription,
  options: {
    signal: AbortSignal
    /** Checked before every write, because permissions can be revoked while a stream is open. */
    isAuthorized: () => Promise<boolean>
    clock?: Clock
  },
): ReadableStream<Uint8Array> {
  const clock = options.clock ?? systemClock
  const encoder = new TextEncoder()
  const endAtMs = clock.nowMs() + maxLifetimeMs
  let sentAtMs = clock.nowMs()
  const end = () => subscription.close()
  options.signal.addEventListener('abort', end, { once: true })
  if (options.signal.aborted) end()

  async function nextText(): Promise<string | null> {
    while (clock.nowMs() < endAtMs) {
      const frames = await subscription.take(clock.nowMs, (woken) =>
        waitWithTimeout(woken, clock, Math.max(0, Math.min(sentAtMs + keepAliveMs, endAtMs) - clock.nowMs())),
      )
      if (frames === null || options.signal.aborted) return null
      if (frames.length > 0) return frames.map(frameText).join('')
      if (clock.nowMs() - sentAtMs >= keepAliveMs) return keepAliveText(subscription)
    }
    return null
  }

  return new ReadableStream<Uint8Array>(
    {
      start(controller) {
        // The first write is immediate, so that the headers are flushed and the client knows that it is connected.
        controller.enqueue(encoder.encode(`retry: ${reconnectAfterMs}\n${keepAliveText(subscription)}`))
      },
      // `pull` only runs after the client has read the previous chunk, so a slow client buffers only the newest frames.
      async pull(controller) {
        const text = await nextText()
        if (text === null || !(await options.isAuthorized())) {
          options.signal.removeEventListener('abort', end)
          end()
          controller.close()
          return
        }
        sentAtMs = clock.nowMs()
        controller.enqueue(encoder.encode(text))
      },
      cancel() {
        options.signal.removeEventListener('abort', end)
        end()
      },
    },
    { highWaterMark: 1 },
  )
}

async function waitWithTimeout(woken: Promise<void>, clock: Clock, ms: number): Promise<void> {
  const timer = new AbortController()
  await Promise.race([woken, clock.sleep(ms, timer.signal)])
  timer.abort()
}

/** The keep-alive is an event, not an SSE comment, because browser scripts must see it to detect a dead connection. */
const keepAliveText = ({ sentThrough }: Subscription): string => `id: ${sentThrough}\nevent: alive\ndata: {}\n\n`

/** JSON has no raw line breaks, so one data line is enough. */
function frameText(frame: Frame): string {
  return `id: ${frame.id}\nevent: ${frame.event}\ndata: ${JSON.stringify(frame.data)}\n\n`
}
