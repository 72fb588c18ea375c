import { setTimeout } from 'node:timers/promises'
import { type Caveat, caveatsHeader } from '../../contract'
import { AppError } from '../../core/errors'
import type { Export } from '../../query/restore/exportSource'
import { encodedCaveats } from './encodedCaveats'

/** Small pieces are joined into chunks of about this size, to reduce the number of writes. */
const chunkBytes = 64 * 1024
/** A smaller chunk is sent after this time, so that a download starts even if its filter matches little. */
const chunkMs = 200

/**
 * Streams the pieces with backpressure. An error aborts the transfer, so that a client cannot mistake a partial
 * download for a complete one. A download can last for hours, so each chunk needs the caller's permission.
 */
function pieceStream(
  pieces: AsyncGenerator<string | Uint8Array>,
  isAuthorized: () => Promise<boolean>,
): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder()
  let pending: Promise<IteratorResult<string | Uint8Array>> | undefined
  return new ReadableStream<Uint8Array>({
    async pull(controller) {
      // Database reads may not yield to the event loop, so let other requests run between chunks.
      await new Promise(setImmediate)
      if (!(await isAuthorized().catch(() => false))) {
        await pieces.return(undefined)
        throw new AppError('UNAUTHENTICATED', 'A download was aborted, because its token or session has ended.')
      }
      const parts: Uint8Array[] = []
      const due = setTimeout(chunkMs, null, { ref: false })
      for (let size = 0; size < chunkBytes;) {
        pending ??= pieces.next()
        const next = await (size === 0 ? pending : Promise.race([pending, due]))
        if (next === null) break
        pending = undefined
        if (next.done === true) {
          if (parts.length > 0) controller.enqueue(Buffer.concat(parts))
          controller.close()
          return
        }
        const part = typeof next.value === 'string' ? encoder.encode(next.value) : next.value
        parts.push(part)
        size += part.byteLength
      }
      controller.enqueue(Buffer.concat(parts))
    },
    async cancel() {
      await pieces.return(undefined)
    },
  })
}

export function downloadResponse(
  { fileName, mediaType, pieces, caveats }: Export<string | Uint8Array> & { readonly caveats: readonly Caveat[] },
  isAuthorized: () => Promise<boolean>,
): Response {
  const response = fileResponse(pieceStream(pieces, isAuthorized), fileName, mediaType)
  response.headers.set(caveatsHeader, encodedCaveats(caveats))
  return response
}

export function fileResponse(body: BodyInit, fileName: string, mediaType: string): Response {
  return new Response(body, { headers: fileHeaders(fileName, mediaType) })
}

/** A name can repeat parts of the request. Its end has the time or the revision, and the extension. */
const keptOfName = { start: 180, end: 60 }

export function fileHeaders(fileName: string, mediaType: string): Record<string, string> {
  const { start, end } = keptOfName
  const name = fileName.length > start + end ? fileName.slice(0, start) + fileName.slice(-end) : fileName
  return {
    'content-type': mediaType,
    'content-disposition': `attachment; filename="${name}"`,
    'cache-control': 'no-store',
  }
}
