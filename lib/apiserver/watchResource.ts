import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import type { Backoff } from '../core/time/backoff'
import type { ApiClient } from './apiClient'
import { type ObjectEvent, pathOf } from './apiEvent'
import { StatusError, transportFailure } from './callFailure'
import type { ApiLimits } from './limits'
import { linesOf } from './linesOf'
import type { ObjectStream } from './objectStream'
import { parseWatchLine, type WatchLine } from './parseObject'

/**
 * Receives the output of one resource's watch. After any end or failure, the next watch starts at the stream's frontier
 * (the revision up to which it is complete), so no event is lost. Repeated events are delivered only once.
 */
export interface WatchSink {
  /** Resolves when the sink has capacity for more events. The watch is not read until then. */
  event(event: ObjectEvent, bytes: number): Promise<void>
  advanced(): void
  opened(): void
  /** `error` is null if the server ended the watch normally. */
  ended(error: AppError | null): void
}

export interface WatchContext {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly backoff: Backoff
  readonly random: () => number
}

/** `expired`: the server dropped the revisions after the frontier. `gone`: it no longer serves the resource. */
export type WatchEnd = 'expired' | 'gone' | 'stopped'

export async function watchResource(stream: ObjectStream, sink: WatchSink, context: WatchContext): Promise<WatchEnd> {
  const { clock, signal, backoff } = context
  // Kubernetes Events have no watch cache, so they get no bookmarks. Other resources are assumed to get bookmarks,
  // until a watch times out without having received any.
  const features = { hasBookmarks: stream.resource.plural !== 'events' }
  while (!signal.aborted) {
    const from = stream.frontier
    try {
      await watchOnce(stream, sink, context, features)
      sink.ended(null)
      // Backs off if the watch made no progress, to avoid a busy loop.
      if (stream.frontier > from) backoff.reset()
      else await clock.sleep(backoff.next(), signal)
    } catch (error) {
      if (signal.aborted) return 'stopped'
      const failure = error instanceof AppError ? error : transportFailure(pathOf(stream.resource), error)
      if (failure.code === 'NOT_COVERED') return 'expired'
      sink.ended(failure)
      if (failure.code === 'NOT_FOUND') return 'gone'
      if (stream.frontier > from) backoff.reset()
      await clock.sleep(Math.max(backoff.next(), (failure instanceof StatusError && failure.retryAfterMs) || 0), signal)
    }
  }
  return 'stopped'
}

async function watchOnce(
  stream: ObjectStream,
  sink: WatchSink,
  context: WatchContext,
  features: { hasBookmarks: boolean },
): Promise<void> {
  const { client, limits, signal, random } = context
  const path = pathOf(stream.resource)
  // The timeout is randomized, so that the watches of a cluster do not all end at once.
  const seconds = features.hasBookmarks ? limits.watchSeconds : limits.noBookmarkWatchSeconds
  const timeoutSeconds = String(Math.ceil(seconds * (1 + random())))
  const query = { watch: 'true', allowWatchBookmarks: 'true', resourceVersion: String(stream.frontier), timeoutSeconds }
  const response = await client.open(path, query, signal)
  let sawBookmark = false
  response.setTimeout(limits.silenceMs, () => {
    features.hasBookmarks = sawBookmark
    response.destroy(new AppError('UNREACHABLE', `The watch of ${path} timed out waiting for data.`))
  })
  sink.opened()
  try {
    for await (const line of linesOf(response, limits.lineBytes)) {
      if ((await handleLine(line, stream, sink)) === 'BOOKMARK') sawBookmark = true
    }
  } finally {
    response.destroy()
  }
}

async function handleLine(line: string, stream: ObjectStream, sink: WatchSink): Promise<string> {
  const parsed = parseWatchLine(line)
  if (parsed.type === 'ERROR') throw errorOf(parsed, pathOf(stream.resource))
  if (parsed.type === 'BOOKMARK') {
    stream.bookmark(parsed.revision)
    sink.advanced()
    return parsed.type
  }
  const before = stream.frontier
  const event = stream.accept(parsed)
  const capacity = event === null ? null : sink.event(event, event.key.byteLength + event.value.byteLength)
  if (stream.frontier > before) sink.advanced()
  if (capacity !== null) await capacity
  return parsed.type
}

/** Converts an error that arrives inside the stream, after the HTTP status was sent. */
function errorOf(line: Extract<WatchLine, { type: 'ERROR' }>, path: string): AppError {
  const { code, reason, message, retryAfterMs } = line
  const status = reason === 'Expired' || reason === 'Gone' ? 410 : code
  return new StatusError(path, status, message, retryAfterMs && Math.min(60_000, retryAfterMs))
}
