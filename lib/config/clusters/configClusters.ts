import { resolve } from 'node:path'
import { type Corrections, maxRetentionMs, minRetentionMs } from '../../contract'
import { prefixProblem } from '../../contract/history/correctedPrefixes'
import { readAge } from '../../core/parse/quantity'
import { badSetting } from '../badSetting'
import { boundedDurationMs } from '../durations'
import type { Environment } from '../environment'
import type { ReadConfig } from '../file/configFile'
import { type NamedFile, readSecretFile } from '../file/namedFile'
import { reloading } from '../file/reloading'
import { readTls } from '../file/tlsFiles'
import { secretOr, standInSecret } from '../file/withoutSecrets'
import type { ConfigCluster } from '../schema/clusterSchema'
import type { AuditSettings, ClusterSettings, DiscoverySettings, TlsSettings } from '../settings'
import { clusterDefaults, intervalBoundsMs, maxClusters, timeoutSettingBoundsMs } from './clusterDefaults'
import { normaliseEndpoints, normaliseMetricsUrl } from './endpoints'
import { kubernetesSource } from './kubernetesSource'
import { logSourcesOf } from './logSettings'
import { prometheusOf } from './prometheusSettings'
import { redactOf } from './redactSettings'
import { retentionOf } from './retentionSettings'
import { recordingScopeOf } from './scopeSettings'

interface ConfigContext {
  /** Skips the check for a Pod's service account. It is set when the file is only being validated. */
  readonly runsElsewhere?: boolean
  readonly isSaved?: boolean
  readonly env: Environment
  /** The directory of the configuration file, which is the base of relative paths. */
  readonly folder: string
}

/** Validates the clusters of the configuration file and reads the files that they refer to. */
export function configClusters(config: ReadConfig, configContext: ConfigContext): ClusterSettings[] {
  const { clusters = [] } = config.content
  if (clusters.length > maxClusters) {
    const at = config.where(['clusters'])
    throw badSetting(at, `${at} lists ${clusters.length} clusters. The maximum is ${maxClusters}.`)
  }
  const names = new Set<string>()
  return clusters.map((cluster, index) => {
    if (names.has(cluster.name)) {
      const at = config.where(['clusters', index, 'name'])
      throw badSetting(at, `${at} repeats the name "${cluster.name}". Cluster names must be unique.`)
    }
    names.add(cluster.name)
    return configCluster(cluster, (...path) => config.where(['clusters', index, ...path]), configContext)
  })
}

type Where = (...path: (string | number)[]) => string

