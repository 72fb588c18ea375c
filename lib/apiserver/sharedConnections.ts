import { once } from 'node:events'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { type ClientHttp2Session, type ClientHttp2Stream, constants, connect as startSession } from 'node:http2'
import type { RequestOptions } from 'node:https'
import { PassThrough, type Readable } from 'node:stream'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { type Clock, systemClock } from '../core/clock'
import { systemErrorCode } from '../core/errors'
import { bareHost } from '../core/outbound/proxyFor'
import { tlsIdentity } from '../core/outbound/tlsIdentity'
import { createBackoff } from '../core/time/backoff'
import { ConnectionPinger } from './connectionPinger'

/** Sends the requests of one login over shared HTTP/2 connections, so that a watch needs no handshake (ADR 0066). */

/** The part of Node's `IncomingMessage` that both HTTP versions provide. A truncated body fails with an error. */
export interface ApiResponse extends Readable {
  readonly statusCode?: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly complete: boolean
  /** Identifies the connection. */
  readonly socket: object
  /** Calls `onSilence` if nothing arrives for this long. */
  setTimeout(ms: number, onSilence: () => void): unknown
  /** Absent with HTTP/1.1. The responses of one connection share this object. */
  readonly sameConnection?: SameConnection
}

/** Reaches the server of an earlier response, even behind a TCP load balancer. */
export interface SameConnection {
  /** `target` is the path and query of the URL. Resolves to null if the connection cannot take another request. */
  repeat(target: string, accept: string, signal: AbortSignal): Promise<ApiResponse | null>
  /** Makes new requests use another connection. */
  retire(): void
}

/** An unused connection is closed after this time. It is long enough for a series of requests. */
const idleMs = 5_000
/** The default window of 64 KiB would limit a list to that much per round trip. */
const streamWindowBytes = 4 * 1024 * 1024
const connectionWindowBytes = 64 * 1024 * 1024
const sessionMemoryMb = 256
/** A server that is shutting down refuses requests, and so can the next one behind a load balancer. */
const maxRefusals = 5

export class SharedConnections {
  readonly #options: RequestOptions
  readonly #clock: Clock
  /** Every connection that is not closed, including those of earlier credentials. The least recently used is first. */
  readonly #living: Set<Connection>
  #current: Connection | null = null
  #hasHttp2 = true

  /** `earlier` has the connections of the credentials that `options` replaces. */
  constructor(options: RequestOptions, earlier?: SharedConnections | null, clock = systemClock) {
    this.#options = options
    this.#clock = clock
    this.#living = earlier ? earlier.#living : new Set()
  }

