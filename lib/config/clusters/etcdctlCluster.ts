import { readDuration } from '../../core/parse/quantity'
import { badSetting } from '../badSetting'
import { type Environment, readFlag, readText } from '../environment'
import type { NamedFile } from '../file/namedFile'
import { readTls } from '../file/tlsFiles'
import type { ClusterSettings, DiscoverySettings } from '../settings'
import { clusterDefaults, etcdctlDefaultEndpoint, timeoutSettingBoundsMs } from './clusterDefaults'
import { normaliseEndpoints } from './endpoints'

/** Setting any of these defines a cluster: the one that etcdctl would connect to in the same shell. */
const clusterVariables = [
  'ETCDCTL_ENDPOINTS',
  'ETCDCTL_DISCOVERY_SRV',
  'ETCDCTL_CACERT',
  'ETCDCTL_CERT',
  'ETCDCTL_KEY',
  'ETCDCTL_USER',
  'ETCDCTL_PASSWORD',
] as const

/** Returns the cluster that the `ETCDCTL_*` variables define, or null if none of `clusterVariables` is set. */
export function etcdctlCluster(env: Environment, name: string, cwd: string): ClusterSettings | null {
  if (clusterVariables.every((variable) => readText(env, variable) === null)) return null
  const skipVerify = readFlag(env, 'ETCDCTL_INSECURE_SKIP_TLS_VERIFY')
  const ca = namedFile(env, 'ETCDCTL_CACERT', 'ETCDCTL_CA_FILE')
  const cert = namedFile(env, 'ETCDCTL_CERT', 'ETCDCTL_CERT_FILE')
  const key = namedFile(env, 'ETCDCTL_KEY', 'ETCDCTL_KEY_FILE')
  // ETCDCTL_INSECURE_TRANSPORT=false forces TLS. etcdctl's default, "true", only means that TLS is optional.
  const isForced = readText(env, 'ETCDCTL_INSECURE_TRANSPORT') !== null && !readFlag(env, 'ETCDCTL_INSECURE_TRANSPORT')
  const tlsGiven = ca !== null || cert !== null || key !== null || skipVerify || isForced
  const discovery = discoveryOf(env)
  const written = readText(env, 'ETCDCTL_ENDPOINTS') ?? etcdctlDefaultEndpoint
  const endpoints = discovery === null ? normaliseEndpoints('ETCDCTL_ENDPOINTS', [written], tlsGiven) : []
  const encrypted = discovery !== null || endpoints.some((endpoint) => endpoint.startsWith('https:'))
  if (!encrypted && (ca !== null || cert !== null)) {
    throw badSetting(
      'ETCDCTL_ENDPOINTS',
      'ETCDCTL_ENDPOINTS uses http://, but ETCDCTL_CACERT or ETCDCTL_CERT is set. Use https:// or omit the scheme.',
    )
  }
  const serverName = discovery?.onlySecure === true ? discovery.domain : null
  return {
    name,
    endpoints,
    discovery,
    tls: encrypted ? readTls({ ca, cert, key, serverName, insecureSkipVerify: skipVerify }, cwd) : null,
    auth: etcdctlAuth(env),
    metricsUrls: [],
    statusIntervalMs: clusterDefaults.statusIntervalMs,
    metricsIntervalMs: clusterDefaults.metricsIntervalMs,
    hashIntervalMs: clusterDefaults.hashIntervalMs,
    responseTimeoutMs: commandTimeoutMs(env),
    kubernetesPrefixes: clusterDefaults.kubernetesPrefixes,
    demo: false,
  }
}

/** etcdctl's command timeout is used as the response timeout of members. */
function commandTimeoutMs(env: Environment): number | undefined {
  const variable = 'ETCDCTL_COMMAND_TIMEOUT'
  const written = readText(env, variable)
  if (written === null) return undefined
  const read = readDuration(written)
  if ('fault' in read) throw badSetting(variable, `${variable} ${read.fault}.`)
  // Users also raise this timeout for slow etcdctl commands, so a value out of bounds is clamped, not rejected.
  return Math.round(Math.min(timeoutSettingBoundsMs.max, Math.max(timeoutSettingBoundsMs.min, read.value)))
}

/** As in etcdctl, the discovery domain takes precedence over ETCDCTL_ENDPOINTS. */
function discoveryOf(env: Environment): DiscoverySettings | null {
  const domain = readText(env, 'ETCDCTL_DISCOVERY_SRV')
  if (domain === null) return null
  const insecure = readText(env, 'ETCDCTL_INSECURE_DISCOVERY') === null || readFlag(env, 'ETCDCTL_INSECURE_DISCOVERY')
  const name = readText(env, 'ETCDCTL_DISCOVERY_SRV_NAME')
  return { domain, name, onlySecure: !insecure, subject: 'ETCDCTL_DISCOVERY_SRV' }
}

/** Reads a path from the first variable that is set. The second is the etcdctl v2 name, which is still common. */
function namedFile(env: Environment, ...names: readonly [string, string]): NamedFile | null {
  const subject = names.find((variable) => readText(env, variable) !== null)
  return subject === undefined ? null : { subject, path: readText(env, subject) ?? '' }
}

/**
 * Reads ETCDCTL_USER (`user` or `user:password`) and ETCDCTL_PASSWORD. A missing password is an error, because
 * etcdscope cannot prompt for it as etcdctl does.
 */
function etcdctlAuth(env: Environment): ClusterSettings['auth'] {
  const written = readText(env, 'ETCDCTL_USER')
  // The password is not trimmed, because surrounding spaces may be part of it.
  const given = env.ETCDCTL_PASSWORD ?? ''
  if (written === null) {
    if (given === '') return null
    throw badSetting('ETCDCTL_PASSWORD', 'ETCDCTL_PASSWORD is set without ETCDCTL_USER.')
  }
  const colon = written.indexOf(':')
  const user = colon === -1 ? written : written.slice(0, colon)
  const password = given !== '' ? given : colon === -1 ? '' : written.slice(colon + 1)
  if (user === '') throw badSetting('ETCDCTL_USER', 'ETCDCTL_USER has no user before the colon.')
  if (password === '') {
    throw badSetting('ETCDCTL_USER', 'ETCDCTL_USER names a user without a password; set ETCDCTL_PASSWORD.')
  }
  return { user, password }
}
