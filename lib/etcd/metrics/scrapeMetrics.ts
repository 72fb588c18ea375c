import { type Agent, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate, type SecureContextOptions } from 'node:tls'
import { type SettingsOrigin, settingNames } from '../../config/clusters/settingNames'
import type { TlsSettings } from '../../config/settings'
import { type Clock, startTimer, systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { secureContextOf } from '../../core/outbound/secureContext'
import { linkedAbort } from '../../core/time/linkedAbort'
import { type Endpoint, parseEndpoint } from '../connection/endpoint'
import { codeOf, type Probed, probeFailure, socketError } from '../connection/failureProbe'
import { callDeadlineMs, metricsTextLimitBytes } from '../limits'
import { type MetricFamily, parseMetricsText } from './metricsText'

export interface ScrapeOptions {
  readonly deadlineMs?: number
  readonly signal?: AbortSignal
  /** The families to keep. If null or omitted, all are kept. */
  readonly wanted?: ReadonlySet<string> | null
  /** In these families, series with the value 0 are omitted. */
  readonly sparse?: ReadonlySet<string>
  readonly clock?: Clock
  /** Decides which settings an error names. */
  readonly origin?: SettingsOrigin | undefined
  /** Keeps the connection open. Without it, the scrape uses a new connection. */
  readonly agent?: Agent | undefined
  /** Receives the time in the response's Date header, which is rounded down to a second. */
  readonly onDate?: (dateMs: number) => void
}

/** Scrapes a member's metrics. `baseUrl` is a client URL or a metrics URL, without the final `/metrics`. */
export async function scrapeMetrics(
  baseUrl: string,
  tls: TlsSettings | null,
  {
    deadlineMs = callDeadlineMs,
    signal,
    wanted = null,
    sparse,
    clock = systemClock,
    origin,
    ...request
  }: ScrapeOptions = {},
): Promise<MetricFamily[]> {
  const endpoint = parseEndpoint(baseUrl)
  const late = linkedAbort(signal)
  const cancelDeadline = startTimer(clock, deadlineMs, () => late.abort())
  const prefix = new URL(baseUrl).pathname.replace(/\/$/, '')
  const read = (path: string) => fetchText(endpoint, path, tls, late.signal, request)
  try {
    // The path can be a proxy's prefix, or another page of the member itself, such as `/health`.
    const text = await read(`${prefix}/metrics`).catch((error: unknown) => {
      if (prefix !== '' && error instanceof HttpStatusError && error.status === 404) return read('/metrics')
      throw error
    })
    return parseMetricsText(text, wanted, sparse)
  } catch (error) {
    if (error instanceof AppError && !(error instanceof HttpStatusError)) throw error
    if (signal?.aborted) throw new AppError('UNREACHABLE', `The scrape of ${endpoint.authority} was cancelled.`)
    if (late.signal.aborted) {
      const message = `No metrics from ${endpoint.authority} within ${deadlineMs / 1000} s.`
      throw new AppError('UNREACHABLE', message, { cause: error })
    }
    throw await explain(endpoint, { tls, origin }, error, clock)
  } finally {
    cancelDeadline()
    late.release()
  }
}

async function explain(endpoint: Endpoint, probed: Probed, error: unknown, clock: Clock): Promise<AppError> {
  const cause = error instanceof Error ? error : new Error(String(error))
  const found = await probeFailure(endpoint, probed, clock, 'metricsUrls')
  if (found) return found
  const { authority: at } = endpoint
  // With --listen-client-http-urls, the client port serves only gRPC. An HTTP/1 request then fails with a parse error
  // (HPE_*) or, over TLS, with a connection reset.
  const isGrpcOnly = /^HPE_/.test(codeOf(cause)) || (endpoint.secure && codeOf(cause) === 'ECONNRESET')
  if (isGrpcOnly || cause instanceof HttpStatusError) {
    const what =
      cause instanceof HttpStatusError ? `returned HTTP status ${cause.status} for /metrics` : 'serves only gRPC'
    const message = `${at} ${what}. Set ${settingNames(probed.origin, 'metricsUrls')} to the URL in etcd's --listen-client-http-urls or --listen-metrics-urls.`
    return new AppError('UNREACHABLE', message, { subject: 'metricsUrls', cause })
  }
  const message = `The metrics of ${at} could not be read: ${cause.message}.`
  return socketError(endpoint, cause) ?? new AppError('UNREACHABLE', message, { cause })
}

class HttpStatusError extends AppError {
  readonly status: number | undefined

  constructor(authority: string, path: string, status: number | undefined) {
    super('UNREACHABLE', `${authority} returned HTTP status ${status} for ${path}.`)
    this.status = status
  }
}

/** Reads `/version`, which needs no authentication. Returns null if the response contains no valid version. */
export async function readServerVersion(
  baseUrl: string,
  tls: TlsSettings | null,
  signal: AbortSignal,
): Promise<string | null> {
  const text = await fetchText(parseEndpoint(baseUrl), '/version', tls, signal)
  return /"etcdserver"\s*:\s*"([0-9][0-9A-Za-z.+-]{0,40})"/.exec(text)?.[1] ?? null
}

/** Reads the version that all members support, such as `3.4.0`. Null until they have agreed on one. */
export async function readClusterVersion(
  baseUrl: string,
  tls: TlsSettings | null,
  signal: AbortSignal,
): Promise<string | null> {
  const text = await fetchText(parseEndpoint(baseUrl), '/version', tls, signal)
  return /"etcdcluster"\s*:\s*"(\d[\d.]{0,20})"/.exec(text)?.[1] ?? null
}

/** Reads Go's exported variables from a client URL. They include the command line, which can contain secrets. */
export async function readDebugVariables(
  baseUrl: string,
  tls: TlsSettings | null,
  signal: AbortSignal,
): Promise<unknown> {
  return JSON.parse(await fetchText(parseEndpoint(baseUrl), '/debug/vars', tls, signal))
}

function fetchText(
  endpoint: Endpoint,
  path: string,
  tls: TlsSettings | null,
  signal: AbortSignal,
  { onDate, agent }: Pick<ScrapeOptions, 'onDate' | 'agent'> = {},
): Promise<string> {
  const { host, port, authority } = endpoint
  const options = { host, port, path, signal, agent: agent ?? false }
  return new Promise((resolve, reject) => {
    const request = endpoint.secure ? requestHttps({ ...options, ...secureOptions(tls) }) : requestHttp(options)
    // The server or a firewall may have closed the idle connection, which is no evidence about the member.
    request.on('error', (error) =>
      request.reusedSocket && /^(ECONNRESET|EPIPE)$/.test(codeOf(error))
        ? resolve(fetchText(endpoint, path, tls, signal, onDate && { onDate }))
        : reject(error),
    )
    request.once('response', (response) => {
      const dateMs = Date.parse(response.headers.date ?? '')
      if (Number.isFinite(dateMs)) onDate?.(dateMs)
      const chunks: Buffer[] = []
      let bytes = 0
      response.once('error', reject)
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length
        chunks.push(chunk)
        if (bytes <= metricsTextLimitBytes) return
        request.destroy()
        reject(
          new AppError('UNSUPPORTED', `The metrics of ${authority} are larger than ${metricsTextLimitBytes} bytes.`),
        )
      })
      response.once('end', () => {
        if (response.statusCode === 200) return resolve(Buffer.concat(chunks).toString('utf8'))
        reject(new HttpStatusError(authority, path, response.statusCode))
      })
    })
    request.end()
  })
}

export function secureOptions(tls: TlsSettings | null) {
  const options: SecureContextOptions = {
    ...(tls?.ca ? { ca: tls.ca } : {}),
    ...(tls?.cert ? { cert: tls.cert } : {}),
    ...(tls?.key ? { key: tls.key } : {}),
  }
  const name = tls?.serverName ?? null
  return {
    // An agent pools connections by these PEM texts, so rotated files get a new connection.
    ...options,
    ...(tls && { secureContext: secureContextOf(tls) }),
    rejectUnauthorized: tls?.insecureSkipVerify !== true,
    ...(name === null || isIP(name) ? {} : { servername: name }),
    ...(name === null
      ? {}
      : { checkServerIdentity: (_host: string, peer: PeerCertificate) => checkServerIdentity(name, peer) }),
  }
}