function configCluster(cluster: ConfigCluster, where: Where, configContext: ConfigContext): ClusterSettings {
  const kubernetes = clusterKubernetes(cluster, where, configContext)
  const discovery = discoveryOf(cluster, where)
  if (cluster.endpoints === undefined && discovery === null && kubernetes === null) {
    throw badSetting(where('endpoints'), `${where('endpoints')} is missing. Set endpoints, discoverySrv or kubernetes.`)
  }
  const endpoints =
    cluster.endpoints === undefined
      ? []
      : normaliseEndpoints(where('endpoints'), cluster.endpoints, cluster.tls !== undefined)
  const metricsUrls = (cluster.metricsUrls ?? []).map((url, i) => normaliseMetricsUrl(where('metricsUrls', i), url))
  const encrypted = discovery !== null || [...endpoints, ...metricsUrls].some((url) => url.startsWith('https:'))
  if (!encrypted && cluster.tls !== undefined) {
    const why =
      endpoints.length === 0
        ? 'without endpoints or metrics URLs that use https://'
        : 'although the endpoints use http://'
    throw badSetting(where('tls'), `${where('tls')} is set ${why}.`)
  }
  const { metricsPods } = cluster
  if (metricsPods && (cluster.endpoints || discovery || cluster.metricsUrls)) {
    throw badSetting(where('metricsPods'), `${where('metricsPods')} cannot be set with endpoints or metricsUrls.`)
  }
  const kubernetesPrefixes = (cluster.kubernetesPrefixes ?? clusterDefaults.kubernetesPrefixes).map(withoutSlash)
  return {
    ...(configContext.isSaved && { isSaved: true }),
    origin: configContext.isSaved ? 'saved' : 'file',
    ...(metricsPods && { metricsPods: { ...metricsPods, namespace: metricsPods.namespace ?? 'kube-system' } }),
    name: cluster.name,
    labels: cluster.labels,
    commandContext: cluster.commandContext,
    endpoints,
    discovery,
    tls: encrypted ? clusterTls(cluster, where, configContext) : null,
    auth: clusterAuth(cluster, where, configContext),
    metricsUrls,
    prometheus:
      cluster.prometheus &&
      prometheusOf(cluster.prometheus, (key) => where('prometheus', key), {
        folder: configContext.folder,
        hasEtcd: endpoints.length > 0 || discovery !== null || metricsPods !== undefined,
        kubernetes,
      }),
    statusIntervalMs: interval(cluster, where, 'status') ?? clusterDefaults.statusIntervalMs,
    metricsIntervalMs: interval(cluster, where, 'metrics') ?? clusterDefaults.metricsIntervalMs,
    ...(cluster.intervals && {
      fixedIntervals: (['status', 'metrics', 'hash'] as const).filter(
        (name) => cluster.intervals?.[name] !== undefined,
      ),
    }),
    hashIntervalMs: interval(cluster, where, 'hash') ?? clusterDefaults.hashIntervalMs,
    ...(cluster.intervals?.commit !== undefined && { commitIntervalMs: interval(cluster, where, 'commit') ?? 0 }),
    responseTimeoutMs: responseTimeoutMs(cluster, where),
    kubernetesPrefixes,
    scope: recordingScopeOf(cluster.scope ?? {}, (list) => where('scope', list)),
    redact: redactOf(cluster, where),
    kubernetes,
    retention: retentionOf(cluster.retention, (name) => where('retention', name)) ?? undefined,
    audit: cluster.audit === undefined ? undefined : auditOf(cluster.audit, where, configContext),
    ...(cluster.automation && { automation: cluster.automation }),
    ...(cluster.corrections && { corrections: correctionsOf(cluster.corrections, kubernetesPrefixes, where) }),
    ...(cluster.peopleClients && { peopleClients: cluster.peopleClients }),
    ...(cluster.links && { links: cluster.links.map((link) => ({ ...link, for: link.for ?? 'workloads' })) }),
    ...(cluster.routine && { routine: cluster.routine }),
    ...(cluster.heartbeats && { heartbeats: cluster.heartbeats }),
    logs: logSourcesOf(cluster, (index) => where('logs', index), configContext.folder),
    keepLogsMs: keepMsOf(cluster.keepLogs, where('keepLogs')),
    demo: false,
  }
}

function correctionsOf(
  { automation = [], notConfiguration = [] }: NonNullable<ConfigCluster['corrections']>,
  kubernetesPrefixes: readonly string[],
  where: Where,
): Corrections {
  for (const [index, prefix] of notConfiguration.entries()) {
    const problem = prefixProblem(prefix, kubernetesPrefixes)
    const at = where('corrections', 'notConfiguration', index)
    if (problem !== null) throw badSetting(at, `${at} ${problem}.`)
  }
  return { automation, notConfiguration }
}

function auditOf(
  { logFile, keep, keepAuthors, addresses = 'whole' }: NonNullable<ConfigCluster['audit']>,
  where: Where,
  { folder }: ConfigContext,
): AuditSettings {
  const keepAuthorsMs = keepMsOf(keepAuthors, where('audit', 'keepAuthors'))
  // A request names its user too, so by default it is not kept longer than the author.
  const defaultKeepMs = Math.min(clusterDefaults.auditKeepMs, keepAuthorsMs ?? Number.POSITIVE_INFINITY)
  return {
    logFile: logFile === undefined ? null : resolve(folder, logFile),
    keepMs: keepMsOf(keep, where('audit', 'keep')) ?? defaultKeepMs,
    ...(keepAuthorsMs !== undefined && { keepAuthorsMs }),
    addresses,
  }
}

