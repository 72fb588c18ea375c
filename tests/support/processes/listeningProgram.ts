import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { until } from '../until'

/** Starts a server program, waits until it accepts connections, and returns the function that stops it. */
export async function startListening(
  file: string,
  args: readonly string[],
  port: number,
): Promise<() => Promise<void>> {
  const child = spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(child, 'close')
  const killAtExit = () => child.kill('SIGKILL')
  process.on('exit', killAtExit)
  child.once('exit', () => process.off('exit', killAtExit))
  let errors = ''
  child.stderr.on('data', (chunk) => {
    errors += chunk
  })
  await until(`${file} to listen`, async () => {
    if (child.exitCode !== null) throw new Error(`${file} exited: ${errors}`)
    const socket = connect(port, '127.0.0.1')
    const isOpen = await once(socket, 'connect').then(Boolean, () => false)
    socket.destroy()
    return isOpen
  })
  return async () => {
    child.kill('SIGTERM')
    await closed
  }
}
