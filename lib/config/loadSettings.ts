import { dirname, join } from 'node:path'
import { isLoopback } from '../core/system/loopback'
import { configAccess } from './access/configAccess'
import { configAlerts } from './alerts/configAlerts'
import { badSetting } from './badSetting'
import { clusterDefaults, clusterNamePattern, clusterNameRule } from './clusters/clusterDefaults'
import { withoutSharedContexts } from './clusters/commandContext'
import { configClusters } from './clusters/configClusters'
import { environmentLabels } from './clusters/environmentLabels'
import { etcdctlCluster } from './clusters/etcdctlCluster'
import { kubernetesSource } from './clusters/kubernetesSource'
import { environmentPrometheus, prometheusVariable } from './clusters/prometheusSettings'
import { savedClusters, savedClustersPath } from './clusters/savedClusters'
import { environmentScope } from './clusters/scopeSettings'
import { type Environment, readChoice, readFlag, readText } from './environment'
import { type ReadConfig, readConfig } from './file/configFile'
import { localPath, namedFileExists, readTextFile } from './file/namedFile'
import { resolveDatabaseUrl } from './server/databaseUrl'
import { externalAddress, isRemotelyReachable } from './server/externalAddress'
import { checkHost, checkPort, defaultHost, defaultPort, listenerUrl } from './server/listenAddress'
import { fingerprintKey, secretKeys } from './server/secretKeys'
import { serverTls } from './server/serverTls'
import type { ClusterSettings, KubernetesSettings, Settings } from './settings'
import { retentionNotes, withSharedSettings } from './sharedSettings'

const roles = ['all', 'web', 'collector'] as const

/**
 * Loads the settings from the environment and the optional YAML file in ETCDSCOPE_CONFIG. The environment takes
 * precedence. Without a file or a cluster, the demo runs. Throws BAD_SETTING for the first invalid setting, without
 * quoting credentials.
 */
