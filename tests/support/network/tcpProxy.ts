import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Transform } from 'node:stream'

/** A TCP proxy that can cut, stall and refuse connections. With several targets, it balances them round-robin. */
export interface TcpProxy {
  readonly port: number
  /** `http://127.0.0.1:port`. */
  readonly endpoint: string
  /** Connections accepted so far. */
  readonly accepted: number
  /** Bytes passed from server to client so far. */
  readonly bytesDown: number
  /** Resets every open connection now. */
  cut(): void
  /** Schedules one reset. When the `bytesDown` counter reaches this total, the connection that is sending is reset. */
  cutAfter(bytesDown: number): void
  /** Pauses or resumes traffic in both directions. Connections stay open. */
  stall(on: boolean): void
  /** While enabled, new connections are reset immediately. */
  refuse(on: boolean): void
  stop(): Promise<void>
}

interface Pair {
  readonly client: Socket
  readonly server: Socket
}

/** Returns a stream that delays each chunk and preserves their order. */
function delayStream(delayMs: () => number): Transform {
  const waiting: Buffer[] = []
  return new Transform({
    highWaterMark: 64 * 1024 * 1024,
    transform(chunk: Buffer, _, done) {
      waiting.push(chunk)
      setTimeout(() => this.push(waiting.shift()), delayMs())
      done()
    },
  })
}

/** Starts a proxy that simulates network latency. It delays each direction by half of `roundTripMs`. */
export async function startLatencyProxy(
  port: number,
  roundTripMs: number,
): Promise<{ port: number; move(roundTripMs: number): void; stop(): void }> {
  let oneWayMs = roundTripMs / 2
  const listener = createServer((client) => {
    const server = connect(port, '127.0.0.1')
    const end = () => {
      client.destroy()
      server.destroy()
    }
    for (const socket of [client, server]) socket.setNoDelay(true).on('error', end).on('close', end)
    client.pipe(delayStream(() => oneWayMs)).pipe(server)
    server.pipe(delayStream(() => oneWayMs)).pipe(client)
  })
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve))
  return {
    port: (listener.address() as AddressInfo).port,
    move(ms) {
      oneWayMs = ms / 2
    },
    stop: () => void listener.close(),
  }
}

export async function startTcpProxy(
  target: number | readonly number[],
  scheme: 'http' | 'https' = 'http',
): Promise<TcpProxy> {
  const ports = typeof target === 'number' ? [target] : target
  const pairs = new Set<Pair>()
  let accepted = 0
  let bytesDown = 0
  let cutAt: number | null = null
  let refusing = false
  let stalled = false

  const reset = (pair: Pair) => {
    pairs.delete(pair)
    pair.client.resetAndDestroy()
    pair.server.destroy()
  }
  const listener = createServer((client) => {
    client.on('error', () => undefined)
    if (refusing) return void client.resetAndDestroy()
    const server = connect(ports[accepted++ % ports.length] ?? 0, '127.0.0.1')
    const pair = { client, server }
    pairs.add(pair)
    server.on('error', () => reset(pair))
    client.on('close', () => reset(pair))
    server.on('close', () => reset(pair))
    client.pipe(server)
    server.pipe(client)
    server.on('data', (chunk: Buffer) => {
      bytesDown += chunk.length
      if (cutAt === null || bytesDown < cutAt) return
      cutAt = null
      reset(pair)
    })
    if (stalled) pause(pair)
  })
  const pause = ({ client, server }: Pair) => {
    client.unpipe(server)
    server.unpipe(client)
    client.pause()
    server.pause()
  }
  const resume = ({ client, server }: Pair) => {
    client.pipe(server)
    server.pipe(client)
  }
  const port = await new Promise<number>((resolve, reject) => {
    listener.once('error', reject)
    listener.listen(0, '127.0.0.1', () => resolve((listener.address() as AddressInfo).port))
  })
  return {
    port,
    endpoint: `${scheme}://127.0.0.1:${port}`,
    get accepted() {
      return accepted
    },
    get bytesDown() {
      return bytesDown
    },
    cut: () => {
      for (const pair of [...pairs]) reset(pair)
    },
    cutAfter: (bytes) => {
      cutAt = bytes
    },
    stall: (on) => {
      stalled = on
      for (const pair of pairs) on ? pause(pair) : resume(pair)
    },
    refuse: (on) => {
      refusing = on
    },
    stop: () =>
      new Promise((resolve) => {
        listener.close(() => resolve())
        for (const pair of [...pairs]) reset(pair)
      }),
  }
}
