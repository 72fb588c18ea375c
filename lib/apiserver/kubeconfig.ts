import type { OutgoingHttpHeaders } from 'node:http'
import type { RequestOptions } from 'node:https'
import { isIP } from 'node:net'
import { dirname, resolve, sep } from 'node:path'
import { unescape as percentDecoded } from 'node:querystring'
import { createSecureContext, type SecureContext } from 'node:tls'
import {
  isEnabled,
  type KubeContext,
  type KubeEntry,
  skipsVerification,
  usesSystemCa,
} from '../config/clusters/mergedKubeconfig'
import { namedFileExists, readNamedFile, readTextFile } from '../config/file/namedFile'
import { AppError, systemErrorCode } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { bareHost } from '../core/outbound/proxyFor'
import { tlsIdentity } from '../core/outbound/tlsIdentity'
import { tunnelling } from '../core/outbound/tunnelling'
import { oidcTokenOf, permittedProviderOf } from './authProvider'
import type { Plugin, PluginCredential } from './execPlugin'
import { systemCertificates } from './systemCertificates'

/** The address of an API server, and the request options that reach it and authenticate to it. */
export interface Login {
  readonly server: string
  readonly options: Omit<RequestOptions, 'headers'> & {
    readonly headers?: OutgoingHttpHeaders
    secureContext?: SecureContext
  }
}

/** The library's dependencies take several MiB, so it is loaded only if a cluster needs it. */
const newConfig = async () => new (await import('./credentialLibrary')).KubeConfig()

export async function accountLogin(root: string | undefined): Promise<Login> {
  const [config, options] = [await newConfig(), {}]
  config.loadFromCluster(root)
  await config.applyToHTTPSOptions(options).catch(unusable('the service account of the Pod'))
  return { server: config.getCurrentCluster()?.server ?? '', options }
}

/** Reads the files of a context, which rotate. The client library adds the proxy and a cloud's `auth-provider`. */
export async function contextLogin(context: KubeContext, credential: PluginCredential | null): Promise<Login> {
  const { cluster, user, server: url } = context
  const server = url.origin + url.pathname.replace(/\/+$/, '')
  const serverName = textOf(cluster, 'tls-server-name') ?? bareHost(url.hostname)
  const base64 = (pem?: string | null) => (pem ? Buffer.from(pem).toString('base64') : undefined)
  const token = credential?.token ?? tokenOf(user) ?? oidcTokenOf(context)
  const config = await newConfig()
  config.loadFromClusterAndUser(
    {
      name: 'cluster',
      server,
      skipTLSVerify: url.protocol === 'http:' || skipsVerification(cluster),
      ...defined({
        caData: dataOf(cluster, 'certificate-authority'),
        // The library would send an IP address as the TLS server name.
        tlsServerName: isIP(serverName) ? undefined : serverName,
        // kubectl lets a SOCKS proxy resolve the server's name. The library does so only for socks5h.
        proxyUrl: textOf(cluster, 'proxy-url')?.replace(/^socks5:/, 'socks5h:'),
      }),
    },
    {
      name: 'user',
      ...defined({
        certData: base64(credential?.cert) ?? dataOf(user, 'client-certificate'),
        keyData: base64(credential?.key) ?? dataOf(user, 'client-key'),
        token,
        username: textOf(user, 'username') ?? (percentDecoded(url.username) || undefined),
        password: textOf(user, 'password') ?? percentDecoded(url.password),
        authProvider: token === undefined ? await permittedProviderOf(context) : undefined,
      }),
    },
  )
  // kubectl trusts any certificate that the kubeconfig gives, also an intermediate CA or the server's own.
  const options: Login['options'] = {
    ...tlsIdentity(serverName),
    allowPartialTrustChain: true,
    headers: impersonationOf(user?.fields ?? {}),
  }
  await config.applyToHTTPSOptions(options).catch(unusable(`${cluster.label} with ${user?.label ?? 'no user'}`))
  if (url.protocol === 'https:' && textOf(cluster, 'proxy-url') && typeof options.agent === 'object')
    tunnelling(options.agent)
  const ca = url.protocol === 'https:' && usesSystemCa(cluster) ? systemCertificates() : undefined
  try {
    const secureContext = createSecureContext({
      cert: options.cert,
      key: options.key,
      ca,
      allowPartialTrustChain: true,
    })
    // With the `ca` option, each connection would parse hundreds of certificates.
    if (ca !== undefined) options.secureContext = secureContext
  } catch (error) {
    unusable(`the client certificate and key of ${user?.label}`)(error)
  }
  return { server, options }
}

