import { readDuration } from '../../core/parse/quantity'
import { dayMs } from '../../core/time/lengths'
import { badSetting } from '../badSetting'
import { type Environment, readText } from '../environment'
import { readSecretFile } from '../file/namedFile'
import { reloading } from '../file/reloading'
import { readTls } from '../file/tlsFiles'
import { type ConfigPrometheus, prometheusLabelPattern } from '../schema/prometheusSchema'
import type { KubernetesSettings, PrometheusSettings } from '../settings'

const defaultBackfillMs = 7 * dayMs
const maxBackfillMs = 400 * dayMs

type Key = keyof ConfigPrometheus
/** Names a setting in an error. */
type Where = (key: Key) => string

/** Checks `clusters[].prometheus` and reads its files. Errors never quote a URL or a credential. */
export function prometheusOf(
  written: ConfigPrometheus,
  where: Where,
  { folder, hasEtcd, kubernetes }: { folder: string; hasEtcd: boolean; kubernetes?: KubernetesSettings | null },
): PrometheusSettings {
  const invalid = (key: Key, rule: string) => badSetting(where(key), `${where(key)} ${rule}.`)
  const { user, tenant, service, match = {} } = written
  const direct = keys.find((key) => key !== 'match' && key !== 'backfill' && written[key] !== undefined)
  if (service && direct) throw invalid(direct, 'cannot be set with service')
  if (service && !kubernetes) throw invalid('service', "needs the cluster's kubernetes setting")
  if (!service && written.url === undefined) throw invalid('url', 'is missing. Set url or service')
  const url = service
    ? `/api/v1/namespaces/${service.replace('/', '/services/')}/proxy`
    : baseUrlOf(written.url ?? '', (rule) => invalid('url', rule))
  const [secretKey, second] = (['token', 'tokenFile', 'password', 'passwordFile'] as const).filter(
    (key) => written[key] !== undefined,
  )
  if (secretKey !== undefined && second !== undefined) throw invalid(second, `cannot be set with ${where(secretKey)}`)
  const isBasic = secretKey === 'password' || secretKey === 'passwordFile'
  if (isBasic !== (user !== undefined)) throw invalid('user', 'and a password must be set together')
  if (tenant !== undefined && !/^[ -~]+$/.test(tenant)) throw invalid('tenant', 'must be one line of ASCII text')
  if (!hasEtcd && Object.keys(match).length === 0) {
    throw invalid('match', 'is required without etcd endpoints. Name a label of the members, such as job=kube-etcd')
  }
  const authorization = reloading(() => {
    if (secretKey === undefined) return null
    const given = written[secretKey] ?? ''
    const secret = secretKey.endsWith('File')
      ? readSecretFile({ subject: where(secretKey), path: given }, folder)
      : given
    if (isBasic) return `Basic ${Buffer.from(`${user}:${secret}`).toString('base64')}`
    const token = secret.trim().replace(/^Bearer\s+/i, '')
    if (!/^[!-~]+$/.test(token)) throw invalid(secretKey, 'must contain one token, without spaces or line breaks')
    return `Bearer ${token}`
  })
  const [ca = null, cert = null, key = null] = (['caFile', 'certFile', 'keyFile'] as const).map((name) => {
    const path = written[name]
    if (path !== undefined && url.startsWith('http:')) throw invalid(name, 'is set although the URL uses http://')
    return path === undefined ? null : { subject: where(name), path }
  })
  const backfill =
    written.backfill?.trim() === '0' ? { value: 0 } : readDuration(written.backfill ?? `${defaultBackfillMs}ms`)
  if ('fault' in backfill || backfill.value > maxBackfillMs) {
    throw invalid('backfill', 'must be a duration of at most 400d, such as 30d, or 0')
  }
  return {
    url,
    ...(service && kubernetes && { apiServer: kubernetes }),
    match,
    backfillMs: Math.round(backfill.value),
    headers: tenant === undefined ? {} : { [written.tenantHeader ?? 'X-Scope-OrgID']: tenant },
    get authorization() {
      return authorization().value
    },
    credentialFile: written.tokenFile ?? written.passwordFile,
    tls: readTls({ ca, cert, key, serverName: null, insecureSkipVerify: false }, folder),
  }
}

/** Also accepts a URL without a scheme, or one that was copied from the query page or the API. */
function baseUrlOf(written: string, invalid: (rule: string) => Error): string {
  const text = written.includes('://') ? written.trim() : `http://${written.trim()}`
  if (text.replace(/\?.*/, '').includes('@')) {
    throw invalid('must not contain credentials. Set the user and the password separately')
  }
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    throw invalid('must be an http:// or https:// URL, such as http://prometheus:9090')
  }
  return url.origin + url.pathname.replace(/(\/(api\/v1(\/query(_range)?)?|graph|query))?\/*$/, '')
}

const keys = [
  'url',
  'match',
  'backfill',
  'token',
  'tokenFile',
  'user',
  'password',
  'passwordFile',
  'caFile',
  'certFile',
  'keyFile',
  'tenant',
] as const
const variableOf: Where = (key) => `ETCDSCOPE_PROMETHEUS_${key.replace(/[A-Z]/g, '_$&').toUpperCase()}`

export const prometheusVariables: readonly string[] = keys.map(variableOf)

export function prometheusVariable(env: Environment): string | undefined {
  return prometheusVariables.find((name) => readText(env, name) !== null)
}

/** Reads the `ETCDSCOPE_PROMETHEUS_*` variables, which are named after the keys in the configuration file. */
export function environmentPrometheus(
  env: Environment,
  context: { folder: string; hasEtcd: boolean },
): PrometheusSettings | undefined {
  const first = prometheusVariable(env)
  if (first === undefined) return undefined
  const written: { [K in (typeof keys)[number]]?: string | undefined } = {}
  for (const key of keys) written[key] = readText(env, variableOf(key)) ?? undefined
  const { url, match = '' } = written
  if (url === undefined) throw badSetting(first, `${first} is set without ${variableOf('url')}.`)
  return prometheusOf({ ...written, url, match: labelsOf(match) }, variableOf, context)
}

/** Parses `job=etcd,cluster=prod`, and the same with the braces and quotes of a PromQL selector. */
function labelsOf(text: string): Record<string, string> {
  const parts = text.replace(/^\{|\}$/g, '').split(',')
  return Object.fromEntries(
    parts
      .filter((part) => part.trim() !== '')
      .map((part) => {
        const [, name = '', , value = ''] = /^\s*([^=\s]+)\s*=(?![~=])\s*(["']?)(.+?)\2\s*$/.exec(part) ?? []
        if (prometheusLabelPattern.test(name)) return [name, value]
        const variable = variableOf('match')
        throw badSetting(variable, `${variable} must list exact label values, such as job=etcd,cluster=prod.`)
      }),
  )
}
