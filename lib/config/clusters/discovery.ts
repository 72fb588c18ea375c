import { AppError, systemErrorCode } from '../../core/errors'
import { badSetting } from '../badSetting'
import type { ClusterSettings, Settings } from '../settings'

/** Discovers endpoints from DNS SRV records, like the etcd client. */

export type ResolveSrv = (name: string) => Promise<readonly { readonly name: string; readonly port: number }[]>

/**
 * Fills in the endpoints of clusters that use SRV discovery. It looks up `_etcd-client-ssl._tcp.DOMAIN` for https and
 * `_etcd-client._tcp.DOMAIN` for http, with `-NAME` after the service if a name is set. If both resolve, https is used.
 * If neither does, it rejects with UNREACHABLE, because DNS failures can be temporary.
 */
export async function withDiscoveredEndpoints<S extends Pick<Settings, 'clusters'>>(
  settings: S,
  resolveSrv: ResolveSrv,
): Promise<S> {
  const clusters = await Promise.all(settings.clusters.map((cluster) => discoverCluster(cluster, resolveSrv)))
  return { ...settings, clusters }
}

async function discoverCluster(cluster: ClusterSettings, resolveSrv: ResolveSrv): Promise<ClusterSettings> {
  const { discovery } = cluster
  if (discovery === undefined || discovery === null) return cluster
  const suffix = discovery.name === null ? '' : `-${discovery.name}`
  const services = [
    `_etcd-client-ssl${suffix}._tcp.${discovery.domain}`,
    `_etcd-client${suffix}._tcp.${discovery.domain}`,
  ]
  const failures: string[] = []
  const [secure = [], plain = []] = await Promise.all(
    services.map(async (service) => {
      try {
        return await resolveSrv(service)
      } catch (error) {
        failures.push(systemErrorCode(error, 'no response'))
        return []
      }
    }),
  )
  const [scheme, records] = secure.length > 0 || discovery.onlySecure ? ['https', secure] : ['http', plain]
  if (records.length === 0) {
    const why = failures.length === 0 ? 'no record' : [...new Set(failures)].join(', ')
    throw new AppError(
      'UNREACHABLE',
      `${discovery.subject} did not resolve to any endpoint. Looked up ${services.join(' and ')} (${why}).`,
      { subject: discovery.subject },
    )
  }
  if (scheme === 'http' && cluster.tls?.ca) {
    throw badSetting(
      discovery.subject,
      `${discovery.subject} resolved only to http endpoints, but TLS files are configured.`,
    )
  }
  const endpoints = records.map(({ name, port }) => `${scheme}://${name.replace(/\.$/, '').toLowerCase()}:${port}`)
  return { ...cluster, endpoints: [...new Set(endpoints)].sort(), tls: scheme === 'https' ? cluster.tls : null }
}
