import type { Etcd3 } from 'etcd3'
import type { Transaction } from './scriptedCluster'

/** Writes one scripted transaction as one revision, and returns that revision. */
export async function writeToEtcd(client: Etcd3, writes: Transaction): Promise<bigint> {
  const success = writes.map(([name, value]) => {
    const key = Buffer.from(name)
    return value === null ? { request_delete_range: { key } } : { request_put: { key, value: Buffer.from(value) } }
  })
  return BigInt((await client.kv.txn({ success })).header.revision)
}
