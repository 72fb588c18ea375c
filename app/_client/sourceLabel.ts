import type { Cluster } from '@/lib/contract'
import { isSimulated } from '@/lib/core/cluster/simulatedEtcd'

/** A short description of a cluster's source, such as `etcd 3.5.21`. */
export function sourceLabel({ source, version }: Pick<Cluster, 'source' | 'version'>): string {
  if (isSimulated(version)) return 'simulated etcd'
  return version === null ? `${source}, version unknown` : `${source} ${version}`
}
