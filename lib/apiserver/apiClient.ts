import type { IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import type { KubernetesSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import type { JsonObject } from '../core/json/jsonObject'
import { proxyFor } from '../core/outbound/proxyFor'
import { sendRequest, viaProxy } from '../core/outbound/sendRequest'
import { statusFailure, transportFailure } from './callFailure'
import { type PluginCredential, runPlugin } from './execPlugin'
import { type KubeCredentials, loadLogin } from './kubeconfig'
import type { ApiLimits } from './limits'
import { parseJson } from './parseObject'
import { openPortForward, type PodPort } from './portForward'

/** A client for one API server. It sends only GET requests, so it changes nothing, whatever the credentials allow. */
export interface ApiClient {
  /** Resolves when the headers arrive. The caller must read or destroy the body. Rejects unless the status is 200. */
  open(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<IncomingMessage>
  /** Returns the body as text. Rejects if it exceeds the size limit. */
  text(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<string>
  json(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<JsonObject>
  /** Returns the text of `/metrics`. It is requested with compression, which makes it about twenty times smaller. */
  metrics(signal: AbortSignal): Promise<string>
  /** Connects to a Pod's port. The caller must destroy the stream. */
  portForward(target: PodPort, signal: AbortSignal): Promise<Duplex>
  /** The server URL. Null until the credentials have been read. */
  server(): string | null
}

export type SearchParams = Readonly<Record<string, string>>

/** The API server rate limited a request. The caller may retry after `afterMs`. */
export class RetryLater extends AppError {
  readonly afterMs: number

  constructor(afterMs: number) {
    super('UNREACHABLE', 'The apiserver is rate limiting requests (429).', { detail: { retryAfterMs: afterMs } })
    this.afterMs = afterMs
  }
}

interface Credentials {
  readonly server: string
  readonly options: RequestOptions
  /** Whether HTTPS_PROXY and related variables apply. In-cluster access and a kubeconfig `proxy-url` bypass them. */
  readonly usesProxyVariables: boolean
  /** When the credentials expire, in epoch milliseconds. With Infinity, they are used until they are rejected. */
  readonly validUntilMs: number
}

export interface ApiClientOptions {
  readonly settings: KubernetesSettings
  readonly clock: Clock
  readonly limits: ApiLimits
}

export function createApiClient({ settings, clock, limits }: ApiClientOptions): ApiClient {
  let login: KubeCredentials | null = null
  let cached: Credentials | null = null
  let reading: Promise<Credentials> | null = null
  let server: string | null = null

  /** Callers share one read, so that seventy watches that open at once run a credential plugin only once. */
  async function credentials(signal: AbortSignal): Promise<Credentials> {
    if (cached !== null && clock.nowMs() < cached.validUntilMs) return cached
    reading ??= readCredentials().finally(() => {
      reading = null
    })
    const late = new AbortController()
    try {
      return await Promise.race([reading, credentialTimeout(AbortSignal.any([signal, late.signal]))])
    } finally {
      late.abort()
    }
  }

  async function readCredentials(): Promise<Credentials> {
    try {
      login ??= await loadLogin(settings)
      const { config, exec, headers, tls } = login
      const options: RequestOptions = { ...tls }
      await config.applyToHTTPSOptions(options)
      const credential = exec === null ? null : await runPlugin(exec)
      options.headers = { ...options.headers, ...headers, ...(credential?.token ? bearer(credential.token) : {}) }
      if (credential?.cert && credential.key) Object.assign(options, { cert: credential.cert, key: credential.key })
      server = config.getCurrentCluster()?.server ?? ''
      const usesProxyVariables = settings.kubeconfig !== null && !config.getCurrentCluster()?.proxyUrl
      cached = { server, options, usesProxyVariables, validUntilMs: validUntil(credential) }
      return cached
    } catch (error) {
      login = null
      if (error instanceof AppError) throw error
      const code = error instanceof Error && 'code' in error ? ` (${String(error.code)})` : ''
      throw new AppError('UNAUTHENTICATED', `The kubeconfig cannot be used${code}.`, { cause: error })
    }
  }

  /** A plugin's credentials are valid until their expiry time or, without one, until they are rejected. */
  function validUntil(credential: PluginCredential | null): number {
    if (credential === null) return clock.nowMs() + limits.credentialKeepMs
    return credential.expiresMs === null ? Number.POSITIVE_INFINITY : credential.expiresMs - renewBeforeMs
  }

  async function credentialTimeout(signal: AbortSignal): Promise<never> {
    await clock.sleep(limits.credentialMs, signal)
    throw new AppError(
      'UNAUTHENTICATED',
      `Timed out after ${limits.credentialMs / 1000} s waiting for the kubeconfig credentials.`,
    )
  }

  async function open(path: string, query: SearchParams, signal: AbortSignal, accept = 'application/json') {
    for (let attempt = 1; ; attempt++) {
      const used = await credentials(signal)
      const response = await send(used, path, query, signal, accept)
      const { statusCode: status = 0 } = response
      if (status === 200) return response
      response.destroy()
      if (status === 401) {
        // Retries once with reloaded credentials, in case a file was rotated or a token revoked.
        if (cached === used) forget()
        if (attempt === 1) continue
      }
      if (status === 429) throw new RetryLater(retryAfterMs(response))
      throw statusFailure(path, status)
    }
  }

  function forget(): void {
    cached = null
    login = null
  }

  async function send(used: Credentials, path: string, query: SearchParams, signal: AbortSignal, accept: string) {
    const url = new URL(used.server + path)
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value)
    const late = new AbortController()
    const requestSignal = AbortSignal.any([signal, late.signal])
    const responded = new AbortController()
    void clock.sleep(limits.responseTimeoutMs, AbortSignal.any([responded.signal, signal])).then(() => {
      if (!responded.signal.aborted) late.abort(new Error(`no response within ${limits.responseTimeoutMs / 1000} s`))
    })
    try {
      const encoding = path === metricsPath && { 'accept-encoding': 'gzip' }
      const headers = { ...used.options.headers, accept, ...encoding, 'user-agent': 'etcdscope' }
      const proxy = used.usesProxyVariables ? proxyFor(url) : null
      return await sendRequest(url, { ...used.options, method: 'GET', headers, signal: requestSignal, proxy })
    } catch (error) {
      throw transportFailure(used.server, late.signal.aborted ? late.signal.reason : error)
    } finally {
      responded.abort()
    }
  }

  async function text(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<string> {
    const response = await open(path, query, signal, accept)
    try {
      return await readBody(response, limits.responseBytes)
    } catch (error) {
      throw transportFailure(server ?? '', error)
    }
  }

  async function portForward(target: PodPort, signal: AbortSignal): Promise<Duplex> {
    const used = await credentials(signal)
    const url = new URL(used.server)
    const proxy = used.usesProxyVariables ? proxyFor(url) : null
    const options = { ...used.options, signal, headers: { ...used.options.headers, 'user-agent': 'etcdscope' } }
    try {
      return await openPortForward(used.server, { ...options, ...(proxy && viaProxy(url, proxy, options)) }, target)
    } catch (error) {
      if (error instanceof AppError && error.code === 'UNAUTHENTICATED') forget()
      throw error
    }
  }

  return {
    portForward,
    server: () => server,
    open,
    text,
    metrics: (signal) =>
      text(metricsPath, {}, AbortSignal.any([signal, AbortSignal.timeout(2 * limits.responseTimeoutMs)]), 'text/plain'),
    json: async (path, query, signal, accept) =>
      parseJson(await text(path, query, signal, accept), `the response from ${path}`),
  }
}

/** Credentials are renewed this long before they expire, so that they do not expire during a request. */
const renewBeforeMs = 10_000

const metricsPath = '/metrics'

const bearer = (token: string) => ({ Authorization: `Bearer ${token}` })

export async function readBody(response: IncomingMessage, limitBytes: number): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > limitBytes) throw new Error(`the response exceeds ${limitBytes} bytes`)
  }
  // A truncated response would otherwise look like a complete, shorter one.
  if (!response.complete) throw new Error('the response was truncated')
  const body = Buffer.concat(chunks)
  const isCompressed = response.headers['content-encoding'] === 'gzip'
  return (isCompressed ? await promisify(gunzip)(body, { maxOutputLength: limitBytes }) : body).toString('utf8')
}

const longestRetryMs = 60_000

function retryAfterMs(response: IncomingMessage): number {
  const seconds = Number(response.headers['retry-after'] ?? '1')
  return Number.isFinite(seconds) && seconds > 0 ? Math.min(longestRetryMs, seconds * 1000) : 1000
}
