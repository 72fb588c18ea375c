import { pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import { type ApiResponse, apiLimits, createApiClient } from '../../apiserver'
import type { PrometheusSettings } from '../../config/settings'
import { systemClock } from '../../core/clock'
import { AppError, errorMessage, systemErrorCode } from '../../core/errors'
import { connectionCauseOrCode } from '../../core/outbound/connectionCause'
import { ProxyFailure, proxyFor } from '../../core/outbound/proxyFor'
import { sendRequest } from '../../core/outbound/sendRequest'
import { shortenError } from '../../core/text/shortenError'
import { linkedAbort } from '../../core/time/linkedAbort'

/** Sends instant queries to Prometheus. A query such as `up[5m]` returns the raw samples with their scrape times. */

export type Labels = Readonly<Record<string, string>>

export interface RemoteSeries {
  readonly labels: Labels
  /** Oldest first. */
  readonly samples: readonly (readonly [atMs: number, value: number])[]
}

/** Rejects with an AppError whose message contains no credentials. */
export type InstantQuery = (promql: string, atMs: number) => Promise<RemoteSeries[]>

const timeoutMs = 30_000
const maxResponseMiB = 32
/** Mimir names the limit to raise at the end of a long error. */
const maxQuoteChars = 600

// The samples are checked while they are converted, because a schema is too slow for 100,000 of them.
const points = z.custom<unknown[]>(Array.isArray)
const success = z.object({
  data: z.object({
    result: z.array(
      z.object({ metric: z.record(z.string(), z.string()), values: points.optional(), value: points.optional() }),
    ),
  }),
  warnings: z.array(z.string()).nullish(),
  isPartial: z.boolean().nullish(),
})
const failure = z.object({ error: z.string() })

const statusAdvice: Readonly<Record<number, string>> = {
  401: 'Check the token, or the user and password. Mimir also needs a tenant',
  403: 'The credentials or the tenant lack the permission to query',
  404: 'Check the path of the URL. For Mimir, it ends in /prometheus',
}

export function queryClient(settings: PrometheusSettings, signal: AbortSignal): InstantQuery {
  const address = `${settings.url}/api/v1/query`
  const limits = { ...apiLimits, responseTimeoutMs: timeoutMs }
  const apiServer = settings.apiServer && createApiClient({ settings: settings.apiServer, clock: systemClock, limits })
  const failed = (what: string) => new AppError('UNREACHABLE', `Prometheus at ${settings.url} ${what}.`)
  return async (query, atMs) => {
    const { authorization, tls } = settings
    const deadline = AbortSignal.timeout(timeoutMs)
    const { signal: stop, release } = linkedAbort(signal, deadline)
    const { status, body } = await (async () => {
      // Without `nocache`, VictoriaMetrics evaluates functions 30 s in the past. Other servers ignore it.
      const params = { query, time: (atMs / 1000).toFixed(3), nocache: '1' }
      if (apiServer) return { status: 200, body: await jsonOf(await apiServer.open(address, params, stop)) }
      const url = new URL(address)
      const response = await sendRequest(url, {
        method: 'POST',
        headers: {
          ...settings.headers,
          ...(authorization !== null && { authorization }),
          'content-type': 'application/x-www-form-urlencoded',
          'accept-encoding': 'gzip',
        },
        body: String(new URLSearchParams(params)),
        ...(tls.ca && { ca: tls.ca }),
        ...(tls.cert && tls.key && { cert: tls.cert, key: tls.key }),
        signal: stop,
        proxy: proxyFor(url),
      })
      return { status: response.statusCode ?? 0, body: await jsonOf(response) }
    })()
      .finally(release)
      .catch((error: unknown) => {
        if (apiServer && error instanceof AppError) {
          if (error.code !== 'PERMISSION_DENIED') throw error
          throw new AppError(error.code, `Permission denied for ${settings.url} (403). Grant get on services/proxy.`)
        }
        throw failed(deadline.aborted ? `did not respond within ${timeoutMs / 1000} s` : connectionProblem(error))
      })
    const quote = (text: string) =>
      shortenError(withoutCredentials(text, authorization), maxQuoteChars).replace(/\.$/, '')
    if (status !== 200) {
      const stated = failure.safeParse(body).data?.error
      const redirect = status >= 300 && status < 400 ? 'Redirects are not followed, so set the final URL' : undefined
      const advice = statusAdvice[status] ?? redirect ?? (stated && quote(stated))
      throw failed(`returned HTTP ${status}${advice ? `. ${advice}` : ''}`)
    }
    const parsed = success.safeParse(body).data
    if (parsed === undefined) throw failed('did not return a query result. Check the URL')
    // Fail on any warning, because Thanos reports an unavailable store as a warning. Accepting the partial result would
    // leave a permanent gap in the metrics.
    const [warning] = parsed.warnings ?? []
    if (warning !== undefined) throw failed(`returned a partial result: ${quote(warning)}`)
    // A VictoriaMetrics cluster sets this field instead.
    if (parsed.isPartial) throw failed('returned a partial result, because a storage node is unavailable')
    return parsed.data.result.map(({ metric, values, value }) => ({
      labels: metric,
      samples: (values ?? [value])
        .filter((point) => Array.isArray(point))
        .map(([seconds, text]) => [Math.round(Number(seconds) * 1000), Number(text)] as const)
        .filter(([sampleMs, number]) => sampleMs <= atMs && Number.isFinite(number)),
    }))
  }
}

/** Returns null if the body is not JSON. */
async function jsonOf(response: ApiResponse): Promise<unknown> {
  const isCompressed = response.headers['content-encoding'] === 'gzip'
  // The callback can ignore errors: `pipeline` passes them to the gunzip stream, so the loop below throws them.
  const stream: Readable = isCompressed ? pipeline(response, createGunzip(), () => undefined) : response
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of stream) {
    bytes += chunk.length
    if (bytes > maxResponseMiB * 2 ** 20) throw new RangeError(`returned more than ${maxResponseMiB} MiB for one query`)
    chunks.push(chunk)
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString())
  } catch {
    return null
  }
}

