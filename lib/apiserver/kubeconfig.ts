import { isIP } from 'node:net'
import { dirname, isAbsolute, join } from 'node:path'
import type { KubeConfig } from '@kubernetes/client-node'
import { parse } from 'yaml'
import { readTextFile } from '../config/file/namedFile'
import type { KubernetesSettings } from '../config/settings'
import { AppError } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { type TlsIdentity, tlsIdentity } from '../core/outbound/tlsIdentity'

export interface KubeCredentials {
  readonly config: KubeConfig
  /** The credential plugin, if there is one. */
  readonly exec: JsonObject | null
  /** Impersonation headers. */
  readonly headers: Readonly<Record<string, string | string[]>>
  /** Set if `tls-server-name` is an IP address. */
  readonly tls?: TlsIdentity
}

/**
 * Loads a cluster's credentials with the Kubernetes client library: certificates, tokens, token files, OIDC, proxies
 * and in-cluster accounts. They are reloaded whenever they are rejected, because files and plugin tokens rotate.
 */
export async function loadLogin(settings: KubernetesSettings): Promise<KubeCredentials> {
  // The library uses 70 MB, so it is loaded only if a cluster needs it.
  const { KubeConfig: Loaded } = await import('./credentialLibrary')
  const config = new Loaded()
  if (settings.kubeconfig === null) {
    config.loadFromCluster(settings.accountRoot)
    return { config, exec: null, headers: {} }
  }
  // Equivalent to the library's file loader, but supports the same encodings as other configuration files.
  const text = readTextFile({ subject: 'The kubeconfig', path: settings.kubeconfig }, '.')
  config.loadFromString(text)
  config.makePathsAbsolute(dirname(settings.kubeconfig))
  if (settings.context !== null) config.setCurrentContext(settings.context)
  if (!config.getCurrentCluster()) {
    throw new AppError('UNAUTHENTICATED', `${settings.kubeconfig} no longer has the context ${config.currentContext}.`)
  }
  return completeLogin(config, settings.kubeconfig, text)
}

/** Adds the settings that kubectl supports and the library ignores. */
function completeLogin(config: KubeConfig, file: string, text: string): KubeCredentials {
  const document = parse(text, { maxAliasCount: 50 }) as unknown
  const entries = isJsonObject(document) && Array.isArray(document.users) ? document.users.filter(isJsonObject) : []
  const current = config.getCurrentUser()
  const found = entries.find(({ name }) => name === current?.name)?.user
  const entry = isJsonObject(found) ? found : {}
  const exec = isJsonObject(current?.exec) ? completeExec(current.exec, config, dirname(file)) : null
  config.users = config.users.map((user) => {
    if (user.name !== current?.name) return user
    // Prefer `tokenFile` to `token`, because the file is more current. Trim the token, because a header cannot contain
    // a line break.
    const token =
      typeof entry.tokenFile === 'string'
        ? readTextFile({ subject: 'The token file', path: entry.tokenFile }, dirname(file)).trim()
        : user.token?.trim()
    return { ...user, exec: undefined, ...(token === undefined ? {} : { token }) }
  })
  const serverName = config.getCurrentCluster()?.tlsServerName ?? ''
  if (!isIP(serverName)) return { config, exec, headers: impersonationOf(entry) }
  // `tlsServerName` is removed, because the library would send the IP address as the TLS server name.
  config.clusters = config.clusters.map(({ tlsServerName: _, ...cluster }) => cluster)
  return { config, exec, headers: impersonationOf(entry), tls: tlsIdentity(serverName) }
}

/** Builds the impersonation headers that the library omits. Omitting the groups would lose their permissions. */
function impersonationOf(entry: JsonObject): KubeCredentials['headers'] {
  const groups = Array.isArray(entry['as-groups']) ? entry['as-groups'].map(String) : []
  const extra = isJsonObject(entry['as-user-extra']) ? Object.entries(entry['as-user-extra']) : []
  return {
    ...(groups.length === 0 ? {} : { 'Impersonate-Group': groups }),
    ...(typeof entry['as-uid'] === 'string' ? { 'Impersonate-Uid': entry['as-uid'] } : {}),
    ...Object.fromEntries(
      extra.map(([name, values]) => [
        `Impersonate-Extra-${encodeURIComponent(name)}`,
        (Array.isArray(values) ? values : [values]).map(String),
      ]),
    ),
  }
}

/** Sets KUBERNETES_EXEC_INFO for the plugin, and resolves a relative command against the kubeconfig's directory. */
function completeExec(exec: JsonObject, config: KubeConfig, folder: string): JsonObject {
  const command = String(exec.command ?? '')
  const cluster = config.getCurrentCluster()
  const info = {
    apiVersion: exec.apiVersion,
    kind: 'ExecCredential',
    spec: {
      interactive: false,
      ...(exec.provideClusterInfo === true && cluster !== null
        ? {
            cluster: {
              server: cluster.server,
              'certificate-authority-data': caDataOf(cluster, folder),
              'tls-server-name': cluster.tlsServerName,
              'insecure-skip-tls-verify': cluster.skipTLSVerify,
            },
          }
        : {}),
    },
  }
  const given = Array.isArray(exec.env) ? exec.env : []
  return {
    ...exec,
    command: command.includes('/') && !isAbsolute(command) ? join(folder, command) : command,
    env: [...given, { name: 'KUBERNETES_EXEC_INFO', value: JSON.stringify(info) }],
  }
}

/** Plugins receive the CA certificate inline, even if the kubeconfig refers to a file. */
function caDataOf({ caData, caFile }: { caData?: string; caFile?: string }, folder: string): string | undefined {
  if (caData || !caFile) return caData
  return Buffer.from(readTextFile({ subject: 'The certificate authority', path: caFile }, folder)).toString('base64')
}
