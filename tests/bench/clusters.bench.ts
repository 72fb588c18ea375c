/**
 * One instance records many idle clusters in PostgreSQL, with the default settings. `BENCH_CLUSTERS` sets their number.
 * One etcd of three members is configured under many names, and etcdscope treats each name as a separate cluster.
 * Each has its own mTLS connections. `BENCH_REF` measures that commit instead of the checkout.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as passed } from 'node:timers/promises'
import postgres from 'postgres'
import { startEtcd } from '../support/etcd/etcdServer'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { buildVersions } from './compare/versions'
import { cpuSeconds, processesUnder, programOf, pssMiB, quantile, report } from './measure'

const clusters = Number(process.env.BENCH_CLUSTERS ?? 100)
/** Startup work, such as compilation and the first rollups, has ended after this time. */
const settleSeconds = Number(process.env.BENCH_SETTLE_SECONDS ?? 150)
/** A whole minute contains every periodic job, including the rollups. */
const idleSeconds = 60
const fleetRoutes = ['overview?from=-15m&to=now', 'clusters']
const otherRoutes = ['changes?limit=100', 'search?q=system', 'alerts', 'record-costs']

const start = process.env.BENCH_REF ? buildVersions(process.env.BENCH_REF)[0].start : startProduct
const cleanups: (() => unknown)[] = []
try {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-clusters-'))
  cleanups.push(() => rm(folder, { recursive: true, force: true }))
  const server = await startPostgres()
  cleanups.push(server.dispose)
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'mutual', certificateDays: 365 })
  cleanups.push(() => etcd.stop())
  const put = async (key: string) => JSON.parse(await etcd.etcdctl('put', key, '1', '-w', 'json')).header.revision
  await put('/system/first')
  const env = { DATABASE_URL: await createDatabase(server.url), ETCDSCOPE_CONFIG: path.join(folder, 'clusters.yaml') }
  const { caFile, clientCertFile: certFile, clientKeyFile: keyFile } = etcd.certificates
  const connection = { endpoints: etcd.endpoints, tls: { caFile, certFile, keyFile } }
  const listed = Array.from({ length: clusters }, (_, at) => ({ name: `c${at}`, ...connection }))
  await writeFile(env.ETCDSCOPE_CONFIG, JSON.stringify({ clusters: listed }))
  const product = await start(env)
  cleanups.push(product.dispose)
  const sql = postgres(env.DATABASE_URL, { max: 1 })
  cleanups.push(() => sql.end())

  const get = async (route: string) => {
    const response = await fetch(`${product.address}/api/v1/${route}`)
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`)
    return response.json()
  }
  const [{ directory }] = await sql`SELECT current_setting('data_directory') AS directory`
  const postmaster = Number.parseInt(await readFile(path.join(directory, 'postmaster.pid'), 'utf8'), 10)
  await passed(settleSeconds * 1_000)

  const ours = processesUnder(product.serverPid())
  const measure = async () => {
    const [{ bytes, wal }] = await sql`SELECT pg_database_size(current_database()) AS bytes,
      pg_current_wal_lsn() - '0/0' AS wal`
    return {
      seconds: performance.now() / 1_000,
      web: cpuSeconds(ours.filter((pid) => programOf(pid) === 'web')),
      collector: cpuSeconds(ours.filter((pid) => programOf(pid) === 'collector')),
      etcd: cpuSeconds(etcd.members.map(({ pid }) => pid)),
      postgresql: cpuSeconds(processesUnder(postmaster)),
      bytes: Number(bytes),
      wal: Number(wal),
    }
  }
  const before = await measure()
  const live: number[] = []
  for (let check = 0; check < idleSeconds / 10; check++) {
    await passed(10_000)
    live.push((await get('health')).collectors.filter(({ state }) => state === 'live').length)
  }
  const after = await measure()
  const rate = (of: keyof typeof before) => (after[of] - before[of]) / (after.seconds - before.seconds) / clusters
  const share = (of: keyof typeof before) => `${of} ${(100 * rate(of)).toFixed(2)} %`
  const perHour = (of: keyof typeof before) => `${((rate(of) * 3_600) / 2 ** 20).toFixed(1)} MiB`
  const cpu = 100 * (rate('web') + rate('collector'))
  const shares = `${share('collector')}, ${share('web')}. Not included: ${share('etcd')}, ${share('postgresql')}. That is ${(cpu / 100 / rate('etcd')).toFixed(1)}× etcd`
  report('CPU per idle cluster', cpu, ' % of a core', { bound: 0.35, sense: 'at most' }, shares)
  report('live clusters, minimum', Math.min(...live), '', { bound: clusters, sense: 'at least' }, live.join(' '))
  const memory = ours.map((pid) => `${programOf(pid)} ${Math.round(pssMiB(pid))} MiB`).join(', ')
  const memoryMiB = Math.round(ours.reduce((sum, pid) => sum + pssMiB(pid), 0))
  report('memory (PSS)', memoryMiB, ' MiB', { bound: 600, sense: 'at most' }, memory)
  console.log(
    `      Per cluster and hour, before samples are packed: ${perHour('bytes')} stored, ${perHour('wal')} WAL`,
  )

  const timed = async (work: () => Promise<unknown>) => {
    const fromMs = performance.now()
    await work()
    return Math.round(performance.now() - fromMs)
  }
  for (const route of [...fleetRoutes, ...otherRoutes]) {
    const isFleet = fleetRoutes.includes(route)
    const tookMs: number[] = []
    // Requests to `fleetRoutes` are 2 s apart, as from an open page, so that a short-lived cache cannot serve all of
    // them.
    for (let round = 0; round < (isFleet ? 5 : 1); round++) {
      await passed(isFleet ? 2_000 : 0)
      tookMs.push(await timed(() => get(route)))
    }
    const goal = { bound: isFleet ? 300 : 5_000, sense: 'at most' } as const
    report(route, quantile(tookMs, 0.5), ' ms', goal, isFleet ? `median of ${tookMs.join(', ')}` : '')
  }
  const revision = String(await put('/system/second'))
  const isStored = async () => (await get('health')).collectors.every((one) => one.storedRevision === revision)
  const storedMs = await timed(() => until('a change in all clusters', isStored, 120_000))
  report('a change stored for all clusters', storedMs, ' ms', { bound: 5_000, sense: 'at most' }, '')
  const alerts = await sql`SELECT rule, summary, name AS cluster FROM alert JOIN cluster ON cluster.id = cluster_id
    WHERE starts_ms IS NOT NULL OR ends_ms IS NULL`
  const rules = [...new Set(alerts.map(({ rule, summary }) => `${rule}: ${summary}`))].slice(0, 5).join('; ')
  report('alerts that are pending or have fired', alerts.length, '', { bound: 0, sense: 'at most' }, rules)
  for (const { cluster } of alerts.slice(0, 3)) {
    const { items } = await get(`clusters/${cluster}/incidents?from=-15m&to=now`)
    for (const { from, to, observations } of items)
      console.log(`      ${cluster}, ${from} to ${to}: ${observations.join(' ')}`)
  }
  const overloads = product.output.filter((line) => line.includes('is overloaded')).length
  report('overload warnings since the start', overloads, '', { bound: 0, sense: 'at most' }, '')
  for (const line of product.output.filter((one) => /stalled|overloaded|Warning| not /.test(one)).slice(0, 10))
    console.log(`      ${line}`)
} finally {
  for (const cleanup of cleanups.reverse()) await cleanup()
}
