import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'

/** A TCP proxy on loopback whose connections share one bandwidth towards the client, as they do on a VPN. */
export interface SlowLink {
  readonly port: number
  /** Bytes passed from server to client so far. */
  readonly bytesDown: number
  setRate(bytesPerSecond: number): void
  stop(): void
}

/** The connections take turns after this many bytes. */
const packetBytes = 16 * 1024
/** The link makes up for a timer that is this late. */
const burstMs = 50

export async function startSlowLink(target: number, bytesPerSecond: number): Promise<SlowLink> {
  const sockets = new Set<Socket>()
  let [rate, bytesDown, freeAtMs] = [bytesPerSecond, 0, 0]

  async function forward(server: Socket, client: Socket): Promise<void> {
    for await (const chunk of server) {
      for (let from = 0; from < chunk.length && !client.destroyed; from += packetBytes) {
        const packet = chunk.subarray(from, from + packetBytes)
        freeAtMs = Math.max(freeAtMs, performance.now() - burstMs) + (1000 * packet.length) / rate
        const waitMs = freeAtMs - performance.now()
        if (waitMs > 0) await setTimeout(waitMs)
        bytesDown += packet.length
        client.write(packet)
      }
    }
  }

  const listener = createServer((client) => {
    const server = connect(target, '127.0.0.1')
    for (const socket of [client, server]) {
      sockets.add(socket.setNoDelay(true))
      socket.on('error', () => undefined).on('close', () => sockets.delete(socket))
    }
    client.on('close', () => server.destroy()).pipe(server)
    forward(server, client).then(
      () => client.end(),
      () => client.destroy(),
    )
  })
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve))
  return {
    port: (listener.address() as AddressInfo).port,
    get bytesDown() {
      return bytesDown
    },
    setRate(next) {
      rate = next
    },
    stop() {
      listener.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
