import { once } from 'node:events'
import type { Duplex, Readable } from 'node:stream'
import { promisify } from 'node:util'
import { constants, gunzip, gunzipSync } from 'node:zlib'
import type { KubeContext } from '../config/clusters/mergedKubeconfig'
import type { KubernetesSettings } from '../config/settings'
import { startTimer } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import type { JsonObject } from '../core/json/jsonObject'
import { proxyFor } from '../core/outbound/proxyFor'
import { sendRequest, viaProxy } from '../core/outbound/sendRequest'
import { linkedAbort } from '../core/time/linkedAbort'
import { withDeadline } from '../core/time/withDeadline'
import { CutResponseError, StatusError, transportFailure, withEntry } from './callFailure'
import { ContextReader } from './contextReader'
import type { PluginContext, PluginCredential } from './execPlugin'
import { accountLogin, contextLogin, type Login, pluginOf } from './kubeconfig'
import { parseJson } from './parseObject'
import { credentialOf, dropCredential, noteOutcome } from './pluginCredentials'
import { openPortForward, type PodPort } from './portForward'
import { type ApiResponse, SharedConnections } from './sharedConnections'

/** A client for one API server. It sends only GET requests, so it changes nothing, whatever the credentials allow. */
export interface ApiClient {
  /** Resolves when the headers arrive. The caller must read or destroy the body. Rejects unless the status is 200. */
  open(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<ApiResponse>
  /** Returns the body as text, which is requested with compression. Rejects if it stalls or exceeds the size limit. */
  text(path: string, query: SearchParams, signal: AbortSignal, accept?: string, onHeaders?: OnHeaders): Promise<string>
  json(path: string, query: SearchParams, signal: AbortSignal, accept?: string): Promise<JsonObject>
  /** Returns the body of `/metrics`. */
  metrics(signal: AbortSignal): Promise<Buffer>
  /** Connects to a Pod's port. The caller must destroy the stream. */
  portForward(target: PodPort, signal: AbortSignal): Promise<Duplex>
  /** Reads the credentials, which the first request would do otherwise. A plugin may wait for the user here. */
  signIn(): Promise<void>
  /** The server URL. Null until the credentials have been read. */
  server(): string | null
  /** Changes when the context gets another server or CA. Null until the credentials have been read. */
  destination(): string | null
}

/** The headers that select the form of a response. */
type Wanted = Readonly<Record<string, string>>

const jsonType = 'application/json'
/** Only for a body that is read as a whole. A proxy that compresses a watch would delay its events. */
const compressed = (accept = jsonType): Wanted => ({ accept, 'accept-encoding': 'gzip' })

type OnHeaders = (response: ApiResponse) => void

export type SearchParams = Readonly<Record<string, string>>

interface Credentials extends Login {
  /** Null for the service account of a Pod. */
  readonly context: KubeContext | null
  readonly kubeconfigVersion: string | undefined
  readonly fromPlugin: PluginCredential | null
  /** Null if each request needs its own connection. Newer credentials have their own connections. */
  readonly connections: SharedConnections | null
  /** When the credentials are read again, in epoch milliseconds. */
  readonly validUntilMs: number
}

export interface ApiClientOptions extends PluginContext {
  readonly settings: KubernetesSettings
}

export function createApiClient({ settings, ...pluginContext }: ApiClientOptions): ApiClient {
  const { clock, limits } = pluginContext
  const contexts = settings.kubeconfig ? new ContextReader(settings.kubeconfig, settings.context) : null
  /** The open responses and port forwards. */
  const streams = new Set<Readable>()
  let cached: Credentials | null = null
  let reading: Promise<Credentials> | null = null
  let server: string | null = null
  let destination: string | null = null

  async function credentials(signal: AbortSignal): Promise<Credentials> {
    if (cached !== null && clock.nowMs() < cached.validUntilMs && cached.kubeconfigVersion === contexts?.version())
      return cached
    reading ??= readCredentials().finally(() => {
      reading = null
    })
    const done = new AbortController()
    const cancelled = signal.aborted ? null : once(signal, 'abort', { signal: done.signal }).then(() => null)
    const read = await Promise.race([reading, cancelled]).finally(() => done.abort())
    if (read === null) throw new AppError('UNREACHABLE', 'The request ended while it was waiting for credentials.')
    return read
  }

  async function readCredentials(): Promise<Credentials> {
    const kubeconfigVersion = contexts?.version()
    let fromPlugin: PluginCredential | null = null
    try {
      const used = contexts?.read() ?? null
      const plugin = used && pluginOf(used)
      if (contexts && used && plugin) {
        const signs = {
          server: used.server.href,
          kubeconfigVersion: contexts.version,
          isReachable: () => isReachable(used),
        }
        fromPlugin = await credentialOf(plugin, pluginContext, signs)
      }
      const login = await (used ? contextLogin(used, fromPlugin) : accountLogin(settings.accountRoot))
      const rereadMs = clock.nowMs() + limits.credentialKeepMs
      // The old address may still respond, but what it sends no longer belongs to this context.
      if (server !== login.server) for (const stream of streams) stream.destroy()
      server = login.server
      destination = `${server} ${used ? (login.options.ca ?? '') : ''}`
      const validUntilMs = Math.min(rereadMs, fromPlugin?.renewAtMs ?? rereadMs)
      const isDirect = login.server.startsWith('https:') && !used?.cluster.fields['proxy-url'] && !proxyOf(used)
      const connections = isDirect ? new SharedConnections(login.options, cached?.connections) : null
      cached = { ...login, context: used, kubeconfigVersion, fromPlugin, connections, validUntilMs }
      return cached
    } catch (error) {
      contexts?.forget()
      dropCredential(fromPlugin)
      // Callers would take any other error for a failure of the one resource that they requested.
      throw new AppError('UNAUTHENTICATED', errorMessage(error), { cause: error, detail: { isUnsent: true } })
    }
  }

  /** Retries rejected credentials once with new ones, in case a file was rotated or a token revoked. */
  async function authenticated<T>(signal: AbortSignal, request: (used: Credentials) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const used = await credentials(signal)
      try {
        const result = await request(used)
        noteOutcome(used.fromPlugin, 'accepted')
        return result
      } catch (error) {
        const code = error instanceof AppError ? error.code : null
        // The kubeconfig is also read again after a TLS error, because the user may be correcting its CA.
        if (cached === used && (code === 'UNAUTHENTICATED' || code === 'TLS')) {
          cached = null
          contexts?.forget()
        }
        if (code === 'UNAUTHENTICATED' && attempt > 1) noteOutcome(used.fromPlugin, 'rejected')
        if (code === 'UNAUTHENTICATED' && attempt === 1) dropCredential(used.fromPlugin)
        else throw withEntry(error, used.context, contexts?.problem)
      }
    }
  }

