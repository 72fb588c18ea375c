import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

/**
 * Proxies the peer traffic of all members, and delays or drops it by link. The sender is the process that owns the
 * socket, because etcd's round trip probes do not name their sender. This works only on Linux.
 */
export class PeerNetwork {
  /** Returns the delay between two members, given by index. Infinity drops the traffic silently. */
  #delayMs: ((a: number, b: number) => number) | null = null
  /** The last content of /proc/net/tcp, which is slow to read. */
  #tcpTable = ''
  readonly #pids: () => readonly (number | null)[]
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  /** Connections that have lost data. They cannot be used again. */
  readonly #broken = new Set<Socket>()

  constructor(pids: () => readonly (number | null)[]) {
    this.#pids = pids
  }

  /** Starts the proxy in front of a member's peer port, and returns the proxy's port. */
  async listen(to: number, port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (client) => {
      // Looking up the sender is slow, so it happens only during a fault. At startup, the delay would distort etcd's
      // smoothed round-trip time.
      let sender: number | undefined
      const from = () => (sender ??= this.#senderOf(client))
      const target = connect({ port, host: '127.0.0.1', noDelay: true })
      this.#forward(client, target, from, to)
      this.#forward(target, client, from, to)
    })
    this.#servers.push(server)
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return (server.address() as AddressInfo).port
  }

  impair(delayMs: (a: number, b: number) => number): void {
    this.#delayMs = delayMs
  }

  heal(): void {
    this.#delayMs = null
    for (const socket of this.#broken) socket.destroy()
    this.#broken.clear()
  }

  stop(): void {
    for (const socket of this.#sockets) socket.destroy()
    for (const server of this.#servers) server.close()
  }

  #forward(source: Socket, sink: Socket, from: () => number, to: number): void {
    let queue = Promise.resolve()
    const deliver = (action: () => void) => {
      const delayMs = this.#delayMs?.(from(), to) ?? 0
      if (delayMs === Number.POSITIVE_INFINITY) return void this.#broken.add(source).add(sink)
      const due = delayMs > 0 ? new Promise((resolve) => setTimeout(resolve, delayMs)) : null
      queue = queue.then(() => due).then(action)
    }
    this.#sockets.add(source)
    source.on('data', (chunk) => deliver(() => sink.write(chunk)))
    source.on('error', () => undefined)
    source.on('close', () => {
      this.#sockets.delete(source)
      deliver(() => sink.destroy())
    })
  }

  /** Returns the index of the member that opened the connection, or -1. */
  #senderOf({ remotePort = 0, localPort = 0 }: Socket): number {
    const address = (port: number) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`
    const addresses = `${address(remotePort)} ${address(localPort)}`
    if (!this.#tcpTable.includes(addresses)) this.#tcpTable = readFileSync('/proc/net/tcp', 'latin1')
    const row = this.#tcpTable.split('\n').find((line) => line.includes(addresses))
    const name = `socket:[${row?.trim().split(/\s+/)[9]}]`
    return this.#pids().findIndex((pid) => pid !== null && openFilesOf(pid).includes(name))
  }
}

function openFilesOf(pid: number): string[] {
  // The process can close a file, or exit, while its files are listed.
  const orElse = <T>(read: () => T, fallback: T) => {
    try {
      return read()
    } catch {
      return fallback
    }
  }
  const fds = orElse(() => readdirSync(`/proc/${pid}/fd`), [])
  return fds.map((fd) => orElse(() => readlinkSync(`/proc/${pid}/fd/${fd}`), ''))
}
