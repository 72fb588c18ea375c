import { findEtcd } from './etcdBinary'
import { startEtcdCluster } from './etcdCluster'
import type { LocalCluster, LocalClusterOptions } from './localCluster'
import { startSimulatedCluster } from './simulatedCluster'

export async function startLocalCluster(
  options: LocalClusterOptions & { readonly env: Readonly<Record<string, string | undefined>> },
): Promise<LocalCluster> {
  const etcd = findEtcd(options.env)
  return etcd === null ? startSimulatedCluster(options) : startEtcdCluster({ ...options, etcd })
}
