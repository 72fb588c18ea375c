import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls'
import type { TlsSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { ScopeError } from '../core/errors'
import { expiryMs, parseCertificates } from './certificates'
import type { Endpoint } from './endpoint'
import { probeDeadlineMs } from './limits'

/**
 * A second look at an endpoint that gRPC could not use. gRPC says "unavailable" for a wrong CA, a name that does not
 * match, a missing client certificate and plain http alike; the socket itself tells them apart.
 */

/** The reason as an error to show, or null when a connection is possible now. `setting`: where the address stands. */
export async function probeFailure(
  endpoint: Endpoint,
  tls: TlsSettings | null,
  clock: Clock,
  setting: 'ETCDCTL_ENDPOINTS' | 'metricsUrls' = 'ETCDCTL_ENDPOINTS',
): Promise<ScopeError | null> {
  return (await connectFailure(endpoint, clock)) ?? (await securityFailure(endpoint, tls, clock, setting))
}

/** Why nothing can be connected to there; null when it can. */
export async function connectFailure(endpoint: Endpoint, clock: Clock): Promise<ScopeError | null> {
  const failed = await tcpFailure(endpoint, clock)
  if (failed === null) return null
  return socketError(endpoint, failed) ?? new ScopeError('UNREACHABLE', `${failed.message}.`, { cause: failed })
}

/** Why the two do not agree on TLS, or on doing without it; null when they do. */
export async function securityFailure(
  endpoint: Endpoint,
  tls: TlsSettings | null,
  clock: Clock,
  setting: 'ETCDCTL_ENDPOINTS' | 'metricsUrls' = 'ETCDCTL_ENDPOINTS',
): Promise<ScopeError | null> {
  const secured = await tlsFailure(endpoint, endpoint.secure ? tls : null, clock)
  if (endpoint.secure) {
    if (secured && /ECONNRESET|EPIPE/.test(codeOf(secured)) && (await answersPlainHttp(endpoint, clock))) {
      return new ScopeError('TLS', plainHttpSentence(endpoint, setting))
    }
    return secured && (localValidityError(secured, tls, clock.nowMs()) ?? tlsError(endpoint, secured, setting))
  }
  // A plain endpoint on which a TLS handshake works is an https one.
  return secured === null || isCertificateProblem(codeOf(secured))
    ? new ScopeError('TLS', `${endpoint.authority} requires TLS. Use https:// in ${setting}.`)
    : null
}

/** A sentence for what went wrong below TLS; null when the error is of another kind. */
export function socketError(endpoint: Endpoint, error: Error): ScopeError | null {
  const at = endpoint.authority
  const text = `${codeOf(error)} ${error.message}`
  const sentence = /ECONNREFUSED/.test(text)
    ? `Connection refused at ${at}.`
    : /ENOTFOUND|EAI_AGAIN|Name resolution failed/.test(text)
      ? `The host name of ${at} cannot be resolved.`
      : /EHOSTUNREACH|ENETUNREACH/.test(text)
        ? `There is no route to ${at}.`
        : /ETIMEDOUT/.test(text)
          ? `No response from ${at}: the connection timed out.`
          : /ECONNRESET|EPIPE|socket hang up/.test(text)
            ? `The connection to ${at} was reset.`
            : null
  return sentence === null ? null : new ScopeError('UNREACHABLE', sentence, { cause: error })
}

function tcpFailure(endpoint: Endpoint, clock: Clock): Promise<Error | null> {
  return new Promise((resolve) => {
    const socket = connectTcp({ host: endpoint.host, port: endpoint.port })
    const done = (error: Error | null) => {
      socket.destroy()
      resolve(error)
    }
    afterSilence(socket, clock, () => done(coded('ETIMEDOUT', 'no response')))
    socket.once('connect', () => done(null))
    socket.once('error', done)
  })
}

function tlsFailure(endpoint: Endpoint, tls: TlsSettings | null, clock: Clock): Promise<Error | null> {
  return new Promise((resolve) => {
    const name = tls?.serverName ?? endpoint.host
    const socket: TLSSocket = connectTls({
      host: endpoint.host,
      port: endpoint.port,
      ALPNProtocols: ['h2'],
      rejectUnauthorized: tls?.insecureSkipVerify !== true,
      ...(isIP(name) ? {} : { servername: name }),
      ...(tls?.serverName ? { checkServerIdentity: checkAgainst(tls.serverName) } : {}),
      ...(tls?.ca ? { ca: tls.ca } : {}),
      ...(tls?.cert ? { cert: tls.cert } : {}),
      ...(tls?.key ? { key: tls.key } : {}),
    })
    const done = (error: Error | null) => {
      socket.destroy()
      resolve(error)
    }
    let shaken = false
    socket.once('secureConnect', () => {
      shaken = true
      // etcd behind a proxy that ends TLS speaks when it is spoken to. By then a refusal would have come.
      afterSilence(socket, clock, () => socket.write(http2Hello), helloAfterMs)
    })
    afterSilence(socket, clock, () => done(shaken ? null : coded('ETIMEDOUT', 'no response')))
    // With TLS 1.3 a missing client certificate is refused after the handshake: the server's first bytes (its HTTP/2
    // settings) or its alert decide.
    socket.once('data', () => done(null))
    socket.once('error', done)
    socket.once('close', () => done(coded('ECONNRESET', 'closed')))
  })
}

/** With what a client opens HTTP/2: the preface and empty settings. */
const http2Hello = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1')
const helloAfterMs = 250

/** Calls back unless the connection was closed before. */
function afterSilence(socket: Socket, clock: Clock, then: () => void, silentMs = probeDeadlineMs): void {
  const closed = new AbortController()
  socket.once('close', () => closed.abort())
  void clock.sleep(silentMs, closed.signal).then(() => {
    if (!closed.signal.aborted) then()
  })
}

function checkAgainst(serverName: string) {
  return (_host: string, certificate: Parameters<typeof checkServerIdentity>[1]) =>
    checkServerIdentity(serverName, certificate)
}

const caProblems = new Set([
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'CERT_SIGNATURE_FAILURE',
])

function isCertificateProblem(code: string): boolean {
  return caProblems.has(code) || code.startsWith('CERT_') || code === 'ERR_TLS_CERT_ALTNAME_INVALID'
}

/** TLS errors do not say which certificate is out of date, so the configured files are checked first. */
function localValidityError(error: Error, tls: TlsSettings | null, nowMs: number): ScopeError | null {
  const [client] = parseCertificates(tls?.cert)
  const trusted = parseCertificates(tls?.ca)
  const code = codeOf(error)
  const invalid = (problem: string, atMs: number) =>
    new ScopeError('TLS', `${problem} ${new Date(atMs).toISOString()}.`)
  if (code === 'CERT_HAS_EXPIRED' && trusted.length > 0) {
    const lastMs = Math.max(...trusted.map(expiryMs))
    return lastMs < nowMs ? invalid('The CA certificate (ETCDCTL_CACERT) expired at', lastMs) : null
  }
  if (client === undefined || !/ALERT|ECONNRESET|EPIPE/.test(code)) return null
  const subject = "etcdscope's client certificate (ETCDCTL_CERT)"
  if (expiryMs(client) < nowMs) return invalid(`${subject} expired at`, expiryMs(client))
  const validFromMs = Date.parse(client.validFrom)
  return validFromMs > nowMs ? invalid(`${subject} is not valid before`, validFromMs) : null
}

function tlsError(endpoint: Endpoint, error: Error, setting: string): ScopeError {
  const at = endpoint.authority
  const code = codeOf(error)
  const text = `${code} ${error.message}`
  const sentence = caProblems.has(code)
    ? `The certificate of ${at} is not signed by the configured CA (ETCDCTL_CACERT).`
    : code === 'CERT_HAS_EXPIRED'
      ? `The certificate of ${at} has expired.`
      : code === 'CERT_NOT_YET_VALID'
        ? `The certificate of ${at} is not valid yet.`
        : code === 'ERR_TLS_CERT_ALTNAME_INVALID'
          ? `The certificate of ${at} does not match the host name: ${error.message.replace(/\.$/, '')}.`
          : /ALERT|HANDSHAKE_FAILURE|CERTIFICATE_REQUIRED|BAD_CERTIFICATE|alert (bad|unknown|certificate)/i.test(text)
            ? `${at} requires a client certificate signed by a CA that it trusts (ETCDCTL_CERT, ETCDCTL_KEY).`
            : /WRONG_VERSION_NUMBER|packet length too long/i.test(text)
              ? plainHttpSentence(endpoint, setting)
              : null
  if (sentence) return new ScopeError('TLS', sentence, { cause: error })
  return (
    socketError(endpoint, error) ??
    new ScopeError('TLS', `The TLS handshake with ${at} failed: ${error.message}.`, { cause: error })
  )
}

function plainHttpSentence(endpoint: Endpoint, setting: string): string {
  return `${endpoint.authority} does not use TLS. Use http:// in ${setting}.`
}

/** A TLS server may answer plain http too, but only to say that it is one. */
function answersPlainHttp(endpoint: Endpoint, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTcp({ host: endpoint.host, port: endpoint.port })
    const done = (answer: boolean) => {
      socket.destroy()
      resolve(answer)
    }
    afterSilence(socket, clock, () => done(false))
    socket.once('error', () => done(false))
    socket.once('close', () => done(false))
    socket.once('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1')
      done(text.startsWith('HTTP/1.') && !text.includes('HTTPS server'))
    })
    socket.write(`GET /health HTTP/1.1\r\nHost: ${endpoint.authority}\r\nConnection: close\r\n\r\n`)
  })
}

function coded(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}

export function codeOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : ''
}
