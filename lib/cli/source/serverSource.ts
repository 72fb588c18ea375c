import { EventSourceParserStream } from 'eventsource-parser/stream'
import type { z } from 'zod'
import { version } from '../../config/version'
import {
  buildHeader,
  changedFrame,
  decodedCaveats,
  endpoints,
  majorVersionHeader,
  type Problem,
  problem,
  type ResponseOf,
} from '../../contract'
import { completeBody, completeText, InterruptedBody } from '../../contract/api/lateFailure'
import { systemClock } from '../../core/clock'
import { AppError, type ErrorCode, errorCodes, errorMessage, isTransient } from '../../core/errors'
import { parseExactJson } from '../../core/json/exactJson'
import { connectionCause, isUntrustedCertificate } from '../../core/outbound/connectionCause'
import { createBackoff } from '../../core/time/backoff'
import { directRequest } from './directRequest'
import { localOwnerToken } from './localOwnerToken'
import { checkedInput } from './parameters'
import type { ChangeNotification, Download, Parameters, QueryEndpoint, Source } from './source'

interface Server {
  /** The base URL without a trailing slash, such as `https://etcdscope.example`. It may have a path. */
  readonly url: string
  readonly token: string | null
  /** Without a token, the dashboard that uses this data directory gets the owner's. */
  readonly dataDir: string
  readonly signal: AbortSignal
}

/** A source that queries a running etcdscope through its HTTP API. */
export function openServerSource(server: Server): Source {
  return {
    server: {
      url: server.url,
      async reportBackup(cluster, report) {
        const path = requestPath('reportBackup', { cluster })
        await (await send(server, path, 'application/json', server.signal, JSON.stringify(report))).body?.cancel()
      },
    },
    async request<N extends QueryEndpoint>(name: N, parameters: Parameters<N>): Promise<ResponseOf<N>> {
      checkedInput(name, parameters)
      const sent = 'body' in parameters ? String(parameters.body) : undefined
      const response = await send(server, requestPath(name, parameters), 'application/json', server.signal, sent)
      const schema: z.ZodType = endpoints[name].response
      const text = await completeText(response).catch((error: unknown) => rethrowInterruption(server, error))
      const parsed = schema.safeParse(await Promise.try(parseExactJson, text).catch(() => null))
      // The cast is safe because ResponseOf is inferred from the same schema.
      if (parsed.success) return parsed.data as ResponseOf<N>
      throw new AppError(
        'UNSUPPORTED',
        `${server.url} returned an unexpected response. Use the same etcdscope version as the server.`,
      )
    },
    async *download(name, parameters, onCaveats) {
      checkedInput(name, parameters)
      const response = await send(server, requestPath(name, parameters), '*/*', server.signal)
      onCaveats?.(decodedCaveats(response.headers))
      try {
        yield* completeBody(response)
      } catch (error) {
        rethrowInterruption(server, error)
      }
    },
    notifications: (cluster, signal) => notificationsOf(server, cluster, signal),
    compareWithEtcd: async () => null,
    async acceptRole(cluster) {
      const response = await send(
        server,
        requestPath('acceptRole', { cluster }),
        'application/json',
        server.signal,
        '{}',
      )
      return endpoints.acceptRole.response.parse(await response.json())
    },
    close: async () => {},
  }
}

function requestPath<N extends QueryEndpoint | Download | 'stream' | 'reportBackup' | 'acceptRole'>(
  name: N,
  parameters: Parameters<N>,
): string {
  const query = new URLSearchParams()
  let path: string = endpoints[name].path
  for (const [key, value] of Object.entries(parameters)) {
    if (value === undefined || key === 'body') continue
    if (path.includes(`{${key}}`)) path = path.replace(`{${key}}`, encodeURIComponent(String(value)))
    else query.set(key, String(value))
  }
  return `${path}?${query}`
}

/** The maximum attempts for a rate-limited request, and the longest `Retry-After` that is waited for. */
const retryLimits = { times: 10, seconds: 30 }

