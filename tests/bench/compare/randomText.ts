import { startEtcd } from '../../support/etcd/etcdServer'
import { type Figure, pick, together, type Version, waitUntilStored, withCleanup } from './versions'
import { seededBytes, writeValues } from './writeValues'

/** Records 900 consecutive puts of 60,000 random bytes, alternately in base64 and hexadecimal. */
export async function randomText(versions: readonly Version[]): Promise<Figure[]> {
  const values = Array.from({ length: 900 }, (_, i) => seededBytes(i, 60_000).toString(i % 2 ? 'hex' : 'base64'))
  const results = await together(versions, 3, (version) =>
    withCleanup(async (defer) => {
      const etcd = await startEtcd({ version: '3.5' })
      defer(etcd.stop)
      const [endpoint] = etcd.endpoints
      const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
      defer(product.dispose)
      await waitUntilStored(product, await writeValues(endpoint, { count: 1, clients: 1 }, () => ['/first', '1']))
      const startedMs = performance.now()
      const head = await writeValues(endpoint, { count: values.length, clients: 1 }, (i) => [`/text/${i}`, values[i]])
      const writtenMs = performance.now() - startedMs
      await waitUntilStored(product, head)
      return { writtenMs, storedMs: performance.now() - startedMs }
    }),
  )
  return [
    {
      name: 'Time to store 90 MB of random text, over the time to write it',
      rounds: pick(results, (r) => r.storedMs / r.writtenMs),
      atMost: 1.5,
    },
    { name: '  Time to store it, s', rounds: pick(results, (r) => r.storedMs / 1000) },
  ]
}