export function loadSettings(
  env: Environment,
  options: { cwd: string; defaultDatabase?: string; runsElsewhere?: boolean; listeningPort?: number | undefined },
): Settings {
  const { cwd, defaultDatabase = join(cwd, 'data', 'etcdscope.db') } = options
  const configPath = readText(env, 'ETCDSCOPE_CONFIG')
  const config = configPath === null ? null : readConfigAt(configPath, cwd)
  const content = config?.content
  const insecure = readFlag(env, 'ETCDSCOPE_INSECURE')
  const demo = readFlag(env, 'ETCDSCOPE_DEMO')

  const hostText = readText(env, 'HOST')
  const portText = readText(env, 'PORT')
  const urlText = readText(env, 'DATABASE_URL')
  const configFolder = configPath === null ? cwd : dirname(localPath(configPath, cwd))
  const clusters = demo
    ? []
    : findClusters(env, config, { cwd, folder: configFolder, runsElsewhere: options.runsElsewhere === true })
  const dataDir = dirname(defaultDatabase)
  const database =
    urlText === null && content?.databaseUrl !== undefined
      ? resolveDatabaseUrl(config?.where(['databaseUrl']) ?? 'databaseUrl', content.databaseUrl, {
          cwd: configFolder,
          dataDir,
        })
      : urlText === null
        ? { databaseUrl: `file:${defaultDatabase}`, dataDir }
        : resolveDatabaseUrl('DATABASE_URL', urlText, { cwd, dataDir })
  const host = checkHost(
    hostText === null && content?.host !== undefined ? (config?.where(['host']) ?? 'host') : 'HOST',
    hostText ?? content?.host ?? defaultHost,
  )
  const port = portText === null ? (content?.port ?? defaultPort) : checkPort('PORT', portText)
  const external = externalAddress(env, config)
  const tls = serverTls(env, config, { cwd, folder: configFolder })
  // A process without a web server never learns what port 0 stands for, so it assumes the default port.
  const linkPort = options.listeningPort ?? (port === 0 ? defaultPort : port)
  const ownUrl = external.externalUrls[0] ?? listenerUrl({ host, port: linkPort, tls })
  // If remote access is enabled, the server must also accept requests for the URL that notifications link to.
  const alertLinkUrl = insecure || !isLoopback(host) ? (content?.alerts?.externalUrl ?? null) : null
  const saved = demo || config !== null ? null : savedClusters(database.dataDir, env)
  const twice = saved?.find(({ name }) => name === clusters[0]?.name)
  if (twice !== undefined) {
    throw badSetting(
      'ETCDSCOPE_CLUSTER',
      `A saved cluster is named ${twice.name}. Set ETCDSCOPE_CLUSTER to another name.`,
    )
  }
  // The demo gets its own database if the default one belongs to saved clusters.
  const isDemoApart =
    demo && database.databaseUrl === `file:${defaultDatabase}` && namedFileExists(savedClustersPath(dataDir))
  const notes = demo || config === null ? [] : retentionNotes(config)
  return {
    ...(notes.length > 0 && { notes }),
    clusters: withoutSharedContexts([...clusters, ...(saved ?? [])]),
    demo: demo || (config === null && saved === null && clusters.length === 0),
    alerts: configAlerts(config, { env, folder: configFolder, ownUrl }),
    access: configAccess(config, {
      env,
      folder: configFolder,
      trustedProxies: external.trustedProxies,
      isRemotelyReachable: isRemotelyReachable({ host, ...external }),
      insecure,
    }),
    host,
    port,
    portGiven: portText !== null || content?.port !== undefined,
    insecure,
    tls,
    externalUrls: [...external.externalUrls, ...(alertLinkUrl === null ? [] : [alertLinkUrl])],
    trustedProxies: external.trustedProxies,
    secretKeys: secretKeys(config, { env, cwd, folder: configFolder }),
    fingerprintKey: fingerprintKey(env, cwd),
    role: readChoice(env, 'ETCDSCOPE_ROLE', roles) ?? content?.role ?? 'all',
    ...database,
    ...(isDemoApart && {
      databaseUrl: `file:${join(dataDir, 'demo.db')}`,
      savedClustersDatabaseUrl: database.databaseUrl,
    }),
  }
}

function findClusters(
  env: Environment,
  config: ReadConfig | null,
  { cwd, ...context }: { cwd: string; folder: string; runsElsewhere: boolean },
): readonly ClusterSettings[] {
  if (config === null) return environmentClusters(env, cwd)
  const listed = config.content.clusters
  const variable = clusterVariables.find((name) => readText(env, name) !== null)
  if (listed !== undefined && listed.length > 0 && variable !== undefined) {
    throw badSetting(
      'ETCDSCOPE_CONFIG',
      `ETCDSCOPE_CONFIG and ${variable} both define clusters. Unset ${variable}, or remove clusters from the file.`,
    )
  }
  const isInFile = listed !== undefined && variable === undefined
  // Silently ignoring the scope variables would record keys that the user meant to leave out.
  if (isInFile && environmentScope(env) !== undefined) {
    throw badSetting(
      'ETCDSCOPE_CONFIG',
      'The scope variables, such as ETCDSCOPE_EXCLUDE, do not apply to clusters in ETCDSCOPE_CONFIG. Set scope in the file instead.',
    )
  }
  const ignored = isInFile ? prometheusVariable(env) : undefined
  if (ignored !== undefined) {
    throw badSetting(
      ignored,
      `${ignored} does not apply to clusters in ETCDSCOPE_CONFIG. Set prometheus in the file instead.`,
    )
  }
  if (isInFile && readText(env, 'ETCDSCOPE_COMMAND_CONTEXT') !== null) {
    throw badSetting(
      'ETCDSCOPE_COMMAND_CONTEXT',
      'ETCDSCOPE_COMMAND_CONTEXT does not apply to clusters in ETCDSCOPE_CONFIG. Set commandContext in the file instead.',
    )
  }
  const clusters = isInFile ? configClusters(config, { env, ...context }) : environmentClusters(env, cwd)
  // Require `clusters` unless the environment defines one. Otherwise, a truncated file would remove all clusters.
  if (listed === undefined && clusters.length === 0) {
    const at = config.where(['clusters'])
    throw badSetting(
      at,
      `${at} is missing. List the clusters, or set ETCDCTL_ENDPOINTS. If you used etcdscope connect, copy them from clusters.yaml in the data directory.`,
    )
  }
  return withSharedSettings(clusters, config, context.folder)
}

