import { createServer } from 'node:net'

/**
 * Test files run in parallel, so each worker has its own port range below the ephemeral ports. No other test can take a
 * port between its allocation and its use, or while the member that owns it is down.
 */
const portsPerWorker = 2_500
/** Each Vitest process numbers its workers from 1, so a second run on the same machine needs the variable. */
const range = Number(process.env.ETCDSCOPE_TEST_PORT_RANGE ?? process.env.VITEST_POOL_ID ?? 0)
const firstPort = 10_000 + (range % 8) * portsPerWorker
let next = Math.floor(Math.random() * portsPerWorker)

export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = firstPort + (next++ % portsPerWorker)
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
