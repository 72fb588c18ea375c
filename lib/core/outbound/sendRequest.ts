import http, { type IncomingMessage } from 'node:http'
import https, { type RequestOptions } from 'node:https'
import { HttpProxyAgent } from 'http-proxy-agent'
import { HttpsProxyAgent } from 'https-proxy-agent'
import { bareHost, type OutboundProxy, ProxyFailure } from './proxyFor'
import { tlsIdentity } from './tlsIdentity'
import { tunnelling } from './tunnelling'

export interface OutboundRequest extends RequestOptions {
  readonly body?: string | undefined
  /** Null means a direct connection. If a proxy is set, the `agent` option is ignored. */
  readonly proxy: OutboundProxy | null
  /** Limits the wait for the connection, and then for the response's headers. */
  readonly timeouts?: { readonly connectMs: number; readonly silenceMs: number }
}

/** These replace the global agents, which use HTTP_PROXY by their own rules if NODE_USE_ENV_PROXY is set. */
const pooling = { keepAlive: true, timeout: 5_000 }
const directAgents = { http: new http.Agent(pooling), https: new https.Agent(pooling) }

export const timedOut = (): Error => Object.assign(new Error('The connection timed out.'), { code: 'ETIMEDOUT' })

/** The idle time before TCP keep-alive probes, which detect a dead peer during a long response such as a watch. */
const keepAliveAfterMs = 30_000

/**
 * Sends one HTTP request and resolves with the response, whose body the caller must read or destroy. Redirects are not
 * followed. Rejects with ProxyFailure if the proxy is unreachable or rejects the request.
 */
export function sendRequest(
  url: URL,
  { body, proxy, timeouts, ...options }: OutboundRequest,
): Promise<IncomingMessage> {
  const isTls = url.protocol === 'https:'
  return new Promise((resolve, reject) => {
    const request = (isTls ? https : http).request(url, {
      ...options,
      agent: options.agent ?? directAgents[isTls ? 'https' : 'http'],
      ...(timeouts && { timeout: timeouts.connectMs }),
      ...(proxy && viaProxy(url, proxy, options)),
    })
    // This replaces the first timeout once the socket is connected.
    if (timeouts) request.setTimeout(timeouts.silenceMs, () => request.destroy(timedOut()))
    let hasTunnel = false
    request.once('proxyConnect', ({ statusCode }: { statusCode: number }) => {
      hasTunnel = statusCode === 200
    })
    request.once('socket', (socket) => socket.setKeepAlive(true, keepAliveAfterMs))
    request.once('response', (response) => {
      if (timeouts) request.setTimeout(0)
      // If the proxy rejects the CONNECT, the agent delivers the proxy's response as if it came from the target.
      const isFromProxy = isTls ? !hasTunnel : response.statusCode === 407
      if (proxy === null || !isFromProxy) return resolve(response)
      response.destroy()
      reject(rejection(proxy, response.statusCode))
    })
    request.on('error', (error: NodeJS.ErrnoException) => {
      if (proxy === null || hasTunnel || options.signal?.aborted) return reject(error)
      reject(new ProxyFailure(`the connection to the proxy ${proxy.origin} failed (${error.code ?? 'no response'})`))
    })
    request.end(body)
  })
}

export function viaProxy(url: URL, proxy: OutboundProxy, { signal, servername, checkServerIdentity }: RequestOptions) {
  // The signal also closes the connection to a proxy that never responds.
  const options = {
    ...(signal && { signal }),
    headers: proxy.authorization === null ? {} : { 'Proxy-Authorization': proxy.authorization },
  }
  if (url.protocol !== 'https:') return { agent: new HttpProxyAgent(proxy.origin, options) }
  return {
    agent: tunnelling(new HttpsProxyAgent(proxy.origin, options)),
    // For an IP address target, the agent would otherwise check the certificate against the proxy's name.
    checkServerIdentity: checkServerIdentity ?? tlsIdentity(servername || bareHost(url.hostname)).checkServerIdentity,
  }
}

function rejection({ origin }: OutboundProxy, status: number | undefined): ProxyFailure {
  const hint = status === 407 || status === 401 ? '; check the credentials in the proxy URL' : ''
  return new ProxyFailure(`the proxy ${origin} returned HTTP ${status}${hint}`)
}
