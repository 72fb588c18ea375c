import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import proxyaddr from 'proxy-addr'

/**
 * Rewrites a request's headers so that all that comes after may believe them: `Host` is the name that the person typed,
 * `X-Forwarded-For` the one address that the request comes from, `X-Forwarded-Proto` its scheme. What proxies say counts
 * only from those that the settings name; everybody else could write the same headers, and `identityHeaders`, in which
 * a proxy names the person.
 */
export function createForwardedHeaders({
  trustedProxies,
  identityHeaders = [],
  onUnnamedProxy = () => {},
}: {
  trustedProxies: readonly string[]
  identityHeaders?: readonly string[]
  /** Told once of a proxy that the settings do not name. */
  onUnnamedProxy?: (address: string) => void
}): (request: IncomingMessage) => void {
  let isTold = false
  const isTrusted = proxyaddr.compile([...trustedProxies])
  const ofProxies = new Set(identityHeaders.map((name) => name.toLowerCase()))
  return (request) => {
    const { headers } = request
    const peer = request.socket.remoteAddress ?? ''
    const believed = isTrusted(peer, 0)
    if (!believed && !isTold && headers['x-forwarded-for'] !== undefined) {
      isTold = true
      onUnnamedProxy(peer.replace(/^::ffff:/, ''))
    }
    const client = believed ? proxyaddr(request, isTrusted) : peer
    const host = believed ? firstOf(headers['x-forwarded-host']) : undefined
    const scheme = believed ? firstOf(headers['x-forwarded-proto']) : undefined
    for (const name of believed ? [] : Object.keys(headers)) {
      if (name.startsWith('x-forwarded-') || ofProxies.has(name)) delete headers[name]
    }
    delete headers.forwarded
    headers['x-forwarded-for'] = isIP(client) === 0 ? peer : client
    headers['x-forwarded-proto'] =
      (scheme ?? ('encrypted' in request.socket ? 'https' : 'http')) === 'https' ? 'https' : 'http'
    if (host !== undefined) headers.host = host
    if (headers.host !== undefined) headers['x-forwarded-host'] = headers.host
  }
}

/** Of several proxies each adds its own to the end. */
function firstOf(header: string | string[] | undefined): string | undefined {
  const first = String(header ?? '')
    .split(',', 1)[0]
    ?.trim()
  return first === '' ? undefined : first
}

/** Whether the settings may name it as a proxy: an address or a network such as 10.0.0.0/8. */
export function isProxyName(entry: string): boolean {
  try {
    proxyaddr.compile(entry)
    return true
  } catch {
    return false
  }
}
