import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { etcdBinary } from '../etcd/etcdBinaries'
import type { EtcdCluster } from '../etcd/etcdServer'

const marker = 'witness/marker'

/**
 * Returns the changes of Kubernetes' keys from etcdctl, as the ground truth for a recording. They include keys that no
 * API serves, such as /registry/masterleases/. The API server compacts revisions that are five to ten minutes old.
 */
export async function registryChanges(etcd: EtcdCluster, fromRevision: bigint) {
  const { etcdctl } = await etcdBinary('3.5')
  // The watch has no end, so a marker shows that it has reached the present.
  await etcd.etcdctl('put', marker, 'end')
  const markerRevision = BigInt(JSON.parse(await etcd.etcdctl('get', marker, '-w', 'json')).kvs[0].mod_revision)
  const flags = [`--endpoints=${etcd.endpoints.join(',')}`, `--cacert=${etcd.certificates?.caFile}`, '-w', 'json']
  const child = spawn(etcdctl, [...flags, 'watch', '', '--prefix', `--rev=${fromRevision}`], { stdio: 'pipe' })
  const changes: { revision: bigint; key: string; operation: 'create' | 'update' | 'delete' }[] = []
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      for (const { type, kv } of JSON.parse(line).Events ?? []) {
        const [revision, key] = [BigInt(kv.mod_revision), Buffer.from(kv.key, 'base64').toString()]
        if (revision >= markerRevision) return changes
        const operation = type === 1 ? 'delete' : kv.version === 1 ? 'create' : 'update'
        if (key.startsWith('/registry/')) changes.push({ revision, key, operation })
      }
    }
  } finally {
    child.kill('SIGKILL')
  }
  throw new Error(`etcd ended the watch. Revision ${fromRevision} may be compacted.`)
}
