import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { startListening } from '../processes/listeningProgram'
import { program } from '../processes/programs'
import type { Certificates } from './certificates'

interface NginxOptions {
  readonly folder: string
  readonly port: number
  readonly upstreamPort: number
  readonly basePath: string
  readonly certificates: Certificates
  /** Further directives for the `location` block. */
  readonly directives?: string
  /** `$host` is common, and drops the port. */
  readonly host?: '$http_host' | '$host'
}

/** Starts nginx with TLS and the `location` block from docs/operations/network.md. */
export function startNginx(options: NginxOptions) {
  const { folder, port, upstreamPort, basePath, certificates, directives = '', host = '$http_host' } = options
  const manual = readFileSync(path.resolve(import.meta.dirname, '../../../docs/operations/network.md'), 'utf8')
  const block = /^location \/ \{([^}]+)\}/m.exec(manual)?.[1]
  if (block === undefined) throw new Error('The manual has no nginx configuration.')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
  const config = path.join(folder, 'nginx.conf')
  writeFileSync(
    config,
    `daemon off;
    master_process off;
    pid nginx.pid;
    events {}
    http {
      access_log off;
      ${temporary.join(' ')}
      server {
        listen 127.0.0.1:${port} ssl;
        ssl_certificate ${certificates.serverCertFile};
        ssl_certificate_key ${certificates.serverKeyFile};
        location ${basePath}/ {
          ${block.replace(':4380', `:${upstreamPort}`).replaceAll('$http_host', host)}
          ${directives}
        }
      }
    }`,
  )
  return startListening(program('nginx'), ['-p', folder, '-e', 'stderr', '-c', config], port)
}
