import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { median } from '../../../lib/core/median'
import { mainScreens } from '../../support/browser/screenCost'
import { agedName } from '../../support/history/agedHistory'
import { startPostgres } from '../../support/postgresql/postgresServer'
import { asOfFigures } from '../asOf'
import { clickFigures, timeFirstClicks, timeLoads } from '../firstClicks'
import { type BusyDatabase, busyDatabases } from '../history/busyDatabase'
import { type Timed, timeRequests } from '../history/timeRequests'
import type { Bench, Figure, Figures } from '../scenario'
import { historyChanges, only, rounds } from '../settings'
import { inTurn, pick } from '../versions'

const smallBytes = 200_000
const targetSeconds = 0.5
/** Below this, a ratio of two times is noise. */
const noiseSeconds = 0.05
const screens = mainScreens({ Deployment: 'Deployment/shop/app-0', CronJob: 'CronJob/data/task-0' })

export const historyOnSqlite = (bench: Bench) => history(bench, 'SQLite')

export async function* wideHistory(bench: Bench): Figures {
  const changes = historyChanges / 10
  const databases = await busyDatabases(bench, changes, undefined, 'wide')
  const timed = await inTurn(databases, rounds, (one) => timeRequests(one, one === databases.at(-1)))
  yield* requestFigures(`${changes.toLocaleString('en')} changes in 500 namespaces`, timed, [])
}

export async function* historyOnPostgresql(bench: Bench): Figures {
  const server = await startPostgres()
  bench.defer(server.dispose)
  yield* history(bench, 'PostgreSQL', server.url)
}

/** Times everything that reads the history, on a large one and on a tenth of it. */
async function* history(bench: Bench, engine: string, postgresql?: string): Figures {
  const title = `${historyChanges.toLocaleString('en')} changes on ${engine}`
  const databases = await busyDatabases(bench, historyChanges, postgresql)
  if (postgresql === undefined) {
    const each = (value: (one: BusyDatabase) => number) => databases.map((one) => [value(one)])
    yield { name: `${title}: opening them, with the upgrade`, unit: 's', rounds: each((one) => one.openedSeconds) }
    yield { name: `${title}: disk`, unit: 'MiB', rounds: each((one) => one.usedBytes / 1024 ** 2) }
  }
  const [tenth] = (await busyDatabases(bench, historyChanges / 10, postgresql)).slice(-1)
  const large = await inTurn(databases, rounds, (one) => timeRequests(one, one === databases.at(-1)))
  const [small] = await inTurn([tenth], rounds, (one) => timeRequests(one, true))
  const failures = new Set([...large.at(-1), ...small].flat().flatMap(({ failure }) => failure ?? []))
  for (const failure of failures) console.error(`  ${failure}`)
  yield* requestFigures(title, large, small)
  if (only.test('as-of')) yield* await asOfFigures(title, databases, 'now', 'shop')
  if (only.test('screens')) {
    const url = (address: string) => `${address}/c/${agedName}`
    const results = await inTurn(databases, rounds, async ({ version, env }) => {
      const product = await version.start(env)
      try {
        return {
          clicks: await timeFirstClicks(url(product.address), screens, '30d'),
          loads: await timeLoads(url(product.address), screens, '30d'),
        }
      } finally {
        await product.dispose()
      }
    })
    yield* clickFigures(
      title,
      results.map((all) => all.map(({ clicks }) => clicks)),
    )
    yield {
      name: `${title}: median page load`,
      unit: 's',
      rounds: pick(results, ({ loads }) => median(Object.values(loads))),
    }
  }
  for (const [name, run] of Object.entries(maintenanceOf(bench))) {
    if (only.test(name)) yield { name: `${title}: ${name}`, unit: 's', rounds: await inTurn(databases, 1, run) }
  }
  if (failures.size > 0) throw new Error(`${failures.size} requests have failed.`)
}

