import { isIP } from 'node:net'
import { isLoopback } from '../core/system/loopback'

/** Decides which Host and Origin headers belong to this server. */
export interface HostPolicy {
  isOwnHost(hostHeader: string | null | undefined): boolean
  /** Whether a page of `origin` may send state-changing requests to `hostHeader`. */
  isOwnOrigin(origin: string, hostHeader: string | null | undefined): boolean
}

export interface ListenOptions {
  readonly host: string
  /** True with ETCDSCOPE_INSECURE=1. Remote users are then expected, even on loopback behind a tunnel or proxy. */
  readonly insecure: boolean
  readonly machineName: string
  /** The configured external URLs, such as `https://etcdscope.example`. */
  readonly externalUrls: readonly string[]
}

/**
 * Protects against DNS rebinding, where an attacker's page reaches this machine but still sends its own name as Host.
 * Loopback names, HOST and the hosts of the external URLs are always accepted. The port is ignored, because tunnels
 * such as `kubectl port-forward` change it. If the server expects remote users, it also accepts the machine's name and
 * any IP address, because an IP address cannot be rebound.
 */
export function createHostPolicy(options: ListenOptions): HostPolicy {
  const beyondLoopback = options.insecure || !isLoopback(options.host)
  const names = new Set(['localhost', '127.0.0.1', '::1', hostnameOf(options.host) ?? ''])
  if (beyondLoopback) names.add(options.machineName.toLowerCase())
  const external = options.externalUrls.map((url) => new URL(url))
  for (const { host } of external) names.add(hostnameOf(host) ?? '')
  names.delete('')
  const origins = new Set(external.map(({ origin }) => origin))
  return {
    isOwnHost: (hostHeader) => {
      const name = hostnameOf(hostHeader ?? '')
      return name !== null && (names.has(name) || (beyondLoopback && isIP(name) !== 0))
    },
    // The origin must match the Host header or, if a proxy rewrites Host, an external URL. In the first case, the
    // scheme is ignored, because a proxy may terminate TLS.
    isOwnOrigin: (origin, hostHeader) => {
      const originHost = /^https?:\/\/([^/]+)$/i.exec(origin)?.[1]?.toLowerCase()
      return originHost !== undefined && (originHost === hostHeader?.toLowerCase() || origins.has(origin.toLowerCase()))
    },
  }
}

/** The default policy, which accepts only loopback names. */
export const loopbackHostPolicy = createHostPolicy({
  host: '127.0.0.1',
  insecure: false,
  machineName: '',
  externalUrls: [],
})

/** Extracts the lower-case hostname from a Host header. Returns null if it is missing or malformed. */
function hostnameOf(host: string): string | null {
  if (isIP(host) === 6) return host.toLowerCase()
  const bracketed = /^\[([0-9a-f:.]{2,45})\](?::\d{1,5})?$/i.exec(host)
  if (bracketed !== null) return isIP(bracketed[1] ?? '') === 6 ? (bracketed[1] ?? '').toLowerCase() : null
  const plain = /^([a-z0-9._-]{1,253})(?::\d{1,5})?$/i.exec(host)
  return plain === null ? null : (plain[1] ?? '').toLowerCase()
}
