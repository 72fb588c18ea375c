/**
 * Measures scaling on one PostgreSQL. It records two clusters with one collector and then with two, and compares the
 * throughput. It also measures how quickly 500 browsers on two web servers are notified of a write.
 *
 *   npm run bench shared     takes about four minutes and needs an idle machine
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import path from 'node:path'
import { startFleet } from '../support/collector/fleet'
import { startLatencyProxy } from '../support/network/tcpProxy'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { discardLoad, prepareLoad, runLoad } from './benchProcess'
import { cpuSeconds, processesUnder, quantile, report, residentMiB } from './measure'

const puts = 40_000
/** The typical latency to a server in another building. */
const roundTripMs = 4
const clients = 200
const browsers = 500
const seconds = 20
const perSecond = 1_000
const sharedGoal = {
  bound: 1.6,
  sense: 'at least',
  why: 'A second collector can only use the CPU that the first one, the database and etcd leave idle.',
} as const
const keys = { ETCDSCOPE_FINGERPRINT_KEY: Buffer.alloc(32, 7).toString('base64') }

await prepareLoad()
const fleet = await startFleet(['one', 'two'])
const endpoints = [...fleet.clusters.values()].map((etcd) => etcd.endpoints[0] ?? '')
const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-shared-'))
const webs: Product[] = []
const results: boolean[] = []
try {
  await twoOverOne('on this machine', fleet.databaseUrl)
  const address = new URL(fleet.databaseUrl)
  const latencyProxy = await startLatencyProxy(Number(address.port), roundTripMs)
  address.port = String(latencyProxy.port)
  await twoOverOne(`with ${roundTripMs} ms database round trips`, address.href)
  latencyProxy.stop()
  await openBrowsers()
} finally {
  await Promise.all(webs.map((web) => web.dispose()))
  await fleet.dispose()
  await rm(folder, { recursive: true, force: true })
  await discardLoad()
}
if (results.includes(false)) process.exitCode = 1

async function twoOverOne(where: string, databaseUrl: string): Promise<void> {
  const alone = await recordedPerSecond(1, databaseUrl)
  const together = await recordedPerSecond(2, databaseUrl)
  const rates = `${where}: ${Math.round(together.rate)} and ${Math.round(alone.rate)} changes a second`
  const busy = `with the database ${together.cores.toFixed(1)} and ${alone.cores.toFixed(1)} of ${cpus().length} cores`
  const ratio = together.rate / alone.rate
  results.push(report('two collectors over one', ratio, '×', sharedGoal, `${rates}; ${busy}`))
}

/** Writes the same backlog to both clusters, and measures the rate while both are being recorded. */
async function recordedPerSecond(collectors: number, databaseUrl: string): Promise<{ rate: number; cores: number }> {
  await Promise.all([...fleet.collectors].map((collector) => fleet.end(collector)))
  const before = await stored()
  for (const endpoint of endpoints) await runLoad(endpoint, 'count', puts, clients, 1024)
  for (let i = 0; i < collectors; i++) fleet.startCollector(databaseUrl)
  const recorded = async () => (await stored()).map((revision, at) => revision - (before[at] ?? 0))
  // Timing starts at a tenth of the backlog, after the collectors have started and divided the clusters.
  await until('each cluster to be recorded', async () => Math.min(...(await recorded())) >= puts / 10, 120_000)
  const [from, fromMs, busyFromMs] = [await recorded(), performance.now(), busyMs()]
  await until('the first to be done', async () => Math.max(...(await recorded())) >= puts, 300_000)
  const [to, tookMs] = [await recorded(), performance.now() - fromMs]
  const rate = ((sumOf(to) - sumOf(from)) / tookMs) * 1000
  const cores = (busyMs() - busyFromMs) / tookMs
  await fleet.waitForHeads(300_000)
  return { rate, cores }
}

/** Returns the latest stored revision of each cluster. */
async function stored(): Promise<number[]> {
  const rows = await Promise.all([...fleet.clusters.keys()].map((name) => fleet.reader.cluster(name)))
  return rows.map((row) => Number(row?.epochs.at(-1)?.storedRevision ?? 0))
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0)
}

/** Returns the total busy time of all cores. */
function busyMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0)
}

async function openBrowsers(): Promise<void> {
  const config = path.join(folder, 'clusters.yaml')
  await writeFile(config, `clusters:\n  - { name: one, endpoints: [ ${endpoints[0]} ] }\n`)
  const web = { DATABASE_URL: fleet.databaseUrl, ETCDSCOPE_CONFIG: config, ETCDSCOPE_ROLE: 'web', ...keys }
  webs.push(await startProduct(web), await startProduct(web))
  const abort = new AbortController()
  const receivedRevisions = new Array<number>(browsers).fill(0)
  const streams = receivedRevisions.map((_, at) =>
    follow(`${webs[at % 2]?.address}/api/v1/stream?cluster=one`, at, receivedRevisions, abort),
  )
  const pids = webs.flatMap((each) => processesUnder(each.serverPid() ?? 0))
  const latenciesMs: number[] = []
  const load = { isOver: false }
  const loading = runLoad(endpoints[0] ?? '', 'paced', seconds, perSecond, 512).finally(() => {
    load.isOver = true
  })
  const usedFrom = cpuSeconds(pids)
  while (!load.isOver) {
    const fromMs = performance.now()
    const response = await fetch(`${webs[latenciesMs.length % 2]?.address}/api/v1/clusters/one/changes?limit=100`)
    await response.arrayBuffer()
    if (!response.ok) throw new Error(`the page returned ${response.status}`)
    latenciesMs.push(performance.now() - fromMs)
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  const { acknowledged = [] } = await loading
  const share = (cpuSeconds(pids) - usedFrom) / seconds
  const last = Math.max(...acknowledged.map(([revision]) => revision))
  const fromMs = performance.now()
  await until(
    'all browsers to receive the last change',
    () => receivedRevisions.every((revision) => revision >= last),
    60_000,
  )
  const behindMs = performance.now() - fromMs
  const memory = pids.reduce((sum, pid) => sum + residentMiB(pid), 0)
  abort.abort()
  await Promise.allSettled(streams)
  const detail = `${browsers} browsers, ${Math.round(acknowledged.length / seconds)} changes a second; both web servers ${Math.round(share * 100)} % of a core, ${Math.round(memory)} MiB`
  results.push(
    report('until all browsers know of the last change', behindMs, ' ms', { bound: 1000, sense: 'at most' }, detail),
    report(
      'pages meanwhile, p95',
      quantile(latenciesMs, 0.95),
      ' ms',
      { bound: 200, sense: 'at most' },
      `${latenciesMs.length} responses`,
    ),
  )
}

async function follow(address: string, at: number, receivedRevisions: number[], abort: AbortController): Promise<void> {
  const response = await fetch(address, { signal: abort.signal })
  if (!response.ok || response.body === null) throw new Error(`the stream returned ${response.status}`)
  for await (const chunk of response.body) {
    for (const [, cursor] of Buffer.from(chunk)
      .toString()
      .matchAll(/"topic":"changes".*?"cursor":"\d+:(\d+)"/g)) {
      receivedRevisions[at] = Math.max(receivedRevisions[at] ?? 0, Number(cursor))
    }
  }
}
