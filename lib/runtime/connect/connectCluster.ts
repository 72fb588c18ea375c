import { stringify } from 'yaml'
import type { PluginContext } from '../../apiserver'
import { pluginOf } from '../../apiserver/kubeconfig'
import { clusterNamePattern, clusterNameRule } from '../../config/clusters/clusterDefaults'
import { demoClusterName } from '../../config/clusters/demoCluster'
import type { KubeContext } from '../../config/clusters/mergedKubeconfig'
import type { Environment } from '../../config/environment'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import type { ConnectResponse } from '../../contract'
import { scopeText } from '../../core/cluster/recordingScope'
import { badRequest } from '../../core/errors'
import type { ClusterRow } from '../../store'
import { archivedNameOf } from './archivedNameOf'
import { clusterOfEntry, type EntryOptions } from './clusterOfEntry'
import { findEtcdSources } from './findEtcdSources'
import { isOtherCluster } from './isOtherCluster'
import { readSaved, savedWithContext, writeSaved } from './savedFile'
import { requestSignIn } from './signInRequests'
import { testConnection } from './testConnection'

export interface ConnectOptions extends EntryOptions {
  /** The default is derived from the context. */
  readonly name: string | undefined
  readonly dataDir: string
  /** True if a configuration file lists the clusters. It belongs to the user, so nothing is saved. */
  readonly isManaged: boolean
  /** The clusters that are already recorded. */
  readonly taken: readonly string[]
  /** A context without a name continues the history of one of these, if it leads to the same cluster. */
  readonly archived?: readonly ClusterRow[]
  readonly databaseUrl: string
  /** Whether the user has confirmed that the name's history continues with another cluster. */
  readonly otherCluster?: boolean | undefined
  readonly apiOnly?: boolean
  /** Shows the prompt of a credential plugin. */
  readonly terminal?: PluginContext['terminal']
}

/** Tests a connection and saves it. Rejects with the step that failed and its fix. */
export async function connectCluster(
  wanted: Omit<ConfigCluster, 'name'>,
  options: ConnectOptions,
): Promise<ConnectResponse> {
  const { dataDir, env, isManaged } = options
  const saved = isManaged ? [] : readSaved(dataDir)
  const chosen = chooseName(wanted, saved, options)
  const previous = saved.find((one) => one.name === chosen)
  // Connecting again keeps what the user has added to the entry, such as redaction rules.
  const { tls, name: _name, auth: _auth, endpoints: _endpoints, ...kept } = previous ?? { name: chosen }
  const scoped = (kept.scope || wanted.scope) && { scope: { ...kept.scope, ...wanted.scope } }
  const clusterNamed = (name: string) => clusterOfEntry({ name, ...wanted, ...scoped }, options)
  const tested = clusterNamed(chosen)
  const { failures, context } = await testConnection(tested, options.terminal)
  const archived = options.name === undefined && previous === undefined ? (options.archived ?? []) : []
  const name = (await archivedNameOf(tested, archived)) ?? chosen
  const cluster = clusterNamed(name)
  if (!isManaged && !options.otherCluster && (await isOtherCluster(cluster, options.databaseUrl, options.terminal)))
    throw otherClusterError(name, options)
  await requestSignIn(dataDir)
  const { kubernetes, endpoints, metricsUrls } = cluster
  const isDirect = endpoints.length > 0
  const sources = kubernetes && !isDirect && !options.apiOnly ? await findEtcdSources(kubernetes, cluster) : null
  const entry: ConfigCluster = { ...{ name }, ...sources?.settings, ...kept, ...wanted, ...scoped }
  // Metrics URLs that are kept from the last time still need their certificates.
  if (tls && !isDirect && !wanted.metricsUrls && kept.metricsUrls?.some((url) => /^\s*https:/i.test(url)))
    entry.tls = tls
  if (kubernetes) entry.kubernetes = { ...kept.kubernetes, ...wanted.kubernetes }
  // Another context can be another cluster, and commands must not go to the previous one.
  if (entry.kubernetes?.context !== kept.kubernetes?.context) delete entry.commandContext
  if (wanted.audit) entry.audit = { ...kept.audit, ...wanted.audit }
  if (isDirect || metricsUrls.length > 0) delete entry.metricsPods
  if (options.apiOnly) for (const key of ['metricsPods', 'logs', 'prometheus'] as const) delete entry[key]
  if (!isManaged) writeSaved(dataDir, name, entry)

  const data = ['history', isDirect ? 'members' : 'workloads', ...(sources?.found ?? [])]
  if (entry.audit?.logFile) data.push('audit log')
  const auth = entry.auth?.password === undefined ? entry.auth : { user: entry.auth.user, passwordEnv: 'ETCD_PASSWORD' }
  const limit = cluster.scope ? ` The scope is ${scopeText(cluster.scope)}.` : ''
  return {
    name,
    summary: `Connected to ${name} (${sources?.distribution ?? (isDirect ? 'etcd' : 'Kubernetes')}): ${data.join(', ')}.${limit}`,
    notes: [...failures, ...(sources?.notes ?? []), ...environmentNotes(context, env)],
    snippet: isManaged ? stringify({ clusters: [{ ...entry, auth }] }) : null,
  }
}

