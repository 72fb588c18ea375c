import { startEtcd } from '../../support/etcd/etcdServer'
import { startLatencyProxy } from '../../support/network/tcpProxy'
import { createDatabase, startPostgres } from '../../support/postgresql/postgresServer'
import { type Figure, pick, together, type Version, waitUntilStored, withCleanup } from './versions'
import { writeValues } from './writeValues'

const keys = 500
const keyOf = (index: number) => `/app/config/${index % keys}`

/** Reads values from a web server that has just started. The round-trip time to PostgreSQL is 4 ms. */
export const readers = (versions: readonly Version[]): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    const server = await startPostgres('fsync=off')
    defer(server.dispose)
    const proxy = await startLatencyProxy(server.port, 4)
    defer(proxy.stop)
    // Each version records into its own database, because their storage formats can differ.
    const databases = new Map<Version, string>()
    for (const version of versions) databases.set(version, await record(version, await createDatabase(server.url)))

    const results = await together(versions, 3, async (version) => {
      const url = databases.get(version).replace(String(server.port), String(proxy.port))
      const product = await version.start({ DATABASE_URL: url, ETCDSCOPE_ROLE: 'web' })
      try {
        await readValue(product.address, 0)
        const one = await requestsPerSecond(product.address, 1, 3_000)
        return { one, sixteen: await requestsPerSecond(product.address, 16, 6_000) }
      } finally {
        await product.dispose()
      }
    })
    return [
      {
        name: '16 readers over one, PostgreSQL 4 ms away, from a cold start',
        rounds: pick(results, (r) => r.sixteen / r.one),
        atLeast: 4,
      },
      { name: '  One reader, requests per second', rounds: pick(results, (r) => r.one) },
      { name: '  16 readers, requests per second', rounds: pick(results, (r) => r.sixteen) },
    ]
  })

const record = (version: Version, databaseUrl: string) =>
  withCleanup(async (defer) => {
    const etcd = await startEtcd({ version: '3.5' })
    defer(etcd.stop)
    const [endpoint] = etcd.endpoints
    const head = await writeValues(endpoint, { count: 4 * keys, clients: 50 }, (index) => [
      keyOf(index),
      JSON.stringify({ version: index, pool: { max: index % 40 }, mode: 'live' }),
    ])
    const product = await version.start({ DATABASE_URL: databaseUrl, ETCDCTL_ENDPOINTS: endpoint })
    defer(product.dispose)
    await waitUntilStored(product, head)
    return databaseUrl
  })

async function readValue(address: string, index: number): Promise<void> {
  const response = await fetch(`${address}/api/v1/clusters/default/value?key=${encodeURIComponent(keyOf(index))}`)
  const body = await response.text()
  if (!response.ok) throw new Error(`Reading a value failed with status ${response.status}: ${body}`)
}

async function requestsPerSecond(address: string, readerCount: number, durationMs: number): Promise<number> {
  const startedMs = performance.now()
  let count = 0
  const read = async () => {
    while (performance.now() - startedMs < durationMs) await readValue(address, count++)
  }
  await Promise.all(Array.from({ length: readerCount }, read))
  return (count * 1000) / (performance.now() - startedMs)
}