const clusterVariables = ['ETCDCTL_ENDPOINTS', 'ETCDCTL_DISCOVERY_SRV', 'ETCDSCOPE_KUBECONFIG', 'ETCDSCOPE_IN_CLUSTER']

function environmentClusters(env: Environment, cwd: string): readonly ClusterSettings[] {
  const name = readText(env, 'ETCDSCOPE_CLUSTER') ?? clusterDefaults.name
  if (!clusterNamePattern.test(name)) {
    throw badSetting('ETCDSCOPE_CLUSTER', `ETCDSCOPE_CLUSTER must be ${clusterNameRule}.`)
  }
  const etcd = etcdctlCluster(env, name, cwd)
  const kubernetes = environmentKubernetes(env, cwd)
  const labels = environmentLabels(env)
  const scope = environmentScope(env)
  const commandContext = readText(env, 'ETCDSCOPE_COMMAND_CONTEXT') ?? undefined
  const needsCluster = etcd === null && kubernetes === null ? prometheusVariable(env) : undefined
  if (needsCluster !== undefined) {
    throw badSetting(needsCluster, `${needsCluster} is set without a cluster. Also set ETCDCTL_ENDPOINTS.`)
  }
  const prometheus = environmentPrometheus(env, { folder: cwd, hasEtcd: etcd !== null })
  if (kubernetes === null) return etcd === null ? [] : [{ ...etcd, labels, scope, prometheus, commandContext }]
  return [{ ...(etcd ?? clusterWithoutEtcd(name)), labels, scope, prometheus, commandContext, kubernetes }]
}

const kubernetesVariables = {
  kubeconfig: 'ETCDSCOPE_KUBECONFIG',
  context: 'ETCDSCOPE_KUBE_CONTEXT',
  inCluster: 'ETCDSCOPE_IN_CLUSTER',
  etcdQuota: 'ETCDSCOPE_ETCD_QUOTA',
} as const

/** KUBECONFIG is ignored on purpose. It is set for other work and may point to production. */
function environmentKubernetes(env: Environment, cwd: string): KubernetesSettings | null {
  const kubeconfig = readText(env, kubernetesVariables.kubeconfig)
  const context = readText(env, kubernetesVariables.context)
  const inCluster = readFlag(env, kubernetesVariables.inCluster)
  if (kubeconfig === null && context === null && !inCluster) return null
  const subject = (name: keyof typeof kubernetesVariables) => kubernetesVariables[name]
  const etcdQuota = readText(env, kubernetesVariables.etcdQuota)
  return kubernetesSource({ kubeconfig, context, inCluster, etcdQuota, subject }, { env, folder: cwd })
}

function clusterWithoutEtcd(name: string): ClusterSettings {
  const { statusIntervalMs, metricsIntervalMs, hashIntervalMs, kubernetesPrefixes } = clusterDefaults
  return {
    name,
    endpoints: [],
    tls: null,
    auth: null,
    metricsUrls: [],
    statusIntervalMs,
    metricsIntervalMs,
    hashIntervalMs,
    kubernetesPrefixes,
    demo: false,
  }
}

function readConfigAt(path: string, cwd: string): ReadConfig {
  return readConfig(path, readTextFile({ subject: 'ETCDSCOPE_CONFIG', path }, cwd))
}