  function tracked<T extends Readable>(stream: T): T {
    if (!stream.destroyed) streams.add(stream)
    return stream.once('close', () => streams.delete(stream))
  }

  const get = (path: string, query: SearchParams, signal: AbortSignal, wanted: Wanted) =>
    authenticated(signal, async (used) => {
      const response = await send(used, path, query, signal, wanted)
      const { statusCode: status = 0 } = response
      if (status === 200) return tracked(response)
      throw new StatusError(path, status, await errorBodyOf(response), status === 429 ? retryAfterMs(response) : null)
    })

  async function send(used: Credentials, path: string, query: SearchParams, signal: AbortSignal, wanted: Wanted) {
    const url = new URL(used.server + path)
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value)
    const request = linkedAbort(signal)
    const cancelDeadline = startTimer(clock, limits.responseTimeoutMs, () => request.abort())
    try {
      const headers = { ...used.options.headers, ...wanted, 'user-agent': 'etcdscope' }
      // A load balancer must be able to send each scrape to another API server.
      const shared = path === metricsPath ? null : await used.connections?.get(url, headers, request.signal)
      const proxy = proxyOf(used.context)
      const response: ApiResponse =
        shared ?? (await sendRequest(url, { ...used.options, method: 'GET', headers, signal: request.signal, proxy }))
      // The caller's signal must also end the body, which can be a watch that stays open for minutes.
      if (response.destroyed) request.release()
      return response.once('close', request.release)
    } catch (error) {
      request.release()
      const isLate = request.signal.aborted
      throw transportFailure(
        used.server,
        isLate ? new Error(`no response within ${limits.responseTimeoutMs / 1000} s`) : error,
      )
    } finally {
      cancelDeadline()
    }
  }

  async function bodyOf(opening: Promise<ApiResponse>, onHeaders?: OnHeaders): Promise<Buffer> {
    const response = await opening
    onHeaders?.(response)
    response.setTimeout(limits.responseTimeoutMs, () => response.destroy(new Error('the response stalled')))
    try {
      return await readBody(response, limits.responseBytes)
    } catch (error) {
      throw error instanceof AppError ? error : new CutResponseError(transportFailure(server ?? '', error))
    }
  }

  const portForward = (target: PodPort, signal: AbortSignal) =>
    authenticated(signal, (used) => {
      const proxy = proxyOf(used.context)
      const options = { ...used.options, signal, headers: { ...used.options.headers, 'user-agent': 'etcdscope' } }
      const proxied = proxy && viaProxy(new URL(used.server), proxy, options)
      return openPortForward(used.server, { ...options, ...proxied }, target).then(tracked)
    })

  return {
    destination: () => destination,
    portForward,
    signIn: async () => void (await credentials(new AbortController().signal)),
    server: () => server,
    open: (path, query, signal, accept = jsonType) => get(path, query, signal, { accept }),
    text: async (path, query, signal, accept, onHeaders) =>
      String(await bodyOf(get(path, query, signal, compressed(accept)), onHeaders)),
    metrics: (signal) =>
      withDeadline({ clock, signal }, 2 * limits.responseTimeoutMs, (until) =>
        bodyOf(get(metricsPath, {}, until, compressed('text/plain'))),
      ),
    json: async (path, query, signal, accept) =>
      parseJson(String(await bodyOf(get(path, query, signal, compressed(accept)))), `the response from ${path}`),
  }
}

