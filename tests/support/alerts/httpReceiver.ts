import { createServer, type IncomingHttpHeaders, type RequestListener } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'

/** A loopback HTTP server that stores its requests and sends scripted responses. */
export interface HttpReceiver {
  readonly url: string
  readonly requests: ReceivedRequest[]
  /** The next responses. When the list is empty, the server responds with 200 and `ok`. */
  readonly responses: { status?: number; headers?: Record<string, string>; body?: string; hang?: boolean }[]
}

export interface ReceivedRequest {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** The response status, or null if the server did not respond. */
  readonly status: number | null
}

/** Starts the receiver, with TLS if a certificate is given. By default, it stops when the test ends. */
export async function startHttpReceiver(
  certificate?: { cert: Buffer; key: Buffer },
  onEnd: (stop: () => Promise<void>) => unknown = onTestFinished,
): Promise<HttpReceiver> {
  const requests: ReceivedRequest[] = []
  const responses: HttpReceiver['responses'] = []
  const listener: RequestListener = (request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const body = Buffer.concat(chunks).toString('utf8')
      const scripted = responses.shift() ?? {}
      const status = scripted.hang === true ? null : (scripted.status ?? 200)
      requests.push({ method: request.method ?? '', path: request.url ?? '', headers: request.headers, body, status })
      if (status === null) return
      response.writeHead(status ?? 200, scripted.headers)
      response.end(scripted.body ?? 'ok')
    })
  }
  const server = certificate === undefined ? createServer(listener) : createSecureServer(certificate, listener)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onEnd(
    () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  )
  const { port } = server.address() as AddressInfo
  return { url: `${certificate === undefined ? 'http' : 'https'}://127.0.0.1:${port}`, requests, responses }
}
