import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import proxyaddr from 'proxy-addr'

/**
 * Normalizes a request's headers so that later code can trust them. `Host` becomes the name that the user entered,
 * `X-Forwarded-For` the client's address and `X-Forwarded-Proto` its scheme. Forwarded headers and `identityHeaders`
 * are only accepted from trusted proxies, because any client can send them. A request for the host of an HTTPS external
 * URL counts as HTTPS from any peer, because that scheme comes from the configuration.
 */
export function createForwardedHeaders({
  trustedProxies,
  externalUrls = [],
  identityHeaders = [],
  onUntrustedProxy = () => {},
}: {
  trustedProxies: readonly string[]
  externalUrls?: readonly string[]
  identityHeaders?: readonly string[]
  /** Called once, for the first forwarded request from an untrusted address. */
  onUntrustedProxy?: (address: string) => void
}): (request: IncomingMessage) => void {
  let hasWarned = false
  const isTrusted = proxyaddr.compile([...trustedProxies])
  const identityHeaderNames = new Set(identityHeaders.map((name) => name.toLowerCase()))
  const urls = externalUrls.map((url) => new URL(url))
  const httpsHosts = httpsHostsOf(urls)
  return (request) => {
    const { headers } = request
    // A socket that listens on `::` reports an IPv4 client as an IPv4-mapped IPv6 address.
    const peer = (request.socket.remoteAddress ?? '').replace(/^::ffff:(?=\d+\.)/, '')
    const isFromProxy = isTrusted(peer, 0)
    if (!isFromProxy && !hasWarned && headers['x-forwarded-for'] !== undefined) {
      hasWarned = true
      onUntrustedProxy(peer)
    }
    const client = isFromProxy ? proxyaddr(request, isTrusted) : peer
    const host = isFromProxy ? firstOf(headers['x-forwarded-host']) : undefined
    const scheme = isFromProxy ? firstOf(headers['x-forwarded-proto']) : undefined
    const claimsHttps = firstOf(headers['x-forwarded-proto']) === 'https'
    for (const name of isFromProxy ? [] : Object.keys(headers)) {
      if (name.startsWith('x-forwarded-') || identityHeaderNames.has(name)) delete headers[name]
    }
    delete headers.forwarded
    headers['x-forwarded-for'] = isIP(client) === 0 ? peer : client
    headers['x-forwarded-proto'] =
      (scheme ?? ('encrypted' in request.socket ? 'https' : 'http')) === 'https' ? 'https' : 'http'
    if (host !== undefined) headers.host = host
    const requested = headers.host?.toLowerCase() ?? ''
    const httpsHost = httpsHosts.get(claimsHttps ? withConfiguredPort(requested, urls) : requested)
    if (httpsHost !== undefined) {
      headers.host = httpsHost
      headers['x-forwarded-proto'] = 'https'
    }
    if (headers.host !== undefined) headers['x-forwarded-host'] = headers.host
  }
}

/**
 * Maps each Host header that implies HTTPS to the host as its URL has it, because a redirect URI must match exactly.
 * A host that is also configured with HTTP implies nothing.
 */
function httpsHostsOf(urls: readonly URL[]): ReadonlyMap<string, string> {
  const hosts = new Map<string, string>()
  for (const { host, port } of urls.filter(({ protocol }) => protocol === 'https:')) {
    hosts.set(host, host)
    if (port === '') hosts.set(`${host}:443`, host)
  }
  for (const { host } of urls.filter(({ protocol }) => protocol === 'http:')) hosts.delete(host)
  return hosts
}

/** Restores the port that nginx's `$host` drops, if the external URLs have only one port for that name. */
function withConfiguredPort(host: string, urls: readonly URL[]): string {
  const [only = host, ...others] = new Set(urls.filter((url) => url.hostname === host).map((url) => url.host))
  return others.length === 0 ? only : host
}

/** Returns the first value of a forwarded header. It describes the client, because each proxy appends its value. */
function firstOf(header: string | string[] | undefined): string | undefined {
  const first = String(header ?? '')
    .split(',', 1)[0]
    ?.trim()
  return first === '' ? undefined : first
}

/** Returns true if the entry is a valid trusted proxy: an address, or a network such as 10.0.0.0/8. */
export function isValidProxyEntry(entry: string): boolean {
  try {
    proxyaddr.compile(entry)
    return true
  } catch {
    return false
  }
}