  /** Sends a GET request. Resolves to null if the server does not offer HTTP/2. */
  async get(url: URL, headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<ApiResponse | null> {
    const { auth } = this.#options
    const basic = auth && { authorization: `Basic ${Buffer.from(auth).toString('base64')}` }
    const hasOwn = Object.keys(headers).some((name) => name.toLowerCase() === 'authorization')
    const all = { ...(!hasOwn && basic), ...headers, ':path': url.pathname + url.search }
    const backoff = createBackoff({ firstMs: 50 })
    let spare: Connection | undefined
    for (let [mayRetry, refusals] = [true, 0]; this.#hasHttp2;) {
      signal.throwIfAborted()
      const connection: Connection = spare ?? this.#open(url)
      const isReused = connection.hasResponded
      try {
        const response = await connection.get(all, signal)
        if (response === 'unsupported') this.#hasHttp2 = false
        else if (response !== 'full') return response
        spare = undefined
      } catch (error) {
        if (signal.aborted || connection === spare) throw error
        if (error instanceof Refused) {
          if (++refusals > maxRefusals) throw error
          await this.#clock.sleep(backoff.next(), signal)
        } else if (isReused && mayRetry) {
          // The server may have closed the connection just before the request, which is no evidence of a failure.
          mayRetry = false
        } else {
          spare = !isReused && isTurnedAway(error) ? this.#spare(url) : undefined
          if (spare === undefined) throw error
        }
      }
    }
    return null
  }

  #open(url: URL): Connection {
    if (this.#current?.isOpen) return this.#current
    const connection = new Connection(url, this.#options, this.#clock, () => this.#living.delete(connection))
    this.#living.add(connection)
    this.#current = connection
    return connection
  }

  /**
   * Returns a retired connection that still works. While etcd is down, every API server fails the health check of its
   * load balancer, which then accepts no new connection. Only the old ones can still ask an API server what is wrong.
   */
  #spare(url: URL): Connection | undefined {
    const spare = [...this.#living].find((one) => one.origin === url.origin && one.isSpare)
    if (spare !== undefined && this.#living.delete(spare)) this.#living.add(spare)
    return spare
  }
}

/** A TLS error does not count, because the user must learn of it. */
const isTurnedAway = (error: unknown) => ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(systemErrorCode(error))

/** The server did not process the request: it sent REFUSED_STREAM, or a GOAWAY that excludes the stream. */
class Refused extends Error {
  readonly code = 'ERR_HTTP2_REFUSED_STREAM'
}

class Connection implements SameConnection {
  hasResponded = false
  readonly origin: string
  readonly #clock: Clock
  readonly #socket: TLSSocket
  readonly #ready: Promise<ClientHttp2Session | null>
  #session: ClientHttp2Session | null = null
  #pinger: ConnectionPinger | null = null
  /** Set by a GOAWAY. The server processes no stream with a higher ID. */
  #lastStreamId: number | null = null
  /** The requests that wait for the connection or use it. */
  #users = 0
  #streams = 0
  /** The headers of the latest request, which have its credentials. */
  #headers: OutgoingHttpHeaders = {}
  #isRetired = false
  #idleTimer: NodeJS.Timeout | undefined

  constructor(url: URL, options: RequestOptions, clock: Clock, onClose: () => void) {
    this.origin = url.origin
    this.#clock = clock
    const { path: _path, host: _host, port: _port, ...tls } = options
    const address = { host: bareHost(url.hostname), port: Number(url.port || 443) }
    // Unlike an HTTPS request, a TLS socket sends no server name by default.
    const servername = tls.servername ?? tlsIdentity(address.host).servername
    // The types disagree on the certificate that `checkServerIdentity` gets, although HTTPS only passes it on.
    this.#socket = connect({ ...(tls as ConnectionOptions), ...address, servername, ALPNProtocols: ['h2', 'http/1.1'] })
    // After a TLS alert, Node.js leaves the socket open, and the session would wait for its end.
    this.#socket.on('error', () => this.#socket.destroy()).once('close', onClose)
    this.#ready = this.#start(url)
  }

  /** Whether it accepts new requests. After a failure, they use a new connection, which may reach another server. */
  get isOpen(): boolean {
    return !this.#isRetired && !this.#isClosing
  }

  /** Whether it could take a request, although it may be retired. */
  get isSpare(): boolean {
    return this.hasResponded && !this.#isClosing && this.#hasRoom && !this.#pinger?.isOverdue
  }

  get #isClosing(): boolean {
    return this.#socket.destroyed || Boolean(this.#session?.closed || this.#session?.destroyed)
  }

  /** Further streams would wait for the end of a watch. */
  get #hasRoom(): boolean {
    return this.#streams < Math.max(1, this.#session?.remoteSettings.maxConcurrentStreams ?? 1)
  }

  retire(): void {
    this.#isRetired = true
  }

  async repeat(target: string, accept: string, signal: AbortSignal): Promise<ApiResponse | null> {
    if (this.#isClosing || !this.#hasRoom) return null
    const response = await this.get({ ...this.#headers, accept, ':path': target }, signal)
    return typeof response === 'string' ? null : response
  }

  async get(headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<ApiResponse | 'full' | 'unsupported'> {
    this.#headers = headers
    this.#use(1)
    let stream: ClientHttp2Stream | undefined
    let streamId = Number.POSITIVE_INFINITY
    try {
      const session = await unlessAborted(this.#ready, signal)
      if (session === null) return 'unsupported'
      if (this.#hasRoom) {
        stream = session.request(headers, { signal })
        streamId = stream.id ?? streamId
        return await this.#responseOf(stream)
      }
      this.#isRetired = true
      return 'full'
    } catch (error) {
      this.#isRetired = true
      const isExcluded = this.#lastStreamId !== null && streamId > this.#lastStreamId
      if (signal.aborted || !(isExcluded || stream?.rstCode === constants.NGHTTP2_REFUSED_STREAM)) throw error
      throw new Refused('the server refused the request', { cause: error })
    } finally {
      this.#use(-1)
    }
  }

  async #start(url: URL): Promise<ClientHttp2Session | null> {
    const socket = this.#socket
    await beforeClose(socket, 'secureConnect')
    if (socket.alpnProtocol !== 'h2') return null
    const session = startSession(url.origin, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: streamWindowBytes },
      maxSessionMemory: sessionMemoryMb,
    })
    // Each stream receives the error too.
    session.on('error', () => undefined)
    session.on('goaway', (_code, lastStreamId) => {
      this.#lastStreamId = lastStreamId
    })
    // A server rejects a client certificate after the handshake, and only the socket reports why.
    await Promise.race([once(socket, 'close'), beforeClose(session, 'remoteSettings')])
    if (socket.destroyed) throw connectionLost()
    session.setLocalWindowSize(connectionWindowBytes)
    this.#session = session
    this.#pinger = new ConnectionPinger(session, socket, this.#clock)
    return session
  }

  async #responseOf(stream: ClientHttp2Stream): Promise<ApiResponse> {
    this.#streams++
    this.#use(1)
    stream.once('close', () => {
      this.#streams--
      this.#use(-1)
    })
    const body = bodyOf(stream)
    const [received] = await beforeClose(stream, 'response')
    this.hasResponded = true
    const statusCode = Number(received[':status'])
    if (statusCode >= 500) this.#isRetired = true
    const setTimeout = (ms: number, onSilence: () => void) =>
      stream.setTimeout(ms, () => {
        this.#isRetired = true
        onSilence()
      })
    return Object.assign(body, {
      statusCode,
      headers: received,
      setTimeout,
      socket: this.#socket,
      sameConnection: this,
    })
  }

  /** An unused connection does not keep the process alive. */
  #use(change: 1 | -1): void {
    this.#users += change
    clearTimeout(this.#idleTimer)
    this.#pinger?.setActive(this.#users > 0)
    const close = () => (this.#session ?? this.#socket).destroy()
    if (this.#users > 0) this.#session?.ref()
    else if (this.#session === null || !this.isOpen) close()
    else {
      this.#session.unref()
      this.#idleTimer = setTimeout(close, idleMs).unref()
    }
  }
}

/**
 * Node.js ends a stream without an error if its connection is lost, or if it is reset with NO_ERROR. A watch must not
 * take that for a normal end.
 */
function bodyOf(stream: ClientHttp2Stream) {
  const body = Object.assign(new PassThrough(), { complete: false })
  // The reader may not have started yet. It receives the error when it does.
  body.on('error', () => undefined).once('close', () => stream.close(constants.NGHTTP2_CANCEL))
  stream.on('error', (error) => body.destroy(error))
  // Node.js has no event for END_STREAM. Only that flag ends the data of a stream that is not closed yet.
  let hasEndStream = false
  const push = stream.push.bind(stream)
  stream.push = (chunk, encoding) => {
    hasEndStream ||= chunk === null && !stream.closed && !stream.destroyed
    return push(chunk, encoding)
  }
  stream.once('end', () => {
    body.complete = hasEndStream && !stream.destroyed
    if (body.complete) body.end()
    else body.destroy(connectionLost())
  })
  stream.once('close', () => body.complete || body.destroy(connectionLost()))
  return stream.pipe(body, { end: false })
}

const connectionLost = () => Object.assign(new Error('the connection was closed'), { code: 'ECONNRESET' })

/** Like `once`, but it also rejects if the emitter closes first. */
function beforeClose(emitter: NodeJS.EventEmitter, event: string) {
  const closed = new Promise<never>((_resolve, reject) => emitter.once('close', () => reject(connectionLost())))
  return Promise.race([once(emitter, event), closed])
}

function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = () => reject(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
  })
}