const reachableWithinMs = 5_000

/** Sends a request without credentials. A rejection also shows that the server is reachable, but a gateway's error does not. */
async function isReachable(context: KubeContext): Promise<boolean> {
  try {
    const { server, options } = await contextLogin({ ...context, user: null }, null)
    const response = await sendRequest(new URL(`${server}/version`), {
      ...options,
      headers: { 'user-agent': 'etcdscope' },
      signal: AbortSignal.timeout(reachableWithinMs),
      proxy: proxyOf(context),
    })
    response.destroy()
    return (response.statusCode ?? 0) < 500
  } catch (error) {
    return transportFailure(context.server.origin, error).code !== 'UNREACHABLE'
  }
}

/** In-cluster access and a kubeconfig's `proxy-url` bypass HTTPS_PROXY and the related variables. */
const proxyOf = (context: KubeContext | null) =>
  context === null || context.cluster.fields['proxy-url'] ? null : proxyFor(context.server)

const metricsPath = '/metrics'

export async function readBody(response: ApiResponse, limitBytes: number): Promise<Buffer> {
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
  return response.headers['content-encoding'] === 'gzip' ? decompressed(body, limitBytes) : body
}

const minChunkBytes = 16 * 1024
/** More would block the thread that measures the latency of members for over 10 ms. */
const maxSyncBytes = 4 * 1024 * 1024

/**
 * Decompresses into one buffer, which the next minor garbage collection frees. The asynchronous call returns to this
 * thread after each small chunk, and its chunks then live long enough to wait for a major one.
 */
function decompressed(body: Buffer, limitBytes: number): Buffer | Promise<Buffer> {
  // The last four bytes state the size. If they are wrong, the limit and zlib's own checks still apply.
  const statedBytes = body.length < 4 ? 0 : body.readUInt32LE(body.length - 4)
  const chunkSize = Math.max(minChunkBytes, Math.min(limitBytes, statedBytes + 1))
  return (statedBytes > maxSyncBytes ? promisify(gunzip) : gunzipSync)(body, { maxOutputLength: limitBytes, chunkSize })
}

const errorBodyBytes = 16 * 1024
const errorBodyTimeoutMs = 2_000

/** Returns the part of an error response that arrives in time. The status is the result even if the body is lost. */
async function errorBodyOf(response: ApiResponse): Promise<string> {
  const timer = setTimeout(() => response.destroy(), errorBodyTimeoutMs)
  let body = Buffer.alloc(0)
  try {
    for await (const chunk of response) {
      body = Buffer.concat([body, chunk]).subarray(0, errorBodyBytes)
      if (body.length === errorBodyBytes) break
    }
  } catch {
    // A truncated body can still name the cause.
  } finally {
    clearTimeout(timer)
  }
  return String(response.headers['content-encoding'] === 'gzip' ? decompressedStart(body) : body)
}

/** The API server compresses no error, but a proxy in front of it can. */
function decompressedStart(body: Buffer): Buffer {
  try {
    return gunzipSync(body, { finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, errorBodyBytes)
  } catch {
    // The status alone is then the result.
    return Buffer.alloc(0)
  }
}

const longestRetryMs = 60_000

function retryAfterMs(response: ApiResponse): number {
  const seconds = Number(response.headers['retry-after'] ?? '1')
  return Number.isFinite(seconds) && seconds > 0 ? Math.min(longestRetryMs, seconds * 1000) : 1000
}
