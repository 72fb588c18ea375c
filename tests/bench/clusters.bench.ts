/**
 * One instance records many clusters in PostgreSQL, with the default settings. `BENCH_CLUSTERS` sets their number.
 * One etcd of three members is configured under many names, and etcdscope treats each name as a separate cluster.
 * Each has its own connections. `BENCH_FLEET` selects what writes to that etcd, and how it is reached (see `fleets.ts`).
 * Up to 25 clusters are also monitored by Prometheus. `BENCH_REF` names a commit that runs beside the checkout.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as passed } from 'node:timers/promises'
import postgres from 'postgres'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'
import { until } from '../support/until'
import { buildVersion, thisCheckout, together, type Version, withCleanup } from './compare/versions'
import { fleets } from './fleets'
import { cpuSeconds, processesUnder, programOf, pssMiB, quantile, report } from './measure'
import { startMixinPrometheus } from './mixinPrometheus'

const fleetName = process.env.BENCH_FLEET ?? 'leases'
if (!Object.hasOwn(fleets, fleetName)) throw new Error(`BENCH_FLEET must be one of ${Object.keys(fleets).join(', ')}.`)
const clusters = Number(process.env.BENCH_CLUSTERS ?? 100)
/** With more clusters, Prometheus and etcdscope would compete for two cores. */
const withPrometheus = clusters <= 25
/** Startup work, such as compilation, has ended this long after all clusters are live. */
const settleSeconds = Number(process.env.BENCH_SETTLE_SECONDS ?? 150)
/** Ten minutes contain one round of the rollups. */
const measuredSeconds = Number(process.env.BENCH_MEASURE_SECONDS ?? 600)
const fleetRoutes = ['overview?from=-15m&to=now', 'clusters']
const otherRoutes = ['changes?limit=100', 'search?q=system', 'alerts', 'record-costs']

/** Starts one version with its own PostgreSQL server, so that the server's CPU time belongs to that version. */
async function startVersion({ name, start }: Version, configFile: string, defer: (cleanup: () => unknown) => void) {
  const server = await startPostgres()
  defer(server.dispose)
  const env = { DATABASE_URL: await createDatabase(server.url), ETCDSCOPE_CONFIG: configFile }
  const startedMs = performance.now()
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
      bytes: Number(bytes),
      wal: Number(wal),
      commits: Number(commits),
    }
  }
  const memoryMiB = () => Math.round(processesUnder(product.serverPid()).reduce((sum, pid) => sum + pssMiB(pid), 0))
  const liveClusters = async () => {
    const { collectors } = await (await fetch(`${product.address}/api/v1/health`)).json()
    return collectors.filter(({ state }) => state === 'live').length
  }
  while ((await liveClusters()) < clusters) {
    if (performance.now() - startedMs > 600_000) throw new Error(`${name} is not live after ten minutes.`)
    await passed(1_000)
  }
  const startSeconds = Math.round((performance.now() - startedMs) / 1_000)
  return { name, product, sql, totals, memoryMiB, liveClusters, startSeconds }
}

const row = (name: string, ...cells: (string | number)[]) =>
  console.log(`      ${name.padEnd(11)}`, ...cells.map((cell) => String(cell).padStart(11)))

await withCleanup(async (defer) => {
  const { BENCH_REF: ref } = process.env
  const versions = ref ? [buildVersion(ref), thisCheckout] : [thisCheckout]
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-clusters-'))
  defer(() => rm(folder, { recursive: true, force: true }))
  const fleet = await fleets[fleetName](defer)
  const names = Array.from({ length: clusters }, (_, at) => `c${at}`)
  const listed = names.map((name) => ({ name, ...fleet.connection }))
  const configFile = path.join(folder, 'clusters.yaml')
  await writeFile(configFile, JSON.stringify({ clusters: listed }))
  const scraped = names.map((name) => ({ name, ...fleet.scraped }))
  const prometheus = withPrometheus ? await startMixinPrometheus(folder, scraped) : null
  defer(() => prometheus?.stop())
  // A version that started second would compete with the whole fleet of the first, which had the machine to itself.
  const started = (await together(versions, 1, (version) => startVersion(version, configFile, defer))).flat()
  const { product, sql, startSeconds, memoryMiB } = started.at(-1)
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
    live.push((await Promise.all(started.map(({ liveClusters }) => liveClusters()))).at(-1))
  }
  const after = await measure()
  const percent = (share: number) => `${(100 * share).toFixed(2)} %`
  console.log('      CPU is the share of a core per cluster. Commits and sizes are per cluster and minute.')
  row('', 'CPU', 'collector', 'web', 'PostgreSQL', 'commits', 'WAL kB', 'stored kB', 'PSS MiB', 'live after')
  const cpu = started.map((version, at) => {
    const [from, to] = [before.versions[at], after.versions[at]]
    const rate = (of: keyof typeof from) => (to[of] - from[of]) / (to.seconds - from.seconds) / clusters
    const shares = [rate('collector') + rate('web'), rate('collector'), rate('web'), rate('postgresql')]
    const counts = [rate('commits'), rate('wal') / 1_000, rate('bytes') / 1_000].map((one) => Math.round(60 * one))
    row(version.name, ...shares.map(percent), ...counts, version.memoryMiB(), `${version.startSeconds} s`)
    return shares[0]
  })
  if (ref && fleetName === 'kubeconfig')
    report(`CPU over ${ref}`, cpu[1] / cpu[0], '×', { bound: 0.8, sense: 'at most' }, '')
  if (prometheus !== null) {
    const share = (after.prometheus - before.prometheus) / (after.seconds - before.seconds) / clusters
    row('Prometheus', percent(share), ...Array(6).fill(''), Math.round(pssMiB(prometheus.pid)))
    const others = ref ? `${versions[0].name}: ${(cpu[0] / share).toFixed(2)}×` : ''
    report('CPU over Prometheus', cpu.at(-1) / share, '×', { bound: fleet.maxCpuRatio, sense: 'at most' }, others)
    report('time until all clusters are live', startSeconds, ' s', { bound: 60, sense: 'at most' }, '')
    report('memory', memoryMiB(), ' MiB', { bound: 700, sense: 'at most' }, '')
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
  const revision = await fleet.change()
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
