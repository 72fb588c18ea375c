import { once } from 'node:events'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { type ClientHttp2Session, type ClientHttp2Stream, constants, connect as startSession } from 'node:http2'
import type { RequestOptions } from 'node:https'
import { PassThrough, type Readable } from 'node:stream'
import { connect, type TLSSocket } from 'node:tls'
import { bareHost } from '../core/outbound/proxyFor'

/** Sends the requests of one login over shared HTTP/2 connections, so that a watch needs no handshake (ADR 0066). */

/** The part of Node's `IncomingMessage` that both HTTP versions provide. A truncated body fails with an error. */
export interface ApiResponse extends Readable {
  readonly statusCode?: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly complete: boolean
  /** Calls `onSilence` if nothing arrives for this long. */
  setTimeout(ms: number, onSilence: () => void): unknown
}

/** An unused connection is closed after this time. It is long enough for a series of requests. */
const idleMs = 5_000
/** The idle time before TCP keep-alive probes, which detect a dead peer. */
const keepAliveAfterMs = 30_000
/** The default window of 64 KiB would limit a list to that much per round trip. */
const streamWindowBytes = 4 * 1024 * 1024
const connectionWindowBytes = 64 * 1024 * 1024
const sessionMemoryMb = 256

export class SharedConnections {
  readonly #options: RequestOptions
  #current: Connection | null = null
  #hasHttp2 = true

  constructor(options: RequestOptions) {
    this.#options = options
  }

  /** Sends a GET request. Resolves to null if the server does not offer HTTP/2. */
  async get(url: URL, headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<ApiResponse | null> {
    const { auth } = this.#options
    const basic = auth && { authorization: `Basic ${Buffer.from(auth).toString('base64')}` }
    const hasOwn = Object.keys(headers).some((name) => name.toLowerCase() === 'authorization')
    const all = { ...(!hasOwn && basic), ...headers, ':path': url.pathname + url.search }
    for (let mayRetry = true; this.#hasHttp2; ) {
      signal.throwIfAborted()
      if (!this.#current?.isOpen) this.#current = new Connection(url, this.#options)
      const connection = this.#current
      const isReused = connection.hasResponded
      try {
        const response = await connection.get(all, signal)
        if (response === 'unsupported') this.#hasHttp2 = false
        else if (response !== 'full') return response
      } catch (error) {
        // The server may have closed the connection just before the request, which is no evidence of a failure.
        if (!isReused || !mayRetry || signal.aborted) throw error
        mayRetry = false
      }
    }
    return null
  }
}

class Connection {
  hasResponded = false
  readonly #socket: TLSSocket
  readonly #ready: Promise<ClientHttp2Session | null>
  #session: ClientHttp2Session | null = null
  /** The requests that wait for the connection or use it. */
  #users = 0
  #streams = 0
  #isRetired = false
  #idleTimer: NodeJS.Timeout | undefined

  constructor(url: URL, options: RequestOptions) {
    const { path: _path, host: _host, port: _port, ...tls } = options
    const address = { host: bareHost(url.hostname), port: Number(url.port || 443) }
    this.#socket = connect({ ...tls, ...address, ALPNProtocols: ['h2', 'http/1.1'] })
    // After a TLS alert, Node.js leaves the socket open, and the session would wait for its end.
    this.#socket.on('error', () => this.#socket.destroy()).setKeepAlive(true, keepAliveAfterMs)
    this.#ready = this.#start(url)
  }

  /** Whether it accepts new requests. After a failure, they use a new connection, which may reach another server. */
  get isOpen(): boolean {
    return !this.#isRetired && !this.#socket.destroyed && !this.#session?.closed && !this.#session?.destroyed
  }

  async get(headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<ApiResponse | 'full' | 'unsupported'> {
    this.#use(1)
    try {
      const session = await unlessAborted(this.#ready, signal)
      if (session === null) return 'unsupported'
      // Further streams would wait for the end of a watch.
      if (this.#streams < Math.max(1, session.remoteSettings.maxConcurrentStreams ?? 1))
        return await this.#request(session, headers, signal)
      this.#isRetired = true
      return 'full'
    } catch (error) {
      this.#isRetired = true
      throw error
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
    // A server rejects a client certificate after the handshake, and only the socket reports why.
    await Promise.race([once(socket, 'close'), beforeClose(session, 'remoteSettings')])
    if (socket.destroyed) throw connectionLost()
    session.setLocalWindowSize(connectionWindowBytes)
    this.#session = session
    return session
  }

  async #request(session: ClientHttp2Session, headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<ApiResponse> {
    const stream = session.request(headers, { signal })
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
    return Object.assign(body, { statusCode, headers: received, setTimeout })
  }

  /** An unused connection does not keep the process alive. */
  #use(change: 1 | -1): void {
    this.#users += change
    clearTimeout(this.#idleTimer)
    const close = () => (this.#session ?? this.#socket).destroy()
    if (this.#users > 0) this.#session?.ref()
    else if (this.#session === null || !this.isOpen) close()
    else {
      this.#session.unref()
      this.#idleTimer = setTimeout(close, idleMs).unref()
    }
  }
}

/** Node.js ends a stream without an error if its connection is lost. A watch must not take that for a normal end. */
function bodyOf(stream: ClientHttp2Stream) {
  const body = Object.assign(new PassThrough(), { complete: false })
  // The reader may not have started yet. It receives the error when it does.
  body.on('error', () => undefined).once('close', () => stream.close(constants.NGHTTP2_CANCEL))
  stream.on('error', (error) => body.destroy(error))
  stream.once('end', () => {
    body.complete = !stream.destroyed && stream.rstCode === constants.NGHTTP2_NO_ERROR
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
