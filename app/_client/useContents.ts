import { useOfClusters } from './queries'

/** False only if the cluster is known to have no Kubernetes objects. Null stands for all clusters. */
export const useHasKubernetes = (name: string | null): boolean =>
  useOfClusters((clusters) => {
    const meant = clusters.filter((cluster) => name === null || cluster.name === name)
    return meant.length === 0 || meant.some(({ contents }) => contents.kubernetes !== false)
  }) ?? true

export const useHasApplications = (name: string | null): boolean =>
  useOfClusters((clusters) =>
    clusters.some((cluster) => (name === null || cluster.name === name) && cluster.contents.applications),
  ) ?? false

/** A new etcd is at revision 1 until its first write. */
export const useHasNoKeys = (name: string): boolean =>
  useOfClusters((clusters) =>
    clusters.some((cluster) => cluster.name === name && cluster.epoch === 1 && cluster.storedRevision === '1'),
  ) ?? false
