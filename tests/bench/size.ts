import { headRevision } from '../support/etcdOracle'
import { type EtcdCluster, startEtcd } from '../support/etcdServer'
import { runLoad } from './benchProcess'

/** `BENCH_SIZE=keys` or `values`: `cost`, `live` and `catchup` with ten times as many keys, or values ten times as large. */

const sizes = {
  usual: { keysBefore: 0, valueBytes: 1024, catchUp: ['count', 200_000, 400, 1024] },
  // Histories stay as large in bytes: of ten times as much etcd would be asked for the newest part alone.
  keys: { keysBefore: 540_000, valueBytes: 1024, catchUp: ['bulk', 2_000_000, 0, 100] },
  values: { keysBefore: 0, valueBytes: 10_240, catchUp: ['count', 20_000, 400, 10_240] },
} as const

const wanted = process.env.BENCH_SIZE ?? 'usual'
if (!Object.hasOwn(sizes, wanted)) throw new Error(`BENCH_SIZE is one of ${Object.keys(sizes).join(', ')}`)
export const size = sizes[wanted as keyof typeof sizes]

/** One member with the keys that are there before anything is measured, and no history. */
export async function startSizedEtcd(): Promise<{ etcd: EtcdCluster; endpoint: string; head: number }> {
  const etcd = await startEtcd({ version: '3.5', members: 1, args: [`--quota-backend-bytes=${8 * 1024 ** 3}`] })
  const endpoint = etcd.endpoints[0] ?? ''
  if (size.keysBefore > 0) await runLoad(endpoint, 'bulk', size.keysBefore, 0, size.valueBytes)
  await etcd.etcdctl('put', 'first', 'one')
  const head = Number(await headRevision(etcd))
  if (size.keysBefore > 0) await etcd.etcdctl('compact', String(head))
  return { etcd, endpoint, head }
}