/** Rejects with the server's error, or with UNREACHABLE if the server does not respond. */
async function send(server: Server, path: string, accept: string, signal: AbortSignal, body?: string) {
  const { url, token } = server
  let response: Response
  for (let times = 1; ; times++) {
    const to = (token === null ? await localOwnerToken(url, server.dataDir) : null) ?? server
    const headers = {
      accept,
      ...(body && { 'content-type': accept }),
      ...(to.token !== null && { authorization: `Bearer ${to.token}` }),
    }
    response = await Promise.try(() => directRequest(new URL(`${to.url}${path}`), { headers, body, signal })).catch(
      (error: unknown) => {
        signal.throwIfAborted()
        throw new AppError('UNREACHABLE', `Cannot connect to ${url}${reasonOf(error)}.`, { cause: error })
      },
    )
    await requireSameMajor(url, response)
    if (response.ok) return response
    const seconds = Number(response.headers.get('retry-after') ?? Number.NaN)
    if (!(seconds <= retryLimits.seconds) || times === retryLimits.times) break
    await response.body?.cancel()
    await systemClock.sleep(seconds * 1000, signal)
  }
  const parsedProblem = problem.safeParse(await response.json().catch(() => null))
  if (!parsedProblem.success) throw new AppError('UNREACHABLE', foreignResponseMessage(url, response))
  if (response.status === 401 && token === null) {
    throw new AppError('UNAUTHENTICATED', `${url} requires authentication. Set ETCDSCOPE_TOKEN to an API token.`)
  }
  throw errorOf(parsedProblem.data)
}

function foreignResponseMessage(url: string, { status, headers }: Response): string {
  const location = headers.get('location')
  const target = location === null ? null : URL.parse(location, url)
  return target === null
    ? `${url} returned HTTP ${status}, and the response is not from etcdscope.`
    : `${url} redirects to ${target.origin}${target.pathname}. Use the URL at which etcdscope itself responds.`
}

function errorOf({ status, code, detail, parameter, nearest, choice, caveats }: Problem): AppError {
  return new AppError(codeOf(code, status), detail, {
    ...(parameter !== undefined && { subject: parameter }),
    ...((nearest ?? choice ?? caveats) !== undefined && { detail: { nearest, choice, caveats } }),
  })
}

function rethrowInterruption({ url, signal }: Server, error: unknown): never {
  if (!(error instanceof InterruptedBody)) throw error
  signal.throwIfAborted()
  const reason = problem.safeParse(error.problem).data
  if (reason !== undefined) throw errorOf(reason)
  const message = `The response from ${url} ended before it was complete. See the logs of the server and its proxy.`
  throw new AppError('UNREACHABLE', message, { cause: error })
}

/** Another major version has other fields and defaults, so even a response that parses can be misread. */
async function requireSameMajor(url: string, response: Response): Promise<void> {
  // Only etcdscope sends the build, and the first major version sent nothing else.
  if (!response.headers.has(buildHeader)) return
  const major = Number(response.headers.get(majorVersionHeader) ?? 1)
  if (major === Number.parseInt(version(), 10)) return
  await response.body?.cancel()
  const message = `${url} runs etcdscope ${major}.x, but this command is ${version()}. Use the server's version.`
  throw new AppError('UNSUPPORTED', message)
}

/** Returns the server's error code if `errorCodes` has it. Otherwise, as for a wrong Host, the HTTP status decides. */
function codeOf(code: string, status: number): ErrorCode {
  return errorCodes.find((known) => known === code) ?? (status >= 500 ? 'UNREACHABLE' : 'PERMISSION_DENIED')
}

function reasonOf(error: unknown): string {
  const advice = isUntrustedCertificate(error) ? '. Add its CA to the file in NODE_EXTRA_CA_CERTS' : ''
  return `: ${connectionCause(error) ?? errorMessage(error)}${advice}`
}

async function* notificationsOf(
  server: Server,
  cluster: string,
  signal: AbortSignal,
): AsyncGenerator<ChangeNotification | null> {
  const backoff = createBackoff({ firstMs: 250, limitMs: 5_000 })
  while (!signal.aborted) {
    try {
      const response = await send(server, requestPath('stream', { cluster }), 'text/event-stream', signal)
      backoff.reset()
      yield null
      const events = response.body?.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream())
      for await (const { event, data } of events ?? []) {
        const frame = event === 'changed' ? changedFrame.safeParse(JSON.parse(data)) : null
        yield frame?.success === true ? frame.data : null
      }
    } catch (error) {
      // Reconnect after transient errors, such as a server restart. Errors such as a denied permission are final.
      if (signal.aborted) return
      if (error instanceof AppError && !isTransient(error)) throw error
    }
    await systemClock.sleep(backoff.next(), signal)
  }
}
