import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { RateLimiterMemory } from 'rate-limiter-flexible'
import type { Problem } from '../contract'
import { badRequest } from '../core/errors'
import type { HostPolicy } from './hostPolicy'
import { type Limits, limits as ordinaryLimits } from './limits'
import { methodProblem, problemOf, requestProblem, retryAfterOf } from './problem'
import { consumeRateLimit } from './rateLimit'
import { contentSecurityPolicy, securityHeaders } from './securityHeaders'
import { createTlsServer, type TlsOptions } from './tlsServer'

export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => Promise<void>

export interface Guards {
  readonly names: HostPolicy
  readonly readForwarded: (request: IncomingMessage) => void
  readonly dev: boolean
  readonly limits?: Limits
  /** The certificate for HTTPS. If it is not set, the server uses plain HTTP. */
  readonly tls?: TlsOptions | null
}

/**
 * Creates an HTTP server that checks the Host header and enforces size, time and rate limits before it calls `handle`.
 * Every response gets the security headers.
 */
export function createGuardedServer(guards: Guards, handle: RequestHandler): Server {
  const { names, readForwarded, dev, limits = ordinaryLimits } = guards
  const rate = new RateLimiterMemory({ points: limits.requestsPerAddress, duration: 10 })
  const responding = new WeakSet<Socket>()
  let connections = 0

  async function checkAndHandle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (connections > limits.connections) return sendProblem(response, requestProblem('OVERLOADED'), 5)
    if (!names.isOwnHost(request.headers.host)) return sendProblem(response, requestProblem('FOREIGN_HOST'))
    const { url = '' } = request
    if (Buffer.byteLength(url) > limits.urlBytes) return sendProblem(response, requestProblem('URL_TOO_LONG'))
    if (!isDecodable(url)) return sendProblem(response, invalidPathProblem())
    // Pages accept only safe methods. Next.js would treat a POST as a server action, and etcdscope has none.
    if (!url.startsWith('/api/') && !safeMethods.has(request.method ?? '')) {
      return sendProblem(response, methodProblem(request.method ?? ''))
    }
    if (!url.startsWith('/_next/static/')) {
      await consumeRateLimit(rate, String(request.headers['x-forwarded-for']), 'Too many requests from this IP address')
    }
    await handle(request, response)
  }

  const options = {
    maxHeaderSize: limits.headerBytes,
    headersTimeout: limits.headersTimeoutMs,
    requestTimeout: limits.requestTimeoutMs,
    connectionsCheckingInterval: Math.min(limits.headersTimeoutMs, 5_000),
    keepAliveTimeout: limits.keepAliveTimeoutMs,
  }
  const listener = (request: IncomingMessage, response: ServerResponse) => {
    responding.add(request.socket)
    response.once('close', () => responding.delete(request.socket))
    // Discard what a handler left unread, because it would block the next request on this connection.
    response.once('finish', () => request.removeAllListeners('data').removeAllListeners('readable').resume())
    // Older versions of nginx send HTTP/1.0 but read chunks. Without chunks, a response that was cut off looks complete.
    if (request.headers['x-forwarded-for'] !== undefined) response.useChunkedEncodingByDefault = true
    readForwarded(request)
    const policy = contentSecurityPolicy(dev)
    // Next.js reads the script nonce from this request header.
    request.headers['content-security-policy'] = policy
    response.setHeaders(securityHeaders as Map<string, string>)
    response.setHeader('Content-Security-Policy', policy)
    checkAndHandle(request, response).catch((error: unknown) => fail(response, error))
  }
  const server: Server = guards.tls ? createTlsServer(options, guards.tls, listener) : createServer(options, listener)
  server.on('connection', (socket) => {
    connections++
    socket.once('close', () => connections--)
  })
  server.maxConnections = limits.connections + overflowConnections
  server.setTimeout(limits.writeTimeoutMs, (socket) => {
    // Keep an idle socket open while its response is being computed, unless the client has left output unread.
    if (!responding.has(socket) || socket.writableLength > 0) socket.destroy()
  })
  server.on('clientError', (error: Error & { code?: string }, socket: Socket) => {
    if (!socket.writable || error.code === 'ECONNRESET' || responding.has(socket)) socket.destroy()
    else rejectUnparsed(error.code, socket)
  })
  return server
}

const safeMethods = new Set(['GET', 'HEAD', 'OPTIONS'])

/** This many connections over the limit get a 503 response. Further ones are closed without a response. */
const overflowConnections = 500

/** Tests whether the path is valid percent-encoded UTF-8. Next.js responds to other paths with a bare 500. */
function isDecodable(target: string): boolean {
  try {
    decodeURIComponent(target.split('?', 1)[0] ?? '')
    return true
  } catch {
    return false
  }
}

function invalidPathProblem(): Problem {
  return problemOf(badRequest('path', 'The path contains percent-encoding that is not valid UTF-8.'))
}

function fail(response: ServerResponse, error: unknown): void {
  const problem = problemOf(error)
  if (problem.status >= 500) console.error(error)
  if (response.headersSent) response.destroy()
  else sendProblem(response, problem, retryAfterOf(error))
}

function sendProblem(response: ServerResponse, problem: Problem, retryAfterS: number | null = null): void {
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

const clientErrorProblems: Readonly<Record<string, Parameters<typeof requestProblem>[0]>> = {
  HPE_HEADER_OVERFLOW: 'HEADERS_TOO_LARGE',
  ERR_HTTP_REQUEST_TIMEOUT: 'TOO_SLOW',
}

/** Responds to input that was not parsed as a request. There is no response object, so it writes to the socket. */
function rejectUnparsed(code: string | undefined, socket: Socket): void {
  const problem = requestProblem(clientErrorProblems[code ?? ''] ?? 'NOT_HTTP')
  const body = JSON.stringify(problem)
  const headerLines = Object.entries(headersOf(body, null)).map(([name, value]) => `${name}: ${value}\r\n`)
  socket.end(`HTTP/1.1 ${problem.status} ${problem.title}\r\n${headerLines.join('')}\r\n${body}`)
}
