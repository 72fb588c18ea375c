import { connect, constants } from 'node:http2'
import type { TlsSettings } from '../../config/settings'
import { tlsIdentity } from '../../core/outbound/tlsIdentity'
import { secureOptions } from '../metrics/scrapeMetrics'
import { parseEndpoint } from './endpoint'

/** The end is `announced` if the server sent a graceful GOAWAY, and `failed` if no connection was established. */
export type ConnectionEnd = 'announced' | 'closed' | 'failed'

const keepAliveMs = 60_000

/**
 * Holds an idle HTTP/2 connection until the server ends it or the signal aborts. The connection carries no request, so
 * it cannot delay etcd's shutdown. A gRPC channel is not used, because grpc-js does not expose why a connection ended.
 */
export function connectionEnd(url: string, tls: TlsSettings | null, signal: AbortSignal): Promise<ConnectionEnd> {
  return new Promise((resolve) => {
    const session = connect(url, { ...secureOptions(tls), ...tlsIdentity(tls?.serverName ?? parseEndpoint(url).host) })
    let isEstablished = false
    const end = (how: ConnectionEnd) => {
      resolve(isEstablished ? how : 'failed')
      signal.removeEventListener('abort', close)
      session.destroy()
    }
    const close = () => end('closed')
    signal.addEventListener('abort', close)
    // A firewall that forgets an idle connection would also drop the announcement.
    session.once('connect', (_session, socket) => socket.setKeepAlive(true, keepAliveMs))
    session.once('remoteSettings', () => {
      isEstablished = true
    })
    session.once('goaway', (code) => end(code === constants.NGHTTP2_NO_ERROR ? 'announced' : 'closed'))
    session.on('error', close)
    session.once('close', close)
  })
}
