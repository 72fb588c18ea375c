import { AppError } from '../../core/errors'
import { isLocalUrl } from '../../core/system/loopback'

/** A parsed client URL of a member. */
export interface Endpoint {
  /** The original URL, such as `https://10.0.4.13:2379`. */
  readonly url: string
  readonly secure: boolean
  /** An IPv6 address has no brackets. */
  readonly host: string
  readonly port: number
  /** The host and port, such as `10.0.4.13:2379`. It is used in messages and as the gRPC target. */
  readonly authority: string
}

export function parseEndpoint(url: string): Endpoint {
  const parsed = URL.canParse(url) ? new URL(url) : null
  if (!parsed || !/^https?:$/.test(parsed.protocol) || parsed.hostname === '') {
    const message = `The endpoint "${url}" is not valid. Use http://host:port or https://host:port.`
    throw new AppError('BAD_SETTING', message, { subject: 'ETCDCTL_ENDPOINTS' })
  }
  const secure = parsed.protocol === 'https:'
  const port = parsed.port === '' ? (secure ? 443 : 80) : Number(parsed.port)
  const host = parsed.hostname.replace(/^\[(.*)\]$/, '$1')
  return { url, secure, host, port, authority: `${parsed.hostname}:${port}` }
}

/** Normalizes a URL to its origin, so that two URLs of the same endpoint compare equal. */
export function normalUrl(url: string): string {
  return URL.canParse(url) ? new URL(url).origin : url
}

/**
 * Whether a URL that a member advertises may be contacted. If TLS is configured, http:// URLs are rejected to protect
 * the credentials. A remote cluster's loopback URLs are rejected because they would lead to this machine.
 */
export function mayContact(advertised: string, configured: readonly string[]): boolean {
  if (!URL.canParse(advertised)) return false
  const { protocol } = new URL(advertised)
  const allowsPlain = configured.every((url) => url.startsWith('http:'))
  if (protocol !== 'https:' && !(protocol === 'http:' && allowsPlain)) return false
  return !isLocalUrl(advertised) || configured.some(isLocalUrl)
}
