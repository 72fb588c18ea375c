import { startEtcd } from '../../support/etcd/etcdServer'
import { drainWithEtcdctl } from '../etcdctlWatch'
import { cpuSeconds, processesUnder } from '../measure'
import { type Figure, pick, together, type Version, waitUntilStored, withCleanup } from './versions'
import { seededBytes, writeValues } from './writeValues'

/** Backfills 100,000 puts on 5,000 keys. Each value is a counter followed by the same 960 base64 characters. */
export const catchUp = (versions: readonly Version[]): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    const etcd = await startEtcd({ version: '3.5' })
    defer(etcd.stop)
    const [endpoint] = etcd.endpoints
    const text = seededBytes(1, 720).toString('base64')
    const head = await writeValues(endpoint, { count: 100_000, clients: 200 }, (index) => [
      `/app/items/${index % 5_000}`,
      `${index}${text}`,
    ])
    const peerFromMs = performance.now()
    await drainWithEtcdctl(endpoint, 100_000)
    const peerSeconds = (performance.now() - peerFromMs) / 1000
    const results = await together(versions, 3, async (version) => {
      const startedMs = performance.now()
      const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
      try {
        await waitUntilStored(product, head)
        return { seconds: (performance.now() - startedMs) / 1000, cpu: cpuSeconds(processesUnder(product.serverPid())) }
      } finally {
        await product.dispose()
      }
    })
    return [
      { name: 'Catch-up of 100,000 base64 values, from process start, s', rounds: pick(results, (r) => r.seconds) },
      { name: '  Speed over etcdctl watch --rev=1', rounds: pick(results, (r) => peerSeconds / r.seconds), atLeast: 2 },
      { name: '  CPU time, s', rounds: pick(results, (r) => r.cpu) },
    ]
  })
