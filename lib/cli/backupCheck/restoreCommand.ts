import type { Snapshot } from '../../archive/snapshot/readSnapshot'
import type { Cluster } from '../../contract'
import { maxBigInt } from '../../core/int64'
import { sh } from '../../format/shellQuote'

export function restoreCommand(snapshot: Snapshot, isKubernetes: boolean, cluster: Cluster | undefined) {
  const { version, source, hasChecksum, revision } = snapshot
  const needsEtcdctl = /^3\.[0-4]$/.test(version ?? '')
  // The bump must exceed every revision that a controller has seen. A billion is the value that etcd recommends.
  const { revision: head, storedRevision } = cluster ?? {}
  const bump = 1_000_000_000n + maxBigInt(0n, BigInt(head ?? storedRevision ?? 0) - revision)
  const path = source === null ? 'snapshot.db' : source.replace(/^-/, './-')
  const flags = [
    hasChecksum ? [] : ['--skip-hash-check'],
    isKubernetes ? [`--bump-revision=${bump}`, '--mark-compacted'] : [],
  ]
  const program = needsEtcdctl ? sh`ETCDCTL_API=3 etcdctl` : 'etcdutl'
  const notes = [
    ...(source === null ? ['Unpack the backup to snapshot.db first.'] : []),
    "Run it for each member, with that member's --name, --initial-advertise-peer-urls and --initial-cluster, and a new --initial-cluster-token.",
    ...(cluster ? ['`etcdscope recover --option backup --backup FILE` prints every step for this cluster.'] : []),
    ...(isKubernetes ? ['The revision bump makes Kubernetes controllers discard their caches.'] : []),
    ...(isKubernetes && /^3\.[0-5]$/.test(version ?? '')
      ? ['If the program rejects --bump-revision, use its latest patch release.']
      : []),
  ]
  return { command: sh`${program} snapshot restore ${path} --data-dir=restored.etcd ${flags}`.text, notes }
}
