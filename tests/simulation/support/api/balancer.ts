import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** A TCP balancer in front of the API server. */
export interface Balancer {
  readonly port: number
  /** While set, new connections are closed at once. */
  isDown: boolean
  /** Closes every connection. */
  cut(): void
  /** The current connections stay open, but never carry data again. */
  freeze(): void
  stop(): Promise<void>
}

export async function startBalancer(target: number): Promise<Balancer> {
  const pairs = new Set<{ readonly sockets: readonly Socket[]; isFrozen: boolean }>()
  const listener = createServer({ noDelay: true }, (client) => {
    if (balancer.isDown) return void client.destroy()
    const server = connect({ port: target, host: '127.0.0.1', noDelay: true })
    const pair = { sockets: [client, server], isFrozen: false }
    pairs.add(pair)
    client.on('data', (chunk) => pair.isFrozen || server.write(chunk))
    server.on('data', (chunk) => pair.isFrozen || client.write(chunk))
    server.on('close', () => pair.isFrozen || client.destroy())
    client.on('close', () => pairs.delete(pair) && server.destroy())
    for (const socket of pair.sockets) socket.on('error', () => undefined)
  })
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve))
  const balancer: Balancer = {
    port: (listener.address() as AddressInfo).port,
    isDown: false,
    cut() {
      for (const { sockets } of pairs) for (const socket of sockets) socket.destroy()
    },
    freeze() {
      for (const pair of pairs) pair.isFrozen = true
    },
    stop: () =>
      new Promise((resolve) => {
        listener.close(() => resolve())
        balancer.cut()
      }),
  }
  return balancer
}
