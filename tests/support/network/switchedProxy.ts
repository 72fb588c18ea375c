import { spawn } from 'node:child_process'
import { once } from 'node:events'

/**
 * A TCP proxy that can switch from one server to another. It runs in a separate process, because the store blocks its
 * thread while it waits for PostgreSQL.
 */
export interface SwitchedProxy {
  readonly port: number
  /** Switches to the second server and drops all open connections. */
  switch(): void
  stop(): void
}

const program = `
  const { connect, createServer } = require('node:net')
  const ports = process.argv.slice(1)
  const sockets = new Set()
  const listener = createServer((client) => {
    const server = connect(Number(ports[0]), '127.0.0.1')
    for (const [from, to] of [[client, server], [server, client]]) {
      sockets.add(from)
      from.pipe(to)
      from.on('error', () => to.destroy())
      from.on('close', () => { sockets.delete(from); to.destroy() })
    }
  })
  process.on('SIGUSR2', () => {
    ports.shift()
    for (const socket of sockets) socket.destroy()
  })
  listener.listen(0, '127.0.0.1', () => console.log(listener.address().port))
`

export async function startSwitchedProxy(first: number, second: number): Promise<SwitchedProxy> {
  const child = spawn(process.execPath, ['-e', program, String(first), String(second)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const kill = () => child.kill('SIGKILL')
  process.once('exit', kill)
  const [port] = (await once(child.stdout, 'data')) as [Buffer]
  return {
    port: Number(String(port)),
    switch: () => void child.kill('SIGUSR2'),
    stop() {
      process.off('exit', kill)
      kill()
    },
  }
}
