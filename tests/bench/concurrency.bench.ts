/**
 * Compares the throughput of 16 concurrent readers with that of one reader, at a PostgreSQL round-trip time of 4 ms. It
 * also measures the latency of `/livez` while another request waits for a database lock.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import postgres from 'postgres'
import { median } from '../../lib/core/median'
import { startLatencyProxy } from '../support/network/tcpProxy'
import { startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { report, residentMiB } from './measure'
import { writeHistory } from './writeHistory'

const [rounds, roundMs] = [5, 3_000]
const server = await startPostgres('fsync=off')
const latencyProxy = await startLatencyProxy(server.port, 4)
await writeHistory({ databaseUrl: server.url, cluster: 'long', changes: 5_000 })
const product = await startProduct({
  DATABASE_URL: server.url.replace(String(server.port), String(latencyProxy.port)),
  ETCDSCOPE_ROLE: 'web',
})

async function get(route: string): Promise<void> {
  const response = await fetch(`${product.address}${route}`)
  await response.arrayBuffer()
  if (!response.ok) throw new Error(`${route} responded with ${response.status}.`)
}

async function perSecond(readers: number): Promise<number> {
  const startedMs = performance.now()
  let count = 0
  const read = async () => {
    for (; performance.now() - startedMs < roundMs; count++) await get('/api/v1/clusters/long/changes?limit=20')
  }
  await Promise.all(Array.from({ length: readers }, read))
  return (count * 1000) / (performance.now() - startedMs)
}

try {
  const idleMiB = residentMiB(product.serverPid())
  // These warm-up rounds start the store's threads and let V8 compile the code.
  for (let i = 0; i < rounds; i++) await perSecond(16)
  const [one, sixteen] = [[], []]
  for (let i = 0; i < rounds; i++) {
    one.push(await perSecond(1))
    sixteen.push(await perSecond(16))
  }
  const detail = `${Math.round(median(sixteen))} and ${Math.round(median(one))} requests/s; ${Math.round(idleMiB)} MiB idle, ${Math.round(residentMiB(product.serverPid()))} MiB after`
  const results = [
    report('16 readers over 1', median(sixteen) / median(one), '×', { bound: 4, sense: 'at least' }, detail),
  ]

  const sql = postgres(server.url, { max: 1 })
  await sql.unsafe('BEGIN; LOCK TABLE silence').simple()
  const blocked = get('/api/v1/silences')
  const waits: number[] = []
  for (let i = 0; i < 16; i++) {
    await sleep(500)
    const startedMs = performance.now()
    await get('/livez')
    waits.push(performance.now() - startedMs)
  }
  await sql.unsafe('ROLLBACK')
  await Promise.all([blocked, sql.end()])
  results.push(
    report(
      '/livez during an 8 s lock',
      median(waits),
      ' ms',
      { bound: 100, sense: 'at most' },
      `longest ${Math.round(Math.max(...waits))} ms`,
    ),
  )
  process.exitCode = results.every(Boolean) ? 0 : 1
} finally {
  await product.dispose()
  latencyProxy.stop()
  await server.dispose()
}
