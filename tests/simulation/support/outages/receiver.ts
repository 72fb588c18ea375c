import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Period } from './schedule'

export interface Request {
  /** Seconds since the start of the run. */
  readonly at: number
  readonly nowMs: number
  readonly channel: string
  readonly key: string
  readonly body: string
  /** False if the receiver was down, and answered 503. */
  readonly isAccepted: boolean
}

/** Receives the requests of all channels. The path of a URL names its channel. */
export async function startReceiver(now: () => number, outages: readonly Period[]) {
  const requests: Request[] = []
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString()
    const at = now()
    const isAccepted = !outages.some(({ from, to }) => from <= at && at < to)
    requests.push({
      at,
      nowMs: Date.now(),
      channel: request.url.split('/')[1],
      key: `${request.headers['idempotency-key']}`,
      body,
      isAccepted,
    })
    response.writeHead(isAccepted ? 200 : 503).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    close: () => new Promise((resolve) => server.close(resolve).closeAllConnections()),
  }
}
