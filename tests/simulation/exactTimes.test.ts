// @module-tag slow

import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { seededRandom } from '../support/generators/seededRandom'
import { openTables } from '../support/history/databaseTables'
import { prune } from '../support/history/prunedHistory'
import { shortOrLong } from '../support/longRun'
import { freshDatabase } from '../unit/store/testDatabase'
import { openApiWorlds } from './support/api/apiWorld'
import { openSharedDatabase, runWorld, type SharedDatabase } from './support/runWorld'
import { checkDelays } from './support/times/checkDelays'
import { violationsOf } from './support/times/oracle'
import { apiSource, etcdSource, type Played, play } from './support/times/play'

/** The production collector records a cluster with stops, compactions, a scope and retention. Each answer must equal the model, or say why not. */

/** `SIMULATION_SEED=17` runs one seed. */
const seeds = process.env.SIMULATION_SEED?.split(',').map(Number) ?? shortOrLong([5, 22], [...Array(30).keys()])

/** Every other seed leaves one key out of its scope. */
const excludedBy = (seed: number, prefix: string) => (seed % 2 === 1 ? `${prefix}key-4` : undefined)
const settingsOf = (excluded?: string) =>
  excluded ? { scope: { include: [], exclude: [excluded], namespaces: [], excludeNamespaces: [] } } : {}

async function direct(url: string, seed: number) {
  const database = await openSharedDatabase(url)
  onTestFinished(() => database.close())
  const { result } = await runWorld(database, seed, { settings: settingsOf(excludedBy(seed, '/app/')) }, (world) =>
    play(etcdSource(world), database.reader, `seed-${seed}`),
  )
  return { database, played: result }
}

async function throughApiServer(url: string, seed: number) {
  const worlds = await openApiWorlds(url)
  onTestFinished(() => worlds.close())
  const { result } = await worlds.run(
    seed,
    (world) => play(apiSource(world), world.reader, world.cluster),
    settingsOf(excludedBy(seed, '/registry/configmaps/shop/')),
  )
  return { database: worlds.database, played: result }
}

/** Leaves the history as a release before format 18 stored it, and migrates it. */
function migrateAgain(url: string, { reader }: SharedDatabase) {
  const tables = openTables(url)
  tables.exec('DROP TABLE unobserved')
  tables.exec(readFileSync(`prisma/${reader.engine}/migrations/20270114000000_unobserved_times/migration.sql`, 'utf8'))
  tables.close()
}

const story = ({ writes, stops }: Played) =>
  [
    ...writes.map(({ atMs, revision, key, isDelete }) => [atMs, `${revision} ${isDelete ? 'delete' : 'put'} ${key}`]),
    ...stops.flatMap(({ fromMs, toMs, isCompacted }) => [
      [fromMs, 'stop'],
      [toMs, isCompacted ? 'compacted, running' : 'running'],
    ]),
  ]
    .sort(([a], [b]) => a - b)
    .map(([ms, text]) => `${new Date(ms).toISOString()} ${text}`)
    .join('\n')

it.each([
  ['directly', direct, true],
  ['through an API server', throughApiServer, false],
])('answers for exactly the time that was asked, %s', { timeout: 600_000 }, async (_, record, knowsPolls) => {
  const totals = { exact: 0, choices: 0, marks: 0, complete: 0, covered: 0 }
  for (const seed of seeds) {
    const url = await freshDatabase()
    const { database, played } = await record(url, seed)
    const excluded = excludedBy(seed, played.prefix)
    const { violations, counts } = await violationsOf(database.reader, played, seededRandom(seed), {
      knowsPolls,
      excluded,
    })
    expect(violations, `seed ${seed}\n${story(played)}`).toEqual([])
    for (const name of Object.keys(totals)) totals[name] += counts[name]

    migrateAgain(url, database)
    const migrated = await violationsOf(database.reader, played, seededRandom(seed), { knowsPolls: false, excluded })
    expect(migrated.violations, `migrated seed ${seed}\n${story(played)}`).toEqual([])

    const prunedMs = Math.round(played.fromMs + seededRandom(~seed)() * (played.toMs - played.fromMs))
    const { writer } = database
    const cluster = await database.reader.cluster(played.cluster)
    await prune(
      { writer, cluster, ownership: await writer.acquire(cluster, 'test', 3_600_000, Date.now()) },
      { configuration: prunedMs },
    )
    const pruned = await violationsOf(database.reader, played, seededRandom(seed), {
      knowsPolls: false,
      excluded,
      prunedMs,
    })
    expect(pruned.violations, `seed ${seed}, pruned to ${new Date(prunedMs).toISOString()}\n${story(played)}`).toEqual(
      [],
    )
    totals.covered += pruned.counts.covered
  }
  expect(Math.min(...Object.values(totals))).toBeGreaterThan(5)
})

it('dates no change falsely in hangs and backlogs of 1 to 40 seconds', { timeout: 600_000 }, () =>
  checkDelays({ source: 'etcd', exactMs: 3_000 }, [1_000, 8_000, 40_000]),
)