function keepMsOf(keep: ConfigCluster['keepLogs'], name: string): number | undefined {
  if (keep === undefined) return undefined
  const read = readAge(keep)
  const ms = ('value' in read && read.value) || 0
  if (ms >= minRetentionMs && ms <= maxRetentionMs) return Math.round(ms)
  throw badSetting(name, `${name} must be a duration from 1h to 100y, such as 90d.`)
}

function discoveryOf(cluster: ConfigCluster, where: Where): DiscoverySettings | null {
  const { discoverySrv, discoverySrvName = null, endpoints } = cluster
  const subject = where('discoverySrv')
  if (discoverySrv === undefined) {
    if (discoverySrvName === null) return null
    throw badSetting(subject, `${subject} is missing. It is required when discoverySrvName is set.`)
  }
  if (endpoints !== undefined) throw badSetting(subject, `${subject} and endpoints are mutually exclusive.`)
  return { domain: discoverySrv.trim(), name: discoverySrvName, onlySecure: false, subject }
}

function clusterKubernetes({ kubernetes }: ConfigCluster, where: Where, configContext: ConfigContext) {
  if (kubernetes === undefined) return null
  const { kubeconfig = null, context = null, inCluster = false, etcdQuota = null } = kubernetes
  const subject = (name: string) => where('kubernetes', name)
  return kubernetesSource({ kubeconfig, context, inCluster, etcdQuota, subject }, configContext)
}

/** Normalizes the prefix, so that `/registry` and `/registry/` are not treated as different prefixes. */
function withoutSlash(prefix: string): string {
  return prefix.length > 1 ? prefix.replace(/\/+$/, '') : prefix
}

function clusterTls(cluster: ConfigCluster, where: Where, configContext: ConfigContext): TlsSettings {
  const tls = cluster.tls ?? {}
  const file = (name: 'caFile' | 'certFile' | 'keyFile'): NamedFile | null => {
    const path = tls[name]
    return path === undefined ? null : { subject: where('tls', name), path }
  }
  return readTls(
    {
      ca: file('caFile'),
      cert: file('certFile'),
      key: file('keyFile'),
      serverName: tls.serverName ?? null,
      insecureSkipVerify: tls.insecureSkipVerify ?? false,
    },
    configContext.folder,
  )
}

function clusterAuth(cluster: ConfigCluster, where: Where, configContext: ConfigContext): ClusterSettings['auth'] {
  const auth = cluster.auth
  if (auth === undefined) return null
  const given = [auth.password, auth.passwordFile, auth.passwordEnv].filter((source) => source !== undefined)
  if (given.length !== 1) {
    const at = where('auth')
    throw badSetting(at, `${at} needs exactly one of password, passwordFile and passwordEnv.`)
  }
  const current = reloading(() => passwordOf(auth, where, configContext))
  return {
    user: auth.user,
    passwordFile: auth.passwordFile,
    get password() {
      return current().value
    },
    get reloadError() {
      return current().error
    },
  }
}

function passwordOf(auth: NonNullable<ConfigCluster['auth']>, where: Where, configContext: ConfigContext): string {
  if (auth.password !== undefined) return auth.password
  if (auth.passwordFile !== undefined) {
    return readSecretFile({ subject: where('auth', 'passwordFile'), path: auth.passwordFile }, configContext.folder)
  }
  const name = auth.passwordEnv ?? ''
  const password = secretOr(standInSecret, () => configContext.env[name] ?? '')
  if (password === '') {
    const at = where('auth', 'passwordEnv')
    throw badSetting(at, `${at} refers to the environment variable ${name}, which is not set.`)
  }
  return password
}

function responseTimeoutMs({ timeouts }: ConfigCluster, where: Where): number | undefined {
  if (timeouts?.answer === undefined) return undefined
  return boundedDurationMs(timeouts.answer, () => where('timeouts', 'answer'), timeoutSettingBoundsMs)
}

function interval(cluster: ConfigCluster, where: Where, name: 'status' | 'metrics' | 'hash' | 'commit'): number | null {
  const written = cluster.intervals?.[name]
  if (written === undefined) return null
  return boundedDurationMs(written, () => where('intervals', name), intervalBoundsMs[name])
}
