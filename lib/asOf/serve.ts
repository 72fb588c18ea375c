import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { AppError, type ErrorCode, errorMessage } from '../core/errors'
import { type Answer, createAnswerer } from './answer'
import { createCertificate } from './certificate'
import { contextName, type Past, Refusal } from './past'

/** Serves the API on loopback. A request without the token of this run learns nothing. */

const reasons: Readonly<Record<Refusal['code'], string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  410: 'Gone',
  500: 'InternalError',
  503: 'ServiceUnavailable',
}

/** What is not recorded must not be a 404, which clients take for proof that an object did not exist. */
const codes: Partial<Record<ErrorCode, Refusal['code']>> = {
  BAD_REQUEST: 400,
  NOT_COVERED: 503,
  PERMISSION_DENIED: 403,
  UNAUTHENTICATED: 403,
  UNREACHABLE: 503,
}

export async function serve(past: Past): Promise<AsyncDisposable & { readonly kubeconfig: object }> {
  const certificate = createCertificate()
  const token = randomBytes(32).toString('base64url')
  const expected = Buffer.from(`Bearer ${token}`)
  const answer = createAnswerer(past)

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const warnings = new Set<string>()
    const given = Buffer.from(request.headers.authorization ?? '')
    try {
      if (given.length !== expected.length || !timingSafeEqual(given, expected)) throw new Refusal(401, 'Unauthorized')
      send(response, 200, await answer(request, warnings), warnings)
    } catch (error) {
      const { code, message, details } = refusalOf(error)
      // kubectl describe drops the error of a further request, and would show that there were no Events.
      if (code >= 500) warnings.add(message)
      const status = {
        kind: 'Status',
        apiVersion: 'v1',
        status: 'Failure',
        message,
        reason: reasons[code],
        details,
        code,
      }
      send(response, code, { parts: [JSON.stringify(status)] }, warnings)
    }
  }

  const server = createServer(certificate, (request, response) => void handle(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  if (address === null || typeof address === 'string') throw new Error('The server has no port.')
  const name = contextName(past)
  const cluster = { server: `https://127.0.0.1:${address.port}`, 'certificate-authority-data': btoa(certificate.cert) }
  return {
    kubeconfig: {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster }],
      users: [{ name: 'etcdscope', user: { token } }],
      contexts: [{ name, context: { cluster: name, user: 'etcdscope', namespace: past.namespaces?.[0] } }],
      'current-context': name,
    },
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections()
    },
  }
}

function refusalOf(error: unknown): Refusal {
  if (error instanceof Refusal) return error
  return new Refusal((error instanceof AppError && codes[error.code]) || 500, `etcdscope: ${errorMessage(error)}`)
}

function send(
  response: ServerResponse,
  code: number,
  { parts, type = 'application/json', openSeconds }: Answer,
  warnings: Set<string>,
): void {
  // A header takes bytes, and clients read them as UTF-8.
  const quoted = (text: string) => Buffer.from(JSON.stringify(text.replace(/\p{Cc}/gu, ' '))).toString('latin1')
  for (const text of warnings) response.appendHeader('warning', `299 - ${quoted(text)}`)
  response.writeHead(code, { 'content-type': type }).flushHeaders()
  response.cork()
  for (const part of parts) response.write(part)
  response.uncork()
  if (openSeconds === undefined) return void response.end()
  const timer = setTimeout(() => response.end(), openSeconds * 1000).unref()
  response.once('close', () => clearTimeout(timer))
}
