import { decodeText } from '../core/text/decodeText'
import { grantVariables } from './access/groupGrants'
import { prometheusVariables } from './clusters/prometheusSettings'
import { type Environment, readText } from './environment'
import type { FileContents } from './file/namedFile'
import { nearestName } from './file/nearestName'

const prefix = 'ETCDSCOPE_'

// biome-ignore format: One name per line would make the list hard to scan.
const settings = [
  'ALLOW_PRIVATE_TARGETS', 'BASE_PATH', 'CLUSTER', 'COMMAND_CONTEXT', 'CONFIG', 'DEMO', 'DEMO_SEED', 'ETCD_QUOTA',
  'EXCLUDE', 'EXCLUDE_NAMESPACES', 'EXTERNAL_URL', 'FINGERPRINT_KEY', 'FINGERPRINT_KEY_FILE', 'INCLUDE', 'INSECURE',
  'IN_CLUSTER', 'KUBECONFIG', 'KUBE_CONTEXT', 'LABELS', 'LOG', 'NAMESPACES', 'NO_OPEN', 'OIDC_CLIENT_AUTH_METHOD',
  'OIDC_CLIENT_ID', 'OIDC_CLIENT_SECRET', 'OIDC_GROUPS_CLAIM', 'OIDC_ISSUER', 'OIDC_SCOPES', 'ROLE', 'SECRET_KEY',
  'SECRET_KEY_FILE', 'SIGN_IN', 'TLS_CERT_FILE', 'TLS_KEY_FILE', 'TOKEN', 'TRUSTED_PROXIES', 'URL',
]
const known = [...settings.map((name) => prefix + name), ...grantVariables, ...prometheusVariables]
/** Users add the prefix to these by analogy. */
const withoutPrefix = ['HOST', 'PORT', 'DATABASE_URL', 'ETCD_BIN', 'ETCDCTL_ENDPOINTS']

/** etcdscope sets these for its own child processes, and its scripts and tests use those with `TEST_`. */
const internal = /^ETCDSCOPE_(AS_OF|COPY_FROM|COPY_TO|DEMO_DIR|TEST_.*)$/
/** Kubernetes sets these for each Service whose name starts with `etcdscope`. */
const ofService = /_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?)$/
const isServiceUrl = (name: string, value: string) => name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value)

/** Returns a warning for each `ETCDSCOPE_` variable that has no effect. `files` are those that the settings were read from. */
export function unknownVariableWarnings(env: Environment, files: FileContents): string[] {
  const unknown = Object.keys(env).filter((name) => {
    const value = name.startsWith(prefix) ? readText(env, name) : null
    if (value === null || known.includes(name) || internal.test(name)) return false
    return !ofService.test(name) && !isServiceUrl(name, value) && !isNamedIn(files, name)
  })
  return unknown.sort().map((name) => {
    const nearest = nearestVariable(name)
    return `${name} is not a setting of etcdscope, and is ignored.${nearest === null ? '' : ` Did you mean ${nearest}?`}`
  })
}

/** A setting such as `passwordEnv` can name any variable. */
const isNamedIn = (files: FileContents, name: string) =>
  [...files.values()].some((bytes) => {
    const text = bytes && decodeText(bytes)
    return text !== null && 'value' in text && text.value.split(/\W+/).includes(name)
  })

/** The prefix is left out of the comparison, because its length would make short names look alike. */
function nearestVariable(name: string): string | null {
  const bare = (one: string) => one.replace(/^(ETCDSCOPE|ETCDCTL)_/, '')
  const candidates = [...known, ...withoutPrefix]
  const nearest = nearestName(bare(name), candidates.map(bare))
  return candidates.find((one) => bare(one) === nearest) ?? null
}
