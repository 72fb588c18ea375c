import { BlockList, isIP } from 'node:net'
import { unescape as percentDecoded } from 'node:querystring'
import { unquoted } from '../json/jsonPath'
import { isLoopback } from '../system/loopback'

type Environment = Readonly<Record<string, string | undefined>>

export interface OutboundProxy {
  /** Contains no credentials, so it is safe to print. */
  readonly origin: string
  /** The value of the `Proxy-Authorization` header, or null. */
  readonly authorization: string | null
}

/** The proxy failed, not the target. The message is shown after "X cannot be reached: " and has no credentials. */
export class ProxyFailure extends Error {}

/**
 * Selects the proxy for a URL from HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Null means a direct connection. The rules are
 * those of Go, so that a setting that works for kubectl works here. Throws ProxyFailure if the variable is invalid.
 */
export function proxyFor(target: URL, env: Environment = process.env): OutboundProxy | null {
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = variable(env, name)
  if (value === '') return null
  const exceptions = variable(env, 'NO_PROXY').split(/[\s,;]+/)
  if (exceptions.some((entry) => matches(entry.toLowerCase(), target))) return null
  const url = proxyUrl(value)
  // Bypass a remote proxy for a loopback target, because the proxy would connect to its own machine.
  if (isLoopback(target.hostname) && !isLoopback(url?.hostname ?? '')) return null
  if (url === null) {
    throw new ProxyFailure(
      `${name} must be an http:// or https:// URL such as http://proxy.example:3128, with special characters in the password percent-encoded`,
    )
  }
  const credentials = percentDecoded(`${url.username}:${url.password}`)
  const authorization = credentials === ':' ? null : `Basic ${Buffer.from(credentials).toString('base64')}`
  return { origin: url.origin, authorization }
}

/** Reads a variable in upper or lower case and removes the quotes that container environment files leave in it. */
function variable(env: Environment, name: string): string {
  const read = (key: string) => unquoted(env[key] ?? '').replace(/^(""|'')$/, '')
  return read(name) || read(name.toLowerCase())
}

function proxyUrl(value: string): URL | null {
  const text = value.includes('://') ? value : `http://${value}`
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !['http:', 'https:'].includes(url.protocol)) return null
  // Reject a password with an unescaped "/", "?" or "#". Part of the credentials would be read and logged as the host.
  return `${url.pathname}${url.search}${url.hash}`.includes('@') ? null : url
}

/** The host of a URL without the brackets of an IPv6 address. */
export const bareHost = (hostname: string): string => hostname.replace(/^\[(.*)\]$/, '$1')

/** Whether a NO_PROXY entry covers the target. Host names are not resolved. */
function matches(entry: string, target: URL): boolean {
  if (entry === '*') return true
  const [, pattern = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  if (port !== undefined && port !== (target.port || (target.protocol === 'https:' ? '443' : '80'))) return false
  const host = bareHost(target.hostname).replace(/\.$/, '')
  if (isIP(host) !== 0) return isInNetwork(host, bareHost(pattern))
  const domain = pattern.replace(/^\*?\./, '').replace(/\.$/, '')
  return domain !== '' && (host.endsWith(`.${domain}`) || (host === domain && !/^\*?\./.test(pattern)))
}

function isInNetwork(address: string, network: string): boolean {
  const version = isIP(address)
  const addressBits = version === 4 ? 32 : 128
  const [first = '', bits = String(addressBits)] = network.split('/')
  if (isIP(first) !== version || !/^\d+$/.test(bits) || Number(bits) > addressBits) return false
  const family = version === 4 ? 'ipv4' : 'ipv6'
  const list = new BlockList()
  list.addSubnet(first, Number(bits), family)
  return list.check(address, family)
}
