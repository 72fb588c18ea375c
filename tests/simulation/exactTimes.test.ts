// @module-tag slow

import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { seededRandom } from '../support/generators/seededRandom'
import { openTables } from '../support/history/databaseTables'
import { shortOrLong } from '../support/longRun'
import { freshDatabase } from '../unit/store/testDatabase'
import { openApiWorlds } from './support/api/apiWorld'
import { openSharedDatabase, runWorld, type SharedDatabase } from './support/runWorld'
import { violationsOf } from './support/times/oracle'
import { apiSource, etcdSource, type Played, play } from './support/times/play'

/** The production collector records a cluster with stops and compactions. Each answer must equal the model, or say why not. */

/** `SIMULATION_SEED=17` runs one seed. */
const seeds = process.env.SIMULATION_SEED?.split(',').map(Number) ?? shortOrLong([5, 22], [...Array(30).keys()])

async function direct(url: string, seed: number) {
  const database = await openSharedDatabase(url)
  onTestFinished(() => database.close())
  const { result } = await runWorld(database, seed, {}, (world) =>
    play(etcdSource(world), database.reader, `seed-${seed}`),
  )
  return { database, played: result }
}

async function throughApiServer(url: string, seed: number) {
  const worlds = await openApiWorlds(url)
  onTestFinished(() => worlds.close())
  const { result } = await worlds.run(seed, (world) => play(apiSource(world), world.reader, world.cluster))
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
  const totals = { exact: 0, choices: 0, marks: 0 }
  for (const seed of seeds) {
    const url = await freshDatabase()
    const { database, played } = await record(url, seed)
    const { violations, counts } = await violationsOf(database.reader, played, seededRandom(seed), { knowsPolls })
    expect(violations, `seed ${seed}\n${story(played)}`).toEqual([])
    for (const name of Object.keys(totals)) totals[name] += counts[name]

    migrateAgain(url, database)
    const migrated = await violationsOf(database.reader, played, seededRandom(seed), { knowsPolls: false })
    expect(migrated.violations, `migrated seed ${seed}\n${story(played)}`).toEqual([])
  }
  expect(Math.min(...Object.values(totals))).toBeGreaterThan(5)
})
