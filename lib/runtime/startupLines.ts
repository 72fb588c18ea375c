import { displayDatabaseUrl } from '../config/server/databaseUrl'
import { type Listener, listenerUrl } from '../config/server/listenAddress'
import type { ClusterSettings, Settings } from '../config/settings'

/** The startup line for a watched cluster. Endpoints never contain credentials, so they are safe to print. */
export function clusterLine(cluster: ClusterSettings): string {
  // The settings can also be only for the metrics URLs, which the line does not name.
  const tls = cluster.endpoints.some((url) => url.startsWith('http:')) ? null : cluster.tls
  const secured = tls === null ? '' : tls.cert === null ? ', TLS' : ', mutual TLS'
  const user = cluster.auth === null ? '' : `, as ${cluster.auth.user}`
  const from = [...cluster.endpoints, ...describeApiserver(cluster)].join(', ')
  return `  watching  ${cluster.name}: ${from}${secured}${user}`
}

function describeApiserver({ kubernetes }: ClusterSettings): readonly string[] {
  if (!kubernetes) return []
  if (kubernetes.kubeconfig === null) return ['the in-cluster API server']
  const context = kubernetes.context === null ? '' : `, context ${kubernetes.context}`
  return [`the API server from ${kubernetes.kubeconfig}${context}`]
}

export function dataLine(settings: Settings): string {
  return `  data      ${displayDatabaseUrl(settings.databaseUrl)}`
}

export function addressLine(listener: Listener): string {
  return `  address   ${listenerUrl(listener)}`
}

/** The startup line with the link that creates the first admin. `path` comes from lib/access. */
export function firstAdminLine(address: string, path: string): string {
  return `  sign in   ${address}${path} creates the first admin (single use, valid for 1 hour)`
}

/** The startup line for a browser that the socket does not identify as the owner's. `link` is null if the log is public. */
export function ownerLinkLine(link: string | null): string {
  if (link === null) return '  sign in   if the dashboard asks for a link, run: etcdscope admin-link'
  return `  sign in   ${link} if the dashboard asks for a link (single use, valid for 1 hour)`
}

export function openWarning(): string {
  return '  warning   authentication is disabled by ETCDSCOPE_INSECURE=1. Any client that can connect has full access.'
}

/** All clients of an untrusted proxy share one IP address. Without sign-in, they have no way to identify themselves. */
export function untrustedProxyWarning(address: string, signIn: boolean): string {
  const purpose = signIn ? 'clients are identified by their own IP addresses' : 'its clients can sign in'
  return `Requests are arriving through a proxy at ${address}. Add it to ETCDSCOPE_TRUSTED_PROXIES so that ${purpose}.`
}