function otherClusterError(name: string, { origin }: ConnectOptions) {
  const found = `This is not the cluster that ${name} has been recording, or it was restored. Recording it as ${name} starts a new epoch in the same history, and opens an incident. To keep the histories apart, connect it under another name.`
  return origin === 'flags'
    ? badRequest('other-cluster', `${found} To continue, add --other-cluster.`)
    : badRequest('otherCluster', found)
}

/** The variables with which the common credential plugins choose an account. */
const accountVariable = /^(AWS|AZURE|AAD|CLOUDSDK|GOOGLE|TELEPORT|VAULT|OCI|OS|DIGITALOCEAN)_/

/** Variables are not saved, because they can be secrets. Without them, a plugin may sign in as someone else. */
function environmentNotes(context: KubeContext | null, env: Environment): string[] {
  const plugin = context && pluginOf(context)
  const names = Object.keys(env).filter((name) => accountVariable.test(name) && plugin && !(name in plugin.env))
  if (plugin === null || names.length === 0) return []
  return [
    `The credential plugin may depend on ${names.sort().join(', ')}. etcdscope runs it with the environment of the dashboard, so it may sign in as another user. Add what it needs to exec.env of ${plugin.owner}.`,
  ]
}

/** Only a name that the user chose can replace the connection of a saved cluster with a different one. */
function chooseName(
  { kubernetes }: Partial<ConfigCluster>,
  saved: readonly ConfigCluster[],
  { name, taken }: ConnectOptions,
): string {
  const used = new Set([demoClusterName, ...taken, ...saved.map((one) => one.name)])
  if (name === undefined && kubernetes?.context !== undefined) {
    const { context } = kubernetes
    const same = savedWithContext(saved, kubernetes)
    if (same !== undefined) return same.name
    // kubeadm names a context `user@cluster`, and EKS uses an ARN that ends in `cluster/NAME`.
    const base =
      context
        .replace(/^.*(@|:cluster\/)/, '')
        .replace(/[^\w.-]+/g, '-')
        .replace(/^[._-]+/, '')
        .slice(0, 58) || 'kubernetes'
    let free = base
    for (let count = 2; used.has(free); count++) free = `${base}-${count}`
    return free
  }
  if (name === undefined || !clusterNamePattern.test(name)) {
    throw badRequest('name', `The cluster needs a name of ${clusterNameRule} characters.`)
  }
  if (used.has(name) && !saved.some((one) => one.name === name)) {
    throw badRequest('name', `The name ${name} is already in use. Choose another one.`)
  }
  return name
}
