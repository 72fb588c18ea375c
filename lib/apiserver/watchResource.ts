import { startTimer } from '../core/clock'
import { AppError } from '../core/errors'
import { type ObjectEvent, pathOf } from './apiEvent'
import { StatusError, transportFailure } from './callFailure'
import { endIfSilent } from './endIfSilent'
import { linesOf } from './linesOf'
import type { ObjectStream } from './objectStream'
import { parseWatchLine, type WatchLine } from './parseObject'
import type { ReadContext } from './readPage'
import type { WatchTimeout } from './watchTimeout'

/** Receives the output of one watch. Events that an earlier watch delivered are left out. */
export interface WatchSink {
  /** Resolves when the sink has capacity for more events. The watch is not read until then. */
  event(event: ObjectEvent): Promise<void>
  advanced(): void
  opened(): void
  /** Called once, when the watch has advanced or has stayed open for a while. */
  proven(): void
}

/**
 * - `complete`: the watch had nothing to deliver, and lasted until the server ended it at the requested timeout.
 * - `timed-out`: the watch lasted as long, but had events or opened late, and more of them may be undelivered.
 * - `cut`: a working watch lost its stream or connection, as at the idle timeout of a proxy.
 * - `ended`: the server ended the watch early, which proves nothing about undelivered events.
 * - `silent`: neither a bookmark nor the end came when it was due.
 */
export type WatchEnd = 'complete' | 'timed-out' | 'cut' | 'ended' | 'silent'

/** The server starts its timer before the response arrives. */
const timeoutSlackMs = 2_000

/** Runs one watch from where the stream's last one ended, so no event is lost. */
export async function watchResource(
  stream: ObjectStream,
  sink: WatchSink,
  timeout: WatchTimeout,
  { client, limits, clock, signal }: ReadContext,
): Promise<WatchEnd> {
  const path = pathOf(stream.resource)
  const from = stream.resumeAfter
  const seconds = timeout.nextSeconds()
  const position = { resourceVersion: String(from), timeoutSeconds: String(seconds) }
  const requestedMs = clock.nowMs()
  const response = await client.open(path, { watch: 'true', allowWatchBookmarks: 'true', ...position }, signal)
  const openedMs = clock.nowMs()
  let heardMs = openedMs
  let [sawBookmark, isProven] = [false, false]
  const prove = () => {
    if (!isProven) sink.proven()
    isProven = true
  }
  const silence = endIfSilent(response, timeout.maxSilenceMs(seconds), clock)
  sink.opened()
  const cancelTimer = startTimer(clock, limits.stableWatchMs, prove)
  try {
    for await (const line of linesOf(response, limits.lineBytes)) {
      const isBookmark = (await handleLine(line, stream, sink)) === 'BOOKMARK'
      sawBookmark ||= isBookmark
      timeout.noteLife(isBookmark)
      heardMs = clock.nowMs()
      if (stream.resumeAfter > from) prove()
    }
  } catch (error) {
    if (error instanceof AppError || signal.aborted) throw error
    if (silence.hasEnded) {
      timeout.noteSilence(heardMs, sawBookmark)
      // Another connection can reach another API server.
      if (timeout.silentSinceMs !== undefined) response.sameConnection?.retire()
      return 'silent'
    }
    if (!isProven) throw transportFailure(client.server() ?? path, error)
    timeout.noteCut(clock.nowMs() - heardMs)
    return 'cut'
  } finally {
    cancelTimer()
    silence.cancel()
    response.destroy()
  }
  const hasLasted = (sinceMs: number) => clock.nowMs() - sinceMs >= seconds * 1000 - timeoutSlackMs
  if (hasLasted(requestedMs)) {
    timeout.noteLife(false)
    return hasLasted(openedMs) && stream.resumeAfter === from ? 'complete' : 'timed-out'
  }
  if (!isProven) throw new AppError('UNREACHABLE', `The watch of ${path} ended at once.`)
  // Some proxies end a quiet stream as if the server had done so.
  timeout.noteCut(clock.nowMs() - heardMs)
  return 'ended'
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
  const capacity = event === null ? null : sink.event(event)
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
