import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

/** Proxies peer traffic, so that links can be cut. rafthttp's `X-Server-From` header identifies each sender. */
export interface PeerLinks {
  /** The proxy URL of each member, in the order of the given ports. */
  readonly urls: readonly string[]
  /** Isolates a member from all others in both directions. Null restores all links. */
  isolate(member: { readonly index: number; readonly id: string } | null): void
  /** Delays all peer traffic in each direction. Lowering the delay could reorder data, so it can only be raised. */
  delay(ms: number): void
  stop(): Promise<void>
}

interface Link {
  readonly client: Socket
  readonly server: Socket
  /** The sender's member ID in hex, or null until its first request. */
  from: string | null
  /** The index of the target member's port. */
  readonly to: number
}

export async function startPeerLinks(ports: readonly number[]): Promise<PeerLinks> {
  const links = new Set<Link>()
  let isolated: { readonly index: number; readonly id: string } | null = null
  let delayMs = 0

  const forward = (chunk: Buffer, from: Socket, to: Socket) => {
    const write = () => to.write(chunk) || from.pause()
    if (delayMs === 0) write()
    else setTimeout(write, delayMs)
  }
  const isCut = (link: Link) => isolated !== null && (link.from === isolated.id || link.to === isolated.index)
  const drop = (link: Link) => {
    links.delete(link)
    link.client.destroy()
    link.server.destroy()
  }
  const serverFor = (port: number, to: number): Promise<Server> =>
    new Promise((resolve, reject) => {
      const listener = createServer((client) => {
        const link: Link = { client, server: connect(port, '127.0.0.1'), from: null, to }
        links.add(link)
        for (const socket of [client, link.server]) {
          socket.on('error', () => drop(link))
          socket.on('close', () => drop(link))
        }
        client.on('data', (chunk: Buffer) => {
          link.from ??= /x-server-from: *([0-9a-f]+)/i.exec(chunk.toString('latin1'))?.[1] ?? null
          if (isCut(link)) return drop(link)
          forward(chunk, client, link.server)
        })
        link.server.on('drain', () => client.resume())
        link.server.on('data', (chunk: Buffer) => forward(chunk, link.server, client))
        client.on('drain', () => link.server.resume())
      })
      listener.once('error', reject)
      listener.listen(0, '127.0.0.1', () => resolve(listener))
    })

  const listeners = await Promise.all(ports.map(serverFor))
  return {
    urls: listeners.map((listener) => `http://127.0.0.1:${(listener.address() as AddressInfo).port}`),
    isolate(member) {
      isolated = member
      for (const link of [...links]) if (isCut(link)) drop(link)
    },
    delay(ms) {
      delayMs = Math.max(delayMs, ms)
    },
    async stop() {
      for (const link of [...links]) drop(link)
      await Promise.all(listeners.map((listener) => new Promise((resolve) => listener.close(resolve))))
    },
  }
}
