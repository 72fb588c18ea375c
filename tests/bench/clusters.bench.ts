/**
 * Two instances record 200 clusters in one PostgreSQL. The benchmark checks that recording and rule evaluation keep up,
 * and times queries that span all clusters. Members are polled every 10 s and scraped every minute.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as passed } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import postgres from 'postgres'
import { openReader } from '../../lib/store'
import { startEtcd } from '../support/etcd/etcdServer'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { cpuSeconds, processesUnder, quantile, report, residentMiB } from './measure'

const clusters = Number(process.env.BENCH_CLUSTERS ?? 200)
const seconds = 60
const routes = ['overview?from=-15m&to=now', 'changes?limit=100', 'search?q=system', 'alerts', 'record-costs']

const cleanups: (() => unknown)[] = []
try {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-clusters-'))
  cleanups.push(() => rm(folder, { recursive: true, force: true }))
  const server = await startPostgres()
  cleanups.push(server.dispose)
  // One etcd is configured under many names. etcdscope treats each as a separate cluster.
  const etcd = await startEtcd({ version: '3.5', members: 1 })
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  cleanups.push(
    () => etcd.stop(),
    () => client.close(),
  )
  const env = {
    DATABASE_URL: await createDatabase(server.url),
    ETCDSCOPE_CONFIG: path.join(folder, 'clusters.yaml'),
    ETCDSCOPE_FINGERPRINT_KEY: Buffer.alloc(32, 7).toString('base64'),
  }
  const listed = Array.from(
    { length: clusters },
    (_, at) => `  - { name: c${at}, endpoints: [ ${etcd.endpoints} ], intervals: { status: 10s, metrics: 60s } }`,
  )
  await writeFile(env.ETCDSCOPE_CONFIG, `clusters:\n${listed.join('\n')}\n`)
  const first = await startProduct(env)
  cleanups.push(first.dispose)
  const second = await startProduct(env)
  cleanups.push(second.dispose)
  const reader = await openReader({ databaseUrl: env.DATABASE_URL })
  cleanups.push(() => reader.close())

  const puts = readRecordedHistory().filter(({ op }) => op === 'put')
  const recordedEverywhere = async () => {
    const { key = '', value = '' } = puts.shift() ?? {}
    const revision = BigInt((await client.put(key).value(value)).header.revision)
    const reached = async () =>
      (await reader.clusters()).filter(({ epochs }) => (epochs.at(-1)?.storedRevision ?? 0n) >= revision)
    await until('a change in all clusters', async () => (await reached()).length === clusters, 120_000)
  }
  const get = async (route: string) => {
    const response = await fetch(`${first.address}/api/v1/${route}`)
    const text = await response.text()
    if (!response.ok) throw new Error(`${route}: ${response.status} ${text}`)
  }
  await recordedEverywhere()
  // Waits for the two instances to divide the clusters between them.
  await passed(15_000)
  const pids = [first, second].flatMap((one) => processesUnder(one.serverPid() ?? 0))
  const usedBefore = cpuSeconds(pids)
  const [lags = [], ...latencies] = await Promise.all([
    timeRepeatedly(1_000, recordedEverywhere),
    ...routes.map((route) => timeRepeatedly(20_000, () => get(route))),
  ])
  const share = Math.round(((cpuSeconds(pids) - usedBefore) / seconds) * 100)
  const memory = Math.round(pids.reduce((sum, pid) => sum + residentMiB(pid), 0))
  const longest = (name: string, tookMs: number[]) =>
    report(
      `${name}, maximum`,
      Math.max(...tookMs),
      ' ms',
      { bound: 5_000, sense: 'at most' },
      `p50 ${Math.round(quantile(tookMs, 0.5))} ms`,
    )
  const results = [
    longest('a change stored for all clusters', lags),
    ...routes.map((one, at) => longest(one, latencies[at] ?? [])),
  ]
  const sql = postgres(env.DATABASE_URL)
  const shares =
    await sql`SELECT count(*), min(evaluated_ms) AS oldest FROM alert_lease WHERE token IS NOT NULL GROUP BY owner`
  await sql.end()
  const ages = shares.map(
    ({ count, oldest }) => `${count} clusters, last evaluated ${Math.round((Date.now() - oldest) / 1_000)} s ago`,
  )
  console.log(`      Alert processes: ${ages.join('; ')}`)
  console.log(`      etcdscope took ${share} % of a core and ${memory} MiB`)
  for (const line of [...first.output, ...second.output])
    if (/stalled|Warning| not /.test(line)) console.log(`      ${line}`)
  if (results.includes(false)) process.exitCode = 1
} finally {
  for (const cleanup of cleanups.reverse()) await cleanup()
}

async function timeRepeatedly(pauseMs: number, work: () => Promise<void>): Promise<number[]> {
  const tookMs: number[] = []
  for (const endMs = performance.now() + seconds * 1_000; performance.now() + pauseMs < endMs; ) {
    await passed(pauseMs)
    const fromMs = performance.now()
    await work()
    tookMs.push(performance.now() - fromMs)
  }
  return tookMs
}
