import { headRevision } from '../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { runLoad } from './benchProcess'

/** `BENCH_SIZE=keys` or `values` multiplies the key count or value size of `cost`, `live` and `catchup` by ten. */

const sizes = {
  usual: { keysBefore: 0, valueBytes: 1024, catchUp: ['count', 200_000, 400, 1024] },
  // `catchUp` uses smaller values here, so that its total size stays the same. If the backlog had ten times the bytes,
  // the collector would skip the oldest revisions to protect etcd's memory.
  keys: { keysBefore: 540_000, valueBytes: 1024, catchUp: ['bulk', 2_000_000, 0, 100] },
  values: { keysBefore: 0, valueBytes: 10_240, catchUp: ['count', 20_000, 400, 10_240] },
} as const

const wanted = process.env.BENCH_SIZE ?? 'usual'
if (!Object.hasOwn(sizes, wanted)) throw new Error(`BENCH_SIZE is one of ${Object.keys(sizes).join(', ')}`)
export const size = sizes[wanted as keyof typeof sizes]

/** Starts a one-member etcd with the initial keys of `BENCH_SIZE`. The history of those keys is compacted away. */
export async function startSizedEtcd(): Promise<{ etcd: EtcdCluster; endpoint: string; head: number }> {
  const etcd = await startEtcd({ version: '3.5', members: 1, args: [`--quota-backend-bytes=${8 * 1024 ** 3}`] })
  const endpoint = etcd.endpoints[0] ?? ''
  if (size.keysBefore > 0) await runLoad(endpoint, 'bulk', size.keysBefore, 0, size.valueBytes)
  await etcd.etcdctl('put', 'first', 'one')
  const head = Number(await headRevision(etcd))
  if (size.keysBefore > 0) await etcd.etcdctl('compact', String(head))
  return { etcd, endpoint, head }
}
