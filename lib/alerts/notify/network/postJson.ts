import type { IncomingMessage } from 'node:http'
import { z } from 'zod'
import { proxyFor } from '../../../core/outbound/proxyFor'
import { sendRequest } from '../../../core/outbound/sendRequest'
import { describeConnectionError, maxRetryDelayMs, notSent, type SendOutcome, sent } from '../sendOutcome'
import type { AddressCheck } from './addressRules'
import { caOptions } from './caOptions'
import { BlockedTargetError, checkedAddresses, checkProxiedTarget, pinnedLookup, type Resolve } from './checkedTarget'

export interface Network {
  readonly check: AddressCheck
  readonly resolve: Resolve
  /** The PEM of a CA that is trusted in addition to the default ones. */
  readonly ca: string | null
  /** The timeout of the whole request, from DNS lookup to response. */
  readonly timeoutMs: number
  /** Epoch milliseconds, for signatures. */
  nowMs(): number
  /** Removes the channel's secrets. It runs before a response is cut, which would leave a part of one. */
  readonly redact?: (text: string) => string
}

export interface PostRequest {
  readonly url: string
  readonly method?: 'POST' | 'PUT'
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** A response is read only up to this size, because only its start is quoted. */
const maxResponseBytes = 64 * 1024
const quotedCharacters = 200

/** Statuses that reject the request, because of its content or the channel's settings. Others say nothing about it. */
const rejectionStatuses = new Set([400, 413, 414, 422])

/**
 * Sends one request to a target that the address rules allow. Redirects are not followed, and the time and the response
 * size are limited. Never throws. The outcome names only the host, because the rest of a URL may be a secret.
 */
export async function postJson(request: PostRequest, network: Network): Promise<SendOutcome> {
  const { url, method = 'POST', headers, body } = request
  const target = new URL(url)
  const timeout = AbortSignal.timeout(network.timeoutMs)
  let receiver = target.hostname
  try {
    const timedOut = new Promise<never>((_resolve, reject) => {
      timeout.addEventListener('abort', () => reject(timeout.reason), { once: true })
    })
    timedOut.catch(() => {})
    const proxy = proxyFor(target)
    // The outcome names the proxy, because the response to a plain HTTP request may come from the proxy itself.
    if (proxy !== null) receiver += ` (through the proxy ${proxy.origin})`
    const checked =
      proxy === null
        ? checkedAddresses(target.hostname, network.check, network.resolve).then(pinnedLookup)
        : checkProxiedTarget(target, network.check, network.resolve).then(() => undefined)
    const response = await sendRequest(target, {
      method,
      agent: false,
      lookup: await Promise.race([checked, timedOut]),
      proxy,
      ...caOptions(network.ca),
      signal: timeout,
      headers: {
        'content-type': 'application/json',
        'content-length': String(Buffer.byteLength(body)),
        'user-agent': 'etcdscope',
        ...headers,
      },
      body,
    })
    return outcomeOf(response, await textOf(response), receiver, network)
  } catch (error) {
    if (error instanceof BlockedTargetError) return notSent(error.message)
    if (timeout.aborted) return notSent(`${receiver} did not respond within ${network.timeoutMs / 1_000} s.`)
    const caAdvice = network.ca === null ? 'Set alerts.caFile to its CA' : 'The file in alerts.caFile lacks its CA'
    return notSent(`${target.hostname} cannot be reached: ${describeConnectionError(error, caAdvice)}.`)
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response) {
    chunks.push(chunk)
    size += chunk.length
    if (size > maxResponseBytes) break
  }
  response.destroy()
  return Buffer.concat(chunks).toString('utf8')
}

export const quote = (text: string, { redact }: Network) =>
  (redact?.(text) ?? text)
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, quotedCharacters)

function outcomeOf(response: IncomingMessage, text: string, host: string, network: Network): SendOutcome {
  const status = response.statusCode ?? 0
  const body = jsonOf(text)
  if (status >= 200 && status < 300) {
    if (!errorBody.safeParse(body).success) return sent(status, `${host} returned HTTP ${status}.`)
    return notSent(`${host} rejected the message: ${quote(text, network)}.`, { status })
  }
  if (status >= 300 && status < 400) {
    return notSent(`${host} returned HTTP ${status}. Redirects are not followed, so use the final URL.`, { status })
  }
  const quoted = quote(text, network)
  const { parameters = {}, retry_after: seconds = parameters.retry_after } = adviceBody.safeParse(body).data ?? {}
  const delayMs =
    status === 429 && seconds !== undefined ? Math.min(Math.max(0, seconds * 1_000), maxRetryDelayMs) : null
  const outcome = notSent(`${host} returned HTTP ${status}${quoted === '' ? '' : `: ${quoted}`}.`, {
    status,
    refused: rejectionStatuses.has(status),
    retryAfterMs: retryAfterMs(response.headers['retry-after'], network.nowMs()) ?? delayMs,
  })
  return { ...outcome, ...(parameters.migrate_to_chat_id && { newChat: String(parameters.migrate_to_chat_id) }) }
}

/** Parses a Retry-After header, which is a number of seconds or a date. */
function retryAfterMs(header: string | undefined, nowMs: number): number | null {
  if (header === undefined) return null
  const ms = /^\d{1,9}$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - nowMs
  return Number.isNaN(ms) ? null : Math.min(Math.max(0, ms), maxRetryDelayMs)
}

/** Discord and Telegram put the retry delay in the response body, in seconds. */
const adviceBody = z.object({
  retry_after: z.number().optional(),
  parameters: z.object({ retry_after: z.number(), migrate_to_chat_id: z.number() }).partial().optional(),
})

/** The errors that DingTalk and WeCom, Feishu, Slack and Telegram, and the connectors of Teams report with HTTP 200. */
const errorBody = z.union([
  z.object({ errcode: z.number().refine((code) => code !== 0 && code !== 200) }),
  // Other receivers report success with a code such as 1, 200 or 20000.
  z.object({
    code: z
      .number()
      .min(400)
      .refine((code) => code % 1_000 !== 0),
    msg: z.string(),
  }),
  z.object({ ok: z.literal(false) }),
  z.string().regex(/^(Webhook message delivery failed|Microsoft Teams endpoint returned HTTP error)/),
])

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
