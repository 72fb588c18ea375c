import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** A TCP link that delivers everything, in order, but not always at once. It always reads, so virtual time can pass. */
export async function startLink(target: number) {
  const sockets = new Set<Socket>()
  let [hangsUntilMs, delayMs] = [0, 0]
  const flushes = new Set<() => void>()

  function forward(from: Socket, to: Socket, delayOf: () => number) {
    const queue: { chunk: Buffer | null; sentMs: number }[] = []
    let timer: NodeJS.Timeout | undefined
    function flush() {
      clearTimeout(timer)
      for (let [next] = queue; next !== undefined; [next] = queue) {
        const leftMs = Math.max(hangsUntilMs, next.sentMs + delayOf()) - Date.now()
        if (leftMs > 0) {
          timer = setTimeout(flush, leftMs)
          return
        }
        queue.shift()
        if (next.chunk === null) flushes.delete(flush) && to.destroy()
        else if (!to.destroyed) to.write(next.chunk)
      }
    }
    const send = (chunk: Buffer | null) => void (queue.push({ chunk, sentMs: Date.now() }) && flush())
    flushes.add(flush)
    sockets.add(from)
    from.on('data', send).on('error', () => undefined)
    from.on('close', () => sockets.delete(from) && send(null))
  }

  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ port: target, host: '127.0.0.1', noDelay: true })
    forward(client, server, () => 0)
    forward(server, client, () => delayMs)
  })
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve))
  return {
    port: (listener.address() as AddressInfo).port,
    /** Nothing passes in either direction for this long. */
    hang(ms: number) {
      hangsUntilMs = Date.now() + ms
    },
    /** The responses take this long. */
    delay(ms: number) {
      delayMs = ms
      for (const flush of flushes) flush()
    },
    stop: () =>
      new Promise<void>((resolve) => {
        listener.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}

export type Link = Awaited<ReturnType<typeof startLink>>
