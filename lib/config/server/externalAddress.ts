import { isLoopback } from '../../core/system/loopback'
import { isValidProxyEntry } from '../../http/forwardedHeaders'
import { badSetting } from '../badSetting'
import { parseBasePath } from '../basePathSetting'
import { type Environment, readText } from '../environment'
import type { ReadConfig } from '../file/configFile'
import type { Settings } from '../settings'

const urlVariable = 'ETCDSCOPE_EXTERNAL_URL'
const proxiesVariable = 'ETCDSCOPE_TRUSTED_PROXIES'

export interface ExternalAddress {
  /** The web UI's URLs without a trailing slash, such as `https://tools.example/etcdscope`. Links use the first. */
  readonly externalUrls: readonly string[]
  /** The addresses and networks whose `X-Forwarded-*` headers are trusted. */
  readonly trustedProxies: readonly string[]
}

/** Reads the external URLs and trusted proxies. The environment takes precedence over the file. */
export function externalAddress(env: Environment, config: ReadConfig | null): ExternalAddress {
  const urls = entries(env, urlVariable, config, 'externalUrl')
  const proxies = entries(env, proxiesVariable, config, 'trustedProxies')
  return {
    externalUrls: urls.map(([input, subject]) => urlOf(input, subject)),
    trustedProxies: proxies.map(([input, subject]) => {
      if (isValidProxyEntry(input)) return input
      throw badSetting(subject, `${subject} must contain IP addresses or networks, such as 10.0.0.7 or 10.0.0.0/8.`)
    }),
  }
}

/** Returns each entry with the name of the setting that contains it. */
function entries(
  env: Environment,
  variable: string,
  config: ReadConfig | null,
  name: 'externalUrl' | 'trustedProxies',
): [typed: string, subject: string][] {
  const text = readText(env, variable)
  const split = (input: string) => input.split(/[\s,;]+/).filter((entry) => entry !== '')
  if (text !== null) return split(text).map((input) => [input, variable])
  const written = config?.content[name] ?? []
  return written.flatMap((input, index) =>
    split(input).map((one): [string, string] => [one, config?.where([name, index]) ?? name]),
  )
}

function urlOf(input: string, subject: string): string {
  const written = /^https?:\/\//i.test(input) ? input : `https://${input}`
  const url = URL.canParse(written) ? new URL(written) : null
  if (url === null || url.hostname === '' || url.username !== '' || url.search !== '' || url.hash !== '') {
    throw badSetting(subject, `${subject} must be a URL such as https://etcdscope.example.`)
  }
  return `${url.origin}${parseBasePath(url.pathname, subject)}`
}

/** A proxy on this machine makes even a loopback address reachable from other machines. */
export function isRemotelyReachable({
  host,
  trustedProxies,
  externalUrls,
}: Pick<Settings, 'host' | 'trustedProxies' | 'externalUrls'>): boolean {
  return (
    !isLoopback(host) || trustedProxies.length > 0 || externalUrls.some((url) => !isLoopback(new URL(url).hostname))
  )
}