/** The library's messages are left out, because they can quote a credential. */
const unusable = (what: string) => (error: unknown) => {
  throw new AppError('UNAUTHENTICATED', `Cannot use ${what} (${systemErrorCode(error)}).`, { cause: error })
}

const defined = <T extends object>(fields: T) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))

const textOf = (entry: KubeEntry | null, name: string) => String(entry?.fields[name] ?? '') || undefined

/** Returns a certificate or key in base64, whether the entry contains it or names its file. */
function dataOf(entry: KubeEntry | null, name: string): string | undefined {
  const path = textOf(entry, name)
  if (entry === null || path === undefined) return textOf(entry, `${name}-data`)
  return readNamedFile({ subject: `In ${entry.label}, ${name}`, path }, dirname(entry.file)).toString('base64')
}

/** The file takes precedence, because it is more current. The token is trimmed, because a header has only one line. */
function tokenOf(user: KubeEntry | null): string | undefined {
  const [token, path] = [textOf(user, 'token')?.trim(), textOf(user, 'tokenFile') ?? textOf(user, 'token-file')]
  if (user === null || path === undefined) return token
  if (token && !namedFileExists(resolve(dirname(user.file), path))) return token
  return readTextFile({ subject: `In ${user.label}, tokenFile`, path }, dirname(user.file)).trim() || token
}

/** The library omits all of these but the user. Omitting the groups would lose their permissions. */
function impersonationOf(fields: JsonObject): Record<string, string[]> {
  const extra = isJsonObject(fields['as-user-extra']) ? Object.entries(fields['as-user-extra']) : []
  const headers = [
    ...Object.entries({ User: fields.as, Group: fields['as-groups'], Uid: fields['as-uid'] }),
    ...extra.map(([name, values]) => [`Extra-${encodeURIComponent(name)}`, values]),
  ]
  return Object.fromEntries(
    headers.flatMap(([name, value]) => (value ? [[`Impersonate-${name}`, [value].flat().map(String)]] : [])),
  )
}

/** Returns the credential plugin of a context. As in kubectl, a token, a password or a certificate replaces it. */
export function pluginOf({ cluster, user }: KubeContext): Plugin | null {
  const exec = user?.fields.exec
  const has = (name: string) => textOf(user, name) ?? textOf(user, `${name}-data`)
  if (user === null || !isJsonObject(exec)) return null
  if (has('token') || has('tokenFile') || has('username') || (has('client-certificate') && has('client-key')))
    return null
  const listOf = (value: unknown) => [value].flat().filter(isJsonObject)
  const command = String(exec.command ?? '')
  const clusterInfo = () => ({
    ...Object.fromEntries(['server', 'tls-server-name', 'proxy-url'].map((name) => [name, textOf(cluster, name)])),
    'insecure-skip-tls-verify': skipsVerification(cluster) || undefined,
    'disable-compression': isEnabled(cluster.fields['disable-compression']) || undefined,
    'certificate-authority-data': dataOf(cluster, 'certificate-authority'),
    config: listOf(cluster.fields.extensions).find(({ name }) => name === execExtension)?.extension ?? null,
  })
  return {
    command: command.includes('/') || command.includes(sep) ? resolve(dirname(user.file), command) : command,
    args: [exec.args ?? []].flat().map(String),
    env: Object.fromEntries(listOf(exec.env).map(({ name, value }) => [String(name), String(value ?? '')])),
    apiVersion: exec.apiVersion,
    cluster: isEnabled(exec.provideClusterInfo) ? clusterInfo() : undefined,
    mayUseInput: exec.interactiveMode !== 'Never',
    installHint: typeof exec.installHint === 'string' ? exec.installHint.trim() : undefined,
    owner: user.label,
  }
}

const execExtension = 'client.authentication.k8s.io/exec'
