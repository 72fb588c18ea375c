import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { RateLimiterMemory } from 'rate-limiter-flexible'
import type { Problem } from '../contract'
import { ScopeError } from '../core/errors'
import { type Limits, limits as ordinaryLimits } from './limits'
import type { OwnNames } from './ownNames'
import { methodProblem, problemOf, requestProblem, retryAfterOf } from './problem'
import { contentSecurityPolicy, securityHeaders } from './securityHeaders'
import { createTlsServer, type TlsOptions } from './tlsServer'
import { countWithin } from './tooMany'

export type Handle = (request: IncomingMessage, response: ServerResponse) => Promise<void>

export interface Guards {
  readonly names: OwnNames
  readonly readForwarded: (request: IncomingMessage) => void
  readonly dev: boolean
  readonly limits?: Limits
  /** Without it, the server speaks plain HTTP. */
  readonly tls?: TlsOptions | null
}

/**
 * Creates an HTTP server that checks the Host header and enforces size, time and rate limits before it calls `handle`.
 * Every response gets the security headers.
 */
export function createGuardedServer(guards: Guards, handle: Handle): Server {
  const { names, readForwarded, dev, limits = ordinaryLimits } = guards
  const rate = new RateLimiterMemory({ points: limits.requestsOfAddress, duration: 10 })
  const answering = new WeakSet<Socket>()
  let connections = 0

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (connections > limits.connections) return refuse(response, requestProblem('OVERLOADED'), 5)
    if (!names.isOwnHost(request.headers.host)) return refuse(response, requestProblem('FOREIGN_HOST'))
    const { url = '' } = request
    if (Buffer.byteLength(url) > limits.urlBytes) return refuse(response, requestProblem('URL_TOO_LONG'))
    if (!isReadable(url)) return refuse(response, unreadablePath())
    // Next.js would treat a POST to a page as a server action, and etcdscope has none.
    if (!url.startsWith('/api/') && !reading.has(request.method ?? '')) {
      return refuse(response, methodProblem(request.method ?? ''))
    }
    if (!url.startsWith('/_next/static/')) {
      await countWithin(rate, String(request.headers['x-forwarded-for']), 'Too many requests from this IP address')
    }
    await handle(request, response)
  }

  const options = {
    maxHeaderSize: limits.headerBytes,
    headersTimeout: limits.headersWithinMs,
    requestTimeout: limits.requestWithinMs,
    connectionsCheckingInterval: Math.min(limits.headersWithinMs, 5_000),
    keepAliveTimeout: limits.idleForMs,
  }
  const listener = (request: IncomingMessage, response: ServerResponse) => {
    answering.add(request.socket)
    response.once('close', () => answering.delete(request.socket))
    readForwarded(request)
    const policy = contentSecurityPolicy(dev)
    // Next.js reads the script nonce from this request header.
    request.headers['content-security-policy'] = policy
    response.setHeaders(securityHeaders as Map<string, string>)
    response.setHeader('Content-Security-Policy', policy)
    answer(request, response).catch((error: unknown) => fail(response, error))
  }
  const server: Server = guards.tls ? createTlsServer(options, guards.tls, listener) : createServer(options, listener)
  server.on('connection', (socket) => {
    connections++
    socket.once('close', () => connections--)
  })
  server.maxConnections = limits.connections + toldConnections
  server.setTimeout(limits.unreadForMs, (socket) => {
    // A socket may be idle while its response is computed. It is only stalled if the client leaves output unread.
    if (!answering.has(socket) || socket.writableLength > 0) socket.destroy()
  })
  server.on('clientError', (error: Error & { code?: string }, socket: Socket) => {
    if (!socket.writable || error.code === 'ECONNRESET' || answering.has(socket)) socket.destroy()
    else refuseUnread(error.code, socket)
  })
  return server
}

const reading = new Set(['GET', 'HEAD', 'OPTIONS'])

/** This many connections over the limit get a 503 response. Further ones are closed without a response. */
const toldConnections = 500

/** Tests whether the path is valid percent-encoded UTF-8. Next.js responds to other paths with a bare 500. */
function isReadable(target: string): boolean {
  try {
    decodeURIComponent(target.split('?', 1)[0] ?? '')
    return true
  } catch {
    return false
  }
}

function unreadablePath(): Problem {
  return problemOf(
    new ScopeError('BAD_REQUEST', 'The path contains percent-encoding that is not valid UTF-8.', { subject: 'path' }),
  )
}

function fail(response: ServerResponse, error: unknown): void {
  const problem = problemOf(error)
  if (problem.status >= 500) console.error(error)
  if (response.headersSent) response.end()
  else refuse(response, problem, retryAfterOf(error))
}

function refuse(response: ServerResponse, problem: Problem, retryAfterS: number | null = null): void {
  const body = JSON.stringify(problem)
  response.writeHead(problem.status, headersOf(body, retryAfterS))
  response.end(body)
}

function headersOf(body: string, retryAfterS: number | null): Record<string, string> {
  return {
    'Content-Length': String(Buffer.byteLength(body)),
    'Content-Type': 'application/problem+json',
    'Cache-Control': 'no-store',
    Connection: 'close',
    ...(retryAfterS !== null && { 'Retry-After': String(retryAfterS) }),
  }
}

const ofClientError: Readonly<Record<string, Parameters<typeof requestProblem>[0]>> = {
  HPE_HEADER_OVERFLOW: 'HEADERS_TOO_LARGE',
  ERR_HTTP_REQUEST_TIMEOUT: 'TOO_SLOW',
}

/** Responds to input that was not parsed as a request. There is no response object, so it writes to the socket. */
function refuseUnread(code: string | undefined, socket: Socket): void {
  const problem = requestProblem(ofClientError[code ?? ''] ?? 'NOT_HTTP')
  const body = JSON.stringify(problem)
  const head = Object.entries(headersOf(body, null)).map(([name, value]) => `${name}: ${value}\r\n`)
  socket.end(`HTTP/1.1 ${problem.status} ${problem.title}\r\n${head.join('')}\r\n${body}`)
}
