import { useClustersSelector } from './queries'

/** False only if the cluster is known to have no Kubernetes objects. A null name checks all clusters. */
export const useHasKubernetes = (name: string | null): boolean =>
  useClustersSelector((clusters) => {
    const selected = clusters.filter((cluster) => name === null || cluster.name === name)
    return selected.length === 0 || selected.some(({ contents }) => contents.kubernetes !== false)
  }) ?? true

export const useHasApplications = (name: string | null): boolean =>
  useClustersSelector((clusters) =>
    clusters.some((cluster) => (name === null || cluster.name === name) && cluster.contents.applications),
  ) ?? false

/** Whether the cluster has never been written to. A new etcd stays at revision 1 until its first write. */
export const useHasNoKeys = (name: string): boolean =>
  useClustersSelector((clusters) =>
    clusters.some((cluster) => cluster.name === name && cluster.epoch === 1 && cluster.storedRevision === '1'),
  ) ?? false

/** Whether the source is the API server and no member is scraped, as on managed Kubernetes. */
export const useIsManaged = (name: string | null): boolean =>
  useClustersSelector((clusters) =>
    clusters.some((one) => one.name === name && one.source === 'apiserver' && one.quorum.voters === 0),
  ) ?? false
