/**
 * One instance records many clusters in PostgreSQL, with the default settings. `BENCH_CLUSTERS` sets their number.
 * One etcd of three members is configured under many names, and etcdscope treats each name as a separate cluster.
 * Each has its own mTLS connections, and receives one Lease renewal per second.
 * Up to 25 clusters are also monitored by Prometheus. `BENCH_REF` names a commit that runs beside the checkout.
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
import { buildVersions, type Version, withCleanup } from './compare/versions'
import { renewLeases } from './leaseRenewals'
import { cpuSeconds, processesUnder, programOf, pssMiB, quantile, report } from './measure'
import { startMixinPrometheus } from './mixinPrometheus'

const clusters = Number(process.env.BENCH_CLUSTERS ?? 100)
/** With more clusters, Prometheus and etcdscope would compete for two cores. */
const withPrometheus = clusters <= 25
/** Startup work, such as compilation, has ended after this time. */
const settleSeconds = Number(process.env.BENCH_SETTLE_SECONDS ?? 150)
/** Ten minutes contain one round of the rollups. */
const measuredSeconds = 600
const fleetRoutes = ['overview?from=-15m&to=now', 'clusters']
const otherRoutes = ['changes?limit=100', 'search?q=system', 'alerts', 'record-costs']

/** Starts one version with its own PostgreSQL server, so that the server's CPU time belongs to that version. */
async function startVersion({ name, start }: Version, configFile: string, defer: (cleanup: () => unknown) => void) {
  const server = await startPostgres()
  defer(server.dispose)
  const env = { DATABASE_URL: await createDatabase(server.url), ETCDSCOPE_CONFIG: configFile }
  const product = await start(env)
  defer(product.dispose)
  const sql = postgres(env.DATABASE_URL, { max: 1 })
  defer(() => sql.end())
  const [{ directory }] = await sql`SELECT current_setting('data_directory') AS directory`
  const postmaster = Number.parseInt(await readFile(path.join(directory, 'postmaster.pid'), 'utf8'), 10)
  const pidsOf = (program: string) => processesUnder(product.serverPid()).filter((pid) => programOf(pid) === program)
  const totals = async () => {
    const [{ bytes, wal, commits }] = await sql`SELECT pg_database_size(current_database()) AS bytes,
      pg_current_wal_lsn() - '0/0' AS wal, pg_current_xact_id()::text AS commits`
    return {
      seconds: performance.now() / 1_000,
      web: cpuSeconds(pidsOf('web')),
      collector: cpuSeconds(pidsOf('collector')),
      postgresql: cpuSeconds(processesUnder(postmaster)),
      ...{ bytes: Number(bytes), wal: Number(wal), commits: Number(commits) },
    }
  }
  const memoryMiB = () => Math.round(processesUnder(product.serverPid()).reduce((sum, pid) => sum + pssMiB(pid), 0))
  return { name, product, sql, totals, memoryMiB }
}

const row = (name: string, ...cells: (string | number)[]) =>
  console.log(`      ${name.padEnd(11)}`, ...cells.map((cell) => String(cell).padStart(11)))

await withCleanup(async (defer) => {
  const { BENCH_REF: ref } = process.env
  const versions = ref ? buildVersions(ref) : [{ name: 'checkout', start: startProduct }]
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-clusters-'))
  defer(() => rm(folder, { recursive: true, force: true }))
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'mutual', certificateDays: 365 })
  defer(() => etcd.stop())
  const put = async (key: string) => JSON.parse(await etcd.etcdctl('put', key, '1', '-w', 'json')).header.revision
  await put('/system/first')
  const { caFile, clientCertFile: certFile, clientKeyFile: keyFile } = etcd.certificates
  const [rootCertificate, certChain, privateKey] = await Promise.all(
    [caFile, certFile, keyFile].map((one) => readFile(one)),
  )
  defer(renewLeases({ hosts: etcd.endpoints[0], credentials: { rootCertificate, certChain, privateKey } }))
  const connection = { endpoints: etcd.endpoints, tls: { caFile, certFile, keyFile } }
  const listed = Array.from({ length: clusters }, (_, at) => ({ name: `c${at}`, ...connection }))
  const configFile = path.join(folder, 'clusters.yaml')
  await writeFile(configFile, JSON.stringify({ clusters: listed }))
  const prometheus = withPrometheus ? await startMixinPrometheus(folder, listed) : null
  defer(() => prometheus?.stop())
  const started: Awaited<ReturnType<typeof startVersion>>[] = []
  for (const version of versions) started.push(await startVersion(version, configFile, defer))
  const { product, sql } = started.at(-1)
  const get = async (route: string) => {
    const response = await fetch(`${product.address}/api/v1/${route}`)
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`)
    return response.json()
  }
  await passed(settleSeconds * 1_000)

  const measure = async () => ({
    versions: await Promise.all(started.map(({ totals }) => totals())),
    seconds: performance.now() / 1_000,
    prometheus: cpuSeconds(prometheus ? [prometheus.pid] : []),
  })
  const before = await measure()
  const live: number[] = []
  for (let check = 0; check < measuredSeconds / 10; check++) {
    await passed(10_000)
    const healths = started.map(async (one) => (await fetch(`${one.product.address}/api/v1/health`)).json())
    live.push((await Promise.all(healths)).at(-1).collectors.filter(({ state }) => state === 'live').length)
  }
  const after = await measure()
  const percent = (share: number) => `${(100 * share).toFixed(2)} %`
  console.log('      CPU is the share of a core per cluster. Commits and sizes are per cluster and minute.')
  row('', 'CPU', 'collector', 'web', 'PostgreSQL', 'commits', 'WAL kB', 'stored kB', 'PSS MiB')
  const cpu = started.map(({ name, memoryMiB }, at) => {
    const [from, to] = [before.versions[at], after.versions[at]]
    const rate = (of: keyof typeof from) => (to[of] - from[of]) / (to.seconds - from.seconds) / clusters
    const shares = [rate('collector') + rate('web'), rate('collector'), rate('web'), rate('postgresql')]
    const counts = [rate('commits'), rate('wal') / 1_000, rate('bytes') / 1_000].map((one) => Math.round(60 * one))
    row(name, ...shares.map(percent), ...counts, memoryMiB())
    return shares[0]
  })
  if (prometheus !== null) {
    const share = (after.prometheus - before.prometheus) / (after.seconds - before.seconds) / clusters
    row('Prometheus', percent(share), ...Array(6).fill(''), Math.round(pssMiB(prometheus.pid)))
    const others = ref ? `${versions[0].name}: ${(cpu[0] / share).toFixed(2)}×` : ''
    report('CPU over Prometheus', cpu.at(-1) / share, '×', { bound: 1.5, sense: 'at most' }, others)
    // A Prometheus that scrapes nothing would make the ratio meaningless.
    report(
      'targets that Prometheus scrapes',
      await prometheus.targetsUp(),
      '',
      { bound: 3 * clusters, sense: 'at least' },
      '',
    )
  }
  report(
    'live clusters, minimum',
    Math.min(...live),
    '',
    { bound: clusters, sense: 'at least' },
    `${live.length} checks`,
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
    const goal = { bound: isFleet ? 500 : 5_000, sense: 'at most' } as const
    report(route, quantile(tookMs, 0.5), ' ms', goal, isFleet ? `median of ${tookMs.join(', ')}` : '')
  }
  const revision = Number(await put('/system/second'))
  const isStored = async () => (await get('health')).collectors.every((one) => Number(one.storedRevision) >= revision)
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
})
