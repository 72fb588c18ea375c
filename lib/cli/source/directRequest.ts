import type { IncomingMessage } from 'node:http'
import { startTimer, systemClock } from '../../core/clock'
import { sendRequest, timedOut } from '../../core/outbound/sendRequest'

/** Requests the server without a proxy. `fetch` would use one if NODE_USE_ENV_PROXY is set, and send it the token. */

/** A working server is never silent for this long (ADR 0240). */
const timeouts = { connectMs: 10_000, silenceMs: 300_000 }
const statusesWithoutBody = [204, 205, 304]

interface Request {
  readonly headers: Readonly<Record<string, string>>
  /** Makes the request a POST. */
  readonly body: string | undefined
  readonly signal: AbortSignal
}

/** Redirects are not followed. The caller must read or cancel the body. */
export async function directRequest(url: URL, { headers, body, signal }: Request): Promise<Response> {
  const response = await sendRequest(url, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'user-agent': 'etcdscope', ...headers },
    body,
    signal,
    timeouts,
    proxy: null,
  })
  const { statusCode: status = 0 } = response
  const hasBody = !statusesWithoutBody.includes(status)
  if (!hasBody) response.resume()
  return new Response(hasBody ? bodyOf(response) : null, {
    status,
    headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
  })
}

/** Silence counts only while the reader waits, because a pager can pause it for any time. */
function bodyOf(response: IncomingMessage): ReadableStream<Uint8Array> {
  const chunks = response[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      const cancelTimer = startTimer(systemClock, timeouts.silenceMs, () => response.destroy(timedOut()))
      const { done, value } = await chunks.next().finally(cancelTimer)
      if (done) controller.close()
      else controller.enqueue(value)
    },
    cancel: () => void response.destroy(),
  })
}