const maintenanceOf = ({ folder }: Bench): Record<string, (database: BusyDatabase) => Promise<number>> => ({
  verify: async ({ run }) => run(['verify']),
  backup: async ({ run }) => run(['backup', path.join(folder, 'backup.db'), '--force']),
  async 'dry run of purge for one resource'({ run }) {
    const config = path.join(folder, 'purge.yaml')
    const redact = { resources: ['serviceaccounts'] }
    await writeFile(
      config,
      JSON.stringify({ clusters: [{ name: agedName, endpoints: ['http://127.0.0.1:1'], redact }] }),
    )
    return run(['purge'], { env: { ETCDSCOPE_CONFIG: config } })
  },
})

/** Prints each time to the standard error, slowest first, and returns the figures that sum them up. */
function requestFigures(title: string, large: Timed[][][], small: Timed[][]): Figure[] {
  const secondsOf = (all: Timed[][], name: string) =>
    median(all.map((round) => round.find((one) => one.name === name)?.seconds ?? Number.NaN)) ?? Number.NaN
  const checkout = large.at(-1)
  const listed = checkout[0]
    .filter(({ failure }) => !failure)
    .toSorted((a, b) => secondsOf(checkout, b.name) - secondsOf(checkout, a.name))
  console.error('  seconds of each version, seconds with a tenth of the history, bytes, name')
  for (const { name, bytes } of listed)
    console.error(
      `  ${[...large, small].map((all) => secondsOf(all, name).toFixed(2).padStart(6)).join(' ')} ${String(bytes).padStart(8)} ${name}`,
    )

  const isCommand = ({ name }: Timed) => name.startsWith('CLI ')
  const isExport = ({ name }: Timed) => /^\/(changes\/)?export /.test(name)
  const isBacktest = ({ name }: Timed) => name.startsWith('backtest')
  const isSmall = (one: Timed) => one.bytes < smallBytes && !isCommand(one) && !isExport(one) && !isBacktest(one)
  const isFilter = (one: Timed) => isSmall(one) && /^(\/api\/v1)?\/(changes|change-times|authors) /.test(one.name)
  const figure = (name: string, unit: string, test: (one: Timed) => boolean, value: (some: Timed[]) => number) => {
    const names = new Set(listed.filter(test).map((one) => one.name))
    const rounds = pick(large, (round) => value(round.filter((one) => names.has(one.name))))
    return names.size === 0 ? [] : [{ name: `${title}: ${name.replace('#', `${names.size}`)}`, unit, rounds }]
  }
  const middle = (some: Timed[]) => median(some.map(({ seconds }) => seconds))
  const slowest = (some: Timed[]) => Math.max(...some.map(({ seconds }) => seconds))
  const mostOf = (some: Timed[]) =>
    some.map(({ seconds }) => seconds).sort((a, b) => a - b)[Math.ceil(0.95 * some.length) - 1]
  const share = (test: (one: Timed) => boolean) => (some: Timed[]) => (100 * some.filter(test).length) / some.length
  const hasGrown = ({ name, seconds }: Timed) => seconds > noiseSeconds && seconds > 2 * secondsOf(small, name)
  return [
    ...figure('median of # answers under 200 kB', 's', isSmall, middle),
    ...figure(
      'those that take over 0.5 s',
      '%',
      isSmall,
      share(({ seconds }) => seconds > targetSeconds),
    ),
    ...(small.length === 0
      ? []
      : figure('those that take over twice the time of a tenth of the history', '%', isSmall, share(hasGrown))),
    ...figure('95th percentile of # lists, histograms, counts of authors and searches', 's', isFilter, mostOf),
    ...figure('the slowest of those', 's', isFilter, slowest),
    ...figure(`the slowest (\`${listed.find(isSmall)?.name}\`)`, 's', isSmall, slowest),
    ...figure('slowest first byte of # exports', 's', isExport, (some) =>
      Math.max(...some.map((one) => one.firstByteSeconds)),
    ),
    ...figure('slowest of # backtests of the whole range', 's', isBacktest, slowest),
    ...figure('median of # commands', 's', isCommand, middle),
  ]
}
