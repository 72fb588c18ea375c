import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { startListening } from '../processes/listeningProgram'
import { program } from '../processes/programs'
import { freePorts } from './freePorts'

export type Tinyproxy = Awaited<ReturnType<typeof startTinyproxy>>

/** A real forward proxy on loopback that requires a password. */
export async function startTinyproxy(folder: string) {
  const [port = 0] = await freePorts(1)
  const [config, log] = [path.join(folder, 'tinyproxy.conf'), path.join(folder, 'tinyproxy.log')]
  const password = 'proxy-pass.w0rd'
  const lines = [
    `Port ${port}`,
    'Listen 127.0.0.1',
    `BasicAuth scope ${password}`,
    `LogFile "${log}"`,
    'LogLevel Connect',
  ]
  writeFileSync(config, `${lines.join('\n')}\n`)
  const stop = await startListening(program('tinyproxy'), ['-d', '-c', config], port)
  return {
    origin: `http://127.0.0.1:${port}`,
    url: `http://scope:${password}@127.0.0.1:${port}`,
    password,
    /** Returns the request lines in the proxy's log, such as `CONNECT 127.0.0.1:443`. */
    requests: () =>
      [...readFileSync(log, 'utf8').matchAll(/Request \(.*?\): (\S+ \S+)/g)].map(([, line]) => line ?? ''),
    stop,
  }
}
