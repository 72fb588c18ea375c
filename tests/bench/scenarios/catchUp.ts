import { startEtcd } from '../../support/etcd/etcdServer'
import { drainWithEtcdctl } from '../etcdctlWatch'
import { cpuSeconds, processesUnder } from '../measure'
import { waitUntilStored } from '../productApi'
import type { Bench, Figures } from '../scenario'
import { catchUpValues, rounds } from '../settings'
import { pick, together } from '../versions'
import { seededBytes, writeValues } from '../writeValues'

/** Backfills puts on 5,000 keys. Each value is a counter followed by the same 960 base64 characters. */
export async function* catchUp({ versions, defer }: Bench): Figures {
  const etcd = await startEtcd({ version: '3.5' })
  defer(etcd.stop)
  const [endpoint] = etcd.endpoints
  const text = seededBytes(1, 720).toString('base64')
  const head = await writeValues(endpoint, { count: catchUpValues, clients: 200 }, (index) => [
    `/app/items/${index % 5_000}`,
    `${index}${text}`,
  ])
  const [peerSeconds] = await together([endpoint], rounds, () => drainWithEtcdctl(endpoint, catchUpValues))
  const results = await together(versions, rounds, async (version) => {
    const startedMs = performance.now()
    const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
    try {
      await waitUntilStored(product, head)
      return { seconds: (performance.now() - startedMs) / 1000, cpu: cpuSeconds(processesUnder(product.serverPid())) }
    } finally {
      await product.dispose()
    }
  })
  const title = `Catch-up of ${catchUpValues.toLocaleString('en')} values of 1 KB`
  const peer = { name: '`etcdctl watch`', rounds: peerSeconds }
  yield { name: `${title}: duration`, unit: 's', rounds: pick(results, ({ seconds }) => seconds), peer }
  yield { name: `${title}: CPU time`, unit: 's', rounds: pick(results, ({ cpu }) => cpu) }
}
