import type { ClusterSettings } from '../settings'
import { pinnedContext } from './pinnedContexts'

/** Installers give these names to every cluster, so the reader's context of that name can be another cluster. */
// biome-ignore format: One name per line would make the list hard to scan.
const defaultNames = new Set([
  'admin', 'admin@talos-default', 'colima', 'crc-admin', 'default', 'default-context', 'docker-desktop', 'k0s',
  'k0s-cluster', 'k3d-k3s-default', 'k8s', 'kind-kind', 'kubernetes', 'kubernetes-admin@cluster.local',
  'kubernetes-admin-cluster.local@cluster.local', 'kubernetes-admin@kubernetes', 'kubernetes-super-admin@kubernetes',
  'local', 'microk8s', 'microshift', 'minikube', 'orbstack', 'rancher-desktop',
])

type Named = Pick<ClusterSettings, 'commandContext' | 'kubernetes'>

const recordedContextOf = ({ kubernetes }: Named) =>
  kubernetes?.kubeconfig ? (kubernetes.context ?? pinnedContext(kubernetes.kubeconfig)) : null

/** Returns the context that printed commands name, or null if none identifies the cluster. */
export function commandContextOf(cluster: Named): string | null {
  const context = cluster.commandContext === undefined ? recordedContextOf(cluster) : cluster.commandContext
  return context && !defaultNames.has(context.toLowerCase()) ? context : null
}

export const contextTargetOf = (cluster: Named & Pick<ClusterSettings, 'name'>) => ({
  cluster: cluster.name,
  context: commandContextOf(cluster),
})

/** A name that two clusters have in different kubeconfigs identifies neither of them. */
export function withoutSharedContexts(clusters: readonly ClusterSettings[]): ClusterSettings[] {
  return clusters.map((cluster) => {
    const context = cluster.commandContext === undefined ? recordedContextOf(cluster) : null
    const isNamesake = (other: ClusterSettings) =>
      recordedContextOf(other) === context && other.kubernetes?.kubeconfig !== cluster.kubernetes?.kubeconfig
    return context !== null && clusters.some(isNamesake) ? { ...cluster, commandContext: null } : cluster
  })
}
