import { connect as connectTcp, type Socket } from 'node:net'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { type SettingsOrigin, settingNames } from '../../config/clusters/settingNames'
import type { TlsSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { secureContextOf } from '../../core/outbound/secureContext'
import { tlsIdentity } from '../../core/outbound/tlsIdentity'
import { probeDeadlineMs } from '../limits'
import { expiryMs, parseCertificates } from './certificates'
import type { Endpoint } from './endpoint'

// gRPC reports UNAVAILABLE for a wrong CA, a wrong host name, a missing client certificate and plain HTTP alike.
// These probes open a separate socket to the endpoint to find out which one applies.

export interface Probed {
  readonly tls: TlsSettings | null
  readonly origin?: SettingsOrigin | undefined
}
/** The setting that has the URL. */
type UrlSetting = 'endpoints' | 'metricsUrls'

/** Returns why a connection fails, or null if it succeeds. Error messages tell the user to correct `setting`. */
export async function probeFailure(
  endpoint: Endpoint,
  probed: Probed,
  clock: Clock,
  urlSetting: UrlSetting = 'endpoints',
): Promise<AppError | null> {
  return (await connectFailure(endpoint, clock)) ?? (await securityFailure(endpoint, probed, clock, urlSetting))
}

/** Returns why a TCP connection fails, or null if it succeeds. */
export async function connectFailure(endpoint: Endpoint, clock: Clock): Promise<AppError | null> {
  const failed = await tcpFailure(endpoint, clock)
  if (failed === null) return null
  return socketError(endpoint, failed) ?? new AppError('UNREACHABLE', `${failed.message}.`, { cause: failed })
}

/** Returns why the TLS settings or the URL's scheme do not match the server, or null if they do. */
export async function securityFailure(
  endpoint: Endpoint,
  probed: Probed,
  clock: Clock,
  urlSetting: UrlSetting = 'endpoints',
): Promise<AppError | null> {
  const setting = settingNames(probed.origin, urlSetting)
  const error = await tlsFailure(endpoint, endpoint.secure ? probed.tls : null, clock)
  if (endpoint.secure) {
    if (error && /ECONNRESET|EPIPE/.test(codeOf(error)) && (await servesPlainHttp(endpoint, clock))) {
      return new AppError('TLS', plainHttpMessage(endpoint, setting))
    }
    return error && (localValidityError(error, probed, clock.nowMs()) ?? tlsError(endpoint, error, probed, setting))
  }
  // The URL uses http://. That is the wrong scheme if the server responds to a TLS handshake.
  return error === null || isCertificateProblem(codeOf(error))
    ? new AppError('TLS', `${endpoint.authority} requires TLS. Use https:// in ${setting}.`)
    : null
}

/** Explains a DNS or TCP error. Returns null for any other error. */
export function socketError(endpoint: Endpoint, error: Error): AppError | null {
  const at = endpoint.authority
  const text = `${codeOf(error)} ${error.message}`
  const reason = /ECONNREFUSED/.test(text)
    ? 'refused'
    : /ENOTFOUND|EAI_AGAIN|Name resolution failed/.test(text) && 'dns'
  const message =
    reason === 'refused'
      ? `Connection refused at ${at}.`
      : reason === 'dns'
        ? `The host name of ${at} cannot be resolved.`
        : /EHOSTUNREACH|ENETUNREACH/.test(text)
          ? `There is no route to ${at}.`
          : /ETIMEDOUT/.test(text)
            ? `No response from ${at}: the connection timed out.`
            : /ECONNRESET|EPIPE|socket hang up/.test(text)
              ? `The connection to ${at} was reset.`
              : null
  return message === null
    ? null
    : new AppError('UNREACHABLE', message, { cause: error, ...(reason && { detail: { reason } }) })
}

function tcpFailure(endpoint: Endpoint, clock: Clock): Promise<Error | null> {
  return new Promise((resolve) => {
    const socket = connectTcp({ host: endpoint.host, port: endpoint.port })
    const done = (error: Error | null) => {
      socket.destroy()
      resolve(error)
    }
    afterDelay(socket, clock, () => done(errorWithCode('ETIMEDOUT', 'no response')))
    socket.once('connect', () => done(null))
    socket.once('error', done)
  })
}

function tlsFailure(endpoint: Endpoint, tls: TlsSettings | null, clock: Clock): Promise<Error | null> {
  return new Promise((resolve) => {
    const socket: TLSSocket = connectTls({
      host: endpoint.host,
      port: endpoint.port,
      ALPNProtocols: ['h2'],
      rejectUnauthorized: tls?.insecureSkipVerify !== true,
      ...tlsIdentity(tls?.serverName ?? endpoint.host),
      ...(tls && { secureContext: secureContextOf(tls) }),
    })
    const done = (error: Error | null) => {
      socket.destroy()
      resolve(error)
    }
    let isSecure = false
    socket.once('secureConnect', () => {
      isSecure = true
      // Behind a TLS proxy, etcd sends nothing until it receives the HTTP/2 preface. The preface is delayed so that a
      // TLS rejection can arrive first.
      afterDelay(socket, clock, () => socket.write(http2Preface), prefaceDelayMs)
    })
    afterDelay(socket, clock, () => done(isSecure ? null : errorWithCode('ETIMEDOUT', 'no response')))
    // With TLS 1.3, the server rejects a missing client certificate after the handshake. The probe therefore waits
    // for the server's HTTP/2 settings or for a TLS alert.
    socket.once('data', () => done(null))
    socket.once('error', done)
    socket.once('close', () => done(errorWithCode('ECONNRESET', 'closed')))
  })
}

/** The HTTP/2 client preface, followed by an empty SETTINGS frame. */
const http2Preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1')
const prefaceDelayMs = 250

/** Calls `then` after the delay, unless the socket closes first. */
function afterDelay(socket: Socket, clock: Clock, then: () => void, delayMs = probeDeadlineMs): void {
  const closed = new AbortController()
  socket.once('close', () => closed.abort())
  void clock.sleep(delayMs, closed.signal).then(() => {
    if (!closed.signal.aborted) then()
  })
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
function localValidityError(error: Error, { tls, origin }: Probed, nowMs: number): AppError | null {
  const [client] = parseCertificates(tls?.cert)
  const trusted = parseCertificates(tls?.ca)
  const code = codeOf(error)
  const invalid = (problem: string, atMs: number) => new AppError('TLS', `${problem} ${new Date(atMs).toISOString()}.`)
  if (code === 'CERT_HAS_EXPIRED' && trusted.length > 0) {
    const lastMs = Math.max(...trusted.map(expiryMs))
    return lastMs < nowMs ? invalid(`The CA certificate (${settingNames(origin, 'caFile')}) expired at`, lastMs) : null
  }
  if (client === undefined || !/ALERT|ECONNRESET|EPIPE/.test(code)) return null
  const subject = `etcdscope's client certificate (${settingNames(origin, 'certFile')})`
  if (expiryMs(client) < nowMs) return invalid(`${subject} expired at`, expiryMs(client))
  const validFromMs = Date.parse(client.validFrom)
  return validFromMs > nowMs ? invalid(`${subject} is not valid before`, validFromMs) : null
}

function tlsError(endpoint: Endpoint, error: Error, { tls, origin }: Probed, setting: string): AppError {
  const at = endpoint.authority
  const code = codeOf(error)
  const text = `${code} ${error.message}`
  const clientSettings = settingNames(origin, 'certFile', 'keyFile')
  const message = caProblems.has(code)
    ? `The certificate of ${at} is not signed by ${tls?.ca ? 'the configured' : 'a trusted'} CA (${settingNames(origin, 'caFile')}).`
    : code === 'CERT_HAS_EXPIRED'
      ? `The certificate of ${at} has expired.`
      : code === 'CERT_NOT_YET_VALID'
        ? `The certificate of ${at} is not valid yet.`
        : code === 'ERR_TLS_CERT_ALTNAME_INVALID'
          ? `The certificate of ${at} does not match the host name: ${error.message.replace(/\.$/, '')}.`
          : /ALERT|HANDSHAKE_FAILURE|CERTIFICATE_REQUIRED|BAD_CERTIFICATE|alert (bad|unknown|certificate)/i.test(text)
            ? `${at} ${tls?.cert ? 'rejects the client certificate. It needs one that is' : 'requires a client certificate'} signed by a CA that it trusts (${clientSettings}).`
            : /WRONG_VERSION_NUMBER|packet length too long/i.test(text)
              ? plainHttpMessage(endpoint, setting)
              : null
  if (message) return new AppError('TLS', message, { cause: error })
  return (
    socketError(endpoint, error) ??
    new AppError('TLS', `The TLS handshake with ${at} failed: ${error.message}.`, { cause: error })
  )
}

function plainHttpMessage(endpoint: Endpoint, setting: string): string {
  return `${endpoint.authority} does not use TLS. Use http:// in ${setting}.`
}

/** True if the port serves plain HTTP. Go's TLS server responds too, but with an error that mentions "HTTPS server". */
function servesPlainHttp(endpoint: Endpoint, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTcp({ host: endpoint.host, port: endpoint.port })
    const done = (isPlain: boolean) => {
      socket.destroy()
      resolve(isPlain)
    }
    afterDelay(socket, clock, () => done(false))
    socket.once('error', () => done(false))
    socket.once('close', () => done(false))
    socket.once('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1')
      done(text.startsWith('HTTP/1.') && !text.includes('HTTPS server'))
    })
    socket.write(`GET /health HTTP/1.1\r\nHost: ${endpoint.authority}\r\nConnection: close\r\n\r\n`)
  })
}

function errorWithCode(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}

export function codeOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : ''
}
