import { createServer } from 'node:net'

/**
 * Test files run side by side, each in a worker with a span of ports of its own, below those that systems give out by
 * themselves: so nobody takes a port between its choice and its use, nor while a member that has it is down.
 */
const spanPorts = 2_500
const firstPort = 10_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 8) * spanPorts
let next = Math.floor(Math.random() * spanPorts)

/** Ports on which nobody listens on loopback. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = firstPort + (next++ % spanPorts)
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)))
  })
}
