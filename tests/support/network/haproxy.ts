import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { startListening } from '../processes/listeningProgram'
import { program } from '../processes/programs'
import type { Certificates } from './certificates'

export interface BalancerOptions {
  /** The default is `tcp`. In `http` mode, HAProxy ends TLS, and its timeout applies to each quiet watch. */
  readonly mode?: 'tcp' | 'http'
  /** The idle timeout in both directions. The default is 35 seconds. */
  readonly timeoutMs?: number
  /** The default is `readyz`, which takes every API server out of use while etcd is down. */
  readonly healthCheck?: 'readyz' | 'connect'
}

/** An API server that starts while a Secret cannot be decrypted serves requests, but never passes `informer-sync`. */
export const readyPath = '/readyz?exclude=informer-sync'

export type Haproxy = Awaited<ReturnType<typeof startHaproxy>>

/** A real HAProxy on loopback that balances API servers by round robin. Its files are next to the certificates. */
export async function startHaproxy(
  { caFile, serverCertFile, serverKeyFile }: Certificates,
  port: number,
  backendPorts: readonly number[],
  { mode = 'tcp', timeoutMs = 35_000, healthCheck = 'readyz' }: BalancerOptions,
) {
  const file = (extension: string) => path.join(path.dirname(caFile), `haproxy-${port}.${extension}`)
  writeFileSync(file('pem'), Buffer.concat([readFileSync(serverCertFile), readFileSync(serverKeyFile)]))
  const [front, back] = mode === 'http' ? [`ssl crt ${file('pem')} alpn h2,http/1.1`, 'ssl alpn h2,http/1.1'] : ['', '']
  const check = `check check-ssl check-alpn http/1.1 ca-file ${caFile} inter 2s fastinter 500 downinter 500`
  const lines = [
    'global',
    `  stats socket ${file('sock')}`,
    '  maxconn 2000',
    'listen apiservers',
    `  bind 127.0.0.1:${port} ${front}`,
    `  mode ${mode}`,
    '  balance roundrobin',
    '  option redispatch',
    '  timeout connect 5s',
    '  timeout check 5s',
    `  timeout client ${timeoutMs}`,
    `  timeout server ${timeoutMs}`,
    ...(healthCheck === 'readyz' ? [`  option httpchk GET ${readyPath}`] : []),
    ...backendPorts.map((backend, index) => `  server apiserver-${index + 1} 127.0.0.1:${backend} ${back} ${check}`),
  ]
  writeFileSync(file('cfg'), `${lines.join('\n')}\n`)
  const start = () => startListening(program('haproxy'), ['-db', '-f', file('cfg')], port)
  let stop = await start()
  return {
    /** Whether each API server receives new connections. */
    async inUse(): Promise<boolean[]> {
      const socket = connect(file('sock'))
      socket.write('show stat\n')
      const [names = [], ...rows] = (await text(socket)).split('\n').map((line) => line.split(','))
      return rows.filter((row) => row[1]?.startsWith('apiserver-')).map((row) => row[names.indexOf('status')] === 'UP')
    },
    /** Stopping it closes all connections, as a lost tunnel does. */
    stop: () => stop(),
    async start(): Promise<void> {
      stop = await start()
    },
  }
}
