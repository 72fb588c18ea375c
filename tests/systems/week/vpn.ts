import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import { Agent, request } from 'node:https'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import type { SkippingClock } from '../../acceptance/soak/skippingClock'
import type { ControlPlane } from '../../support/kubernetes/controlPlane'

const timestamp = /(?<=")\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?=(\.\d+)?Z")/g

/**
 * The laptop's way to the API server. The clock of a Go program cannot skip, so this relay converts the times in its
 * responses. It passes everything else on as it is.
 */
export async function startVpn({ address, etcd: { certificates } }: ControlPlane, clock: SkippingClock) {
  const agent = new Agent({ ca: certificates.ca, keepAlive: true })
  const converted = (time: string) => new Date(clock.timeAt(Date.parse(`${time}Z`))).toISOString().slice(0, 19)
  const tls = { cert: readFileSync(certificates.serverCertFile), key: readFileSync(certificates.serverKeyFile) }
  const server = createSecureServer({ ...tls, allowHTTP1: true }, (incoming, response) => {
    const { accept = '*/*', authorization = '' } = incoming.headers
    if (authorization !== '') vpn.requests++
    const upstream = request(address + incoming.url, { agent, headers: { accept, authorization } }, (answer) => {
      if (response.stream?.destroyed) return
      const date = new Date(clock.nowMs()).toUTCString()
      response.writeHead(answer.statusCode, { date, 'content-type': answer.headers['content-type'] ?? 'text/plain' })
      if (!answer.headers['content-type']?.includes('json')) return void answer.pipe(response)
      createInterface({ input: answer })
        .on('line', (line) => response.write(`${line.replace(timestamp, converted)}\n`))
        .on('close', () => response.end())
        .on('error', () => response.destroy())
    })
    upstream.on('error', () => response.destroy()).end()
    response.on('close', () => upstream.destroy()).on('error', () => upstream.destroy())
  })
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => {
    if (!vpn.isUp) return socket.destroy()
    sockets.add(socket.once('close', () => sockets.delete(socket)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const vpn = {
    address: `https://127.0.0.1:${server.address().port}`,
    isUp: true,
    /** The requests with credentials so far. */
    requests: 0,
    cut() {
      vpn.isUp = false
      for (const socket of sockets) socket.destroy()
      agent.destroy()
    },
  }
  onTestFinished(() => {
    vpn.cut()
    server.close()
  })
  return vpn
}