const codeTexts: readonly (readonly [RegExp, string])[] = [
  [/^ECONNREFUSED$/, 'refused the connection'],
  [/^(ENOTFOUND|EAI_AGAIN)$/, 'has a host name that cannot be resolved'],
  [/^ERR_TLS_CERT_ALTNAME_INVALID$/, 'has a certificate for another host name'],
  [/^CERT_HAS_EXPIRED$/, 'has an expired certificate'],
  [/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/, 'has a certificate from an unknown CA. Set the CA file'],
  [/^EPROTO$|WRONG_VERSION_NUMBER/, 'failed the TLS handshake. Check whether it uses http:// instead'],
]

function connectionProblem(error: unknown): string {
  if (error instanceof RangeError) return error.message
  if (error instanceof ProxyFailure) return `cannot be reached: ${errorMessage(error)}`
  const code = systemErrorCode(error)
  return codeTexts.find(([pattern]) => pattern.test(code))?.[1] ?? `cannot be reached: ${connectionCauseOrCode(error)}`
}

/** A gateway can repeat the request's credentials in its error. */
function withoutCredentials(text: string, authorization: string | null): string {
  const [scheme, secret = ''] = authorization?.split(' ') ?? []
  const password = scheme === 'Basic' ? Buffer.from(secret, 'base64').toString().replace(/^.*?:/, '') : ''
  return [secret, password].filter(Boolean).reduce((rest, one) => rest.replaceAll(one, '[redacted]'), text)
}

export interface Period {
  /** Exclusive. */
  readonly fromMs: number
  readonly toMs: number
}

/** The range that follows a selector to read a period, such as `[60s]`. */
export const rangeOf = ({ fromMs, toMs }: Period) => `[${Math.max(1, Math.ceil((toMs - fromMs) / 1000))}s]`

export const literal = (text: string) => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')

/** Builds a selector. A string matches a label's value exactly. A list holds alternative regular expressions. */
export function selector(matchers: Readonly<Record<string, string | readonly string[]>>): string {
  const parts = Object.entries(matchers)
    // Skip label names with other characters, because only Prometheus 3 can match them.
    .filter(([name]) => /^[a-zA-Z_]\w*$/.test(name))
    .map(([name, value]) =>
      typeof value === 'string' ? `${name}=${JSON.stringify(value)}` : `${name}=~${JSON.stringify(value.join('|'))}`,
    )
  return `{${parts.join(',')}}`
}
