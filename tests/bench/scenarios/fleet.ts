import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createDatabase, runSql, startPostgres } from '../../support/postgresql/postgresServer'
import type { Product } from '../../support/product/product'
import { startIdleControlPlane } from '../idleControlPlane'
import { costFigures, costsDuring, startCpuMeter } from '../idleCost'
import { cpuSeconds, processesUnder, retryAfterExit } from '../measure'
import { prometheusName, startMixinPrometheus } from '../mixinPrometheus'
import { healthOf, waitUntilStored } from '../productApi'
import type { Bench, Figures } from '../scenario'
import { fleetClusters, roundSeconds, rounds, settleSeconds } from '../settings'
import { pick, together, type Version } from '../versions'

interface Check {
  readonly isLive: boolean
  readonly isOverloaded: boolean
}

/** An overload lasts at least a minute, so these checks see each. */
const checkSeconds = 10

/** One instance records many idle control planes through their kubeconfigs, on PostgreSQL. */
export async function* fleet(bench: Bench): Figures {
  const plane = await startIdleControlPlane(bench, fleetClusters)
  const prometheus = await startMixinPrometheus(bench.folder, plane.scraped)
  bench.defer(prometheus.stop)
  // A version that started second would compete with the whole fleet of the first, which had the machine to itself.
  const starts = await together(bench.versions, 1, (version) => startInstance(bench, version, plane.env))
  const instances = starts.flat()
  await together(instances, 1, ({ product, startChecks }) => checkFor(product, settleSeconds(150), startChecks))
  const results = await together(instances, rounds, async ({ product, postmaster, roundChecks }) => {
    const databaseCpu = startCpuMeter(() => retryAfterExit(() => cpuSeconds(processesUnder(postmaster))))
    const groups = [processesUnder(product.serverPid()), [prometheus.pid]]
    const [ours, ...peers] = await costsDuring(groups, () => checkFor(product, roundSeconds, roundChecks))
    return { ours, peers, database: databaseCpu() }
  })
  const revision = await plane.change()
  for (const { product } of instances) await waitUntilStored(product, revision)
  await prometheus.requireScrapes()

  const title = `${fleetClusters} idle control planes`
  yield* costFigures(title, results, [prometheusName])
  yield { name: `${title}: CPU of PostgreSQL`, unit: '% of a core', rounds: pick(results, ({ database }) => database) }
  yield { name: `${title}: start until all are live`, unit: 's', rounds: pick(starts, ({ seconds }) => seconds) }
  for (const [name, period, finding] of [
    ['overloaded while starting', 'startChecks', 'isOverloaded'],
    ['overloaded afterwards', 'roundChecks', 'isOverloaded'],
    ['all live afterwards', 'roundChecks', 'isLive'],
  ] as const) {
    const percentOf = (checks: Check[]) => (100 * checks.filter((check) => check[finding]).length) / checks.length
    yield { name: `${title}: ${name}`, unit: '% of checks', rounds: pick(starts, (start) => percentOf(start[period])) }
  }
}

/** Starts one version with its own PostgreSQL server, so that the server's CPU time belongs to that version. */
async function startInstance({ defer }: Bench, version: Version, env: Record<string, string>) {
  const server = await startPostgres()
  defer(server.dispose)
  const databaseUrl = await createDatabase(server.url)
  const [{ data_directory: directory }] = await runSql(server.url, 'SHOW data_directory')
  const postmaster = Number.parseInt(await readFile(path.join(String(directory), 'postmaster.pid'), 'utf8'), 10)
  const startedMs = performance.now()
  const product = await version.start({ ...env, DATABASE_URL: databaseUrl })
  defer(product.dispose)
  const startChecks: Check[] = []
  const roundChecks: Check[] = []
  while (!startChecks.at(-1)?.isLive) {
    if (performance.now() - startedMs > 600_000) throw new Error(`${version.name} is not live after ten minutes.`)
    await checkFor(product, 1, startChecks)
  }
  return { product, postmaster, startChecks, roundChecks, seconds: (performance.now() - startedMs) / 1000 }
}

/** Waits, and meanwhile appends the product's health to `checks`. */
async function checkFor(product: Product, seconds: number, checks: Check[]): Promise<void> {
  for (let left = seconds; left > 0; left -= checkSeconds) {
    await sleep(Math.min(left, checkSeconds) * 1000)
    const { collectors } = await healthOf(product)
    checks.push({
      isLive: collectors.filter(({ state }) => state === 'live').length === fleetClusters,
      isOverloaded: collectors.some(({ overloaded }) => overloaded),
    })
  }
}
