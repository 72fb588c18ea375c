import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { openReader } from '../../lib/store'
import { seededRandom } from '../support/generators/seededRandom'
import { openTables } from '../support/history/databaseTables'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'
import { report } from './measure'
import { timeReads } from './timeReads'
import { writeHistory } from './writeHistory'

/** Compares the write throughput and read latency of PostgreSQL with SQLite, for the same changes on one machine. */

const changes = 30_000
const readsOver = 100_000
const times = 200
const storedGoal = {
  bound: 0.7,
  sense: 'at least',
  why: 'Rows are encoded as text, passed to a thread and parsed by the server, which shares the CPU here.',
} as const
const readGoal = {
  bound: 1.5,
  sense: 'at most',
  why: 'A query needs 5 to 10 round trips of 0.3 ms each. An index lookup also takes twice as long as in SQLite, whose tables are clustered by key.',
} as const

const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-bench-'))
const server = await startPostgres()
try {
  const perSecond = async (databaseUrl: string) => {
    // The first batch warms up the caches.
    await writeHistory({ databaseUrl, cluster: 'first', changes: 5_000 })
    const { appendMs } = await writeHistory({ databaseUrl, cluster: 'second', changes })
    return (changes / appendMs) * 1_000
  }
  const sqlite = await perSecond(`file:${path.join(folder, 'record.db')}`)
  const postgresql = await perSecond(await createDatabase(server.url))
  const detail = `${Math.round(postgresql)} and ${Math.round(sqlite)} changes a second`
  const met = report('changes stored, over SQLite', postgresql / sqlite, '×', storedGoal, detail)
  const reads = async (databaseUrl: string) => {
    await writeHistory({ databaseUrl, cluster: 'long', changes: readsOver })
    const tables = openTables(databaseUrl)
    // Autovacuum would otherwise run within a minute, during the measurement.
    if (!databaseUrl.startsWith('file:')) tables.exec('VACUUM ANALYZE')
    tables.close()
    const reader = await openReader({ databaseUrl })
    // This warms up the JIT compiler. Otherwise the database that is measured first would look slower.
    await timeReads(reader, 'long', { times: 20, random: seededRandom(3) })
    const found = await timeReads(reader, 'long', { times, random: seededRandom(4) })
    await reader.close()
    return found
  }
  const inFile = await reads(`file:${path.join(folder, 'long.db')}`)
  const results = (await reads(await createDatabase(server.url))).map(({ name, p95Ms }, at) => {
    const fileMs = inFile[at]?.p95Ms ?? Number.NaN
    const took = `p95 ${p95Ms.toFixed(1)} and ${fileMs.toFixed(1)} ms`
    return report(`${name}, over SQLite`, p95Ms / fileMs, '×', readGoal, took)
  })
  process.exitCode = met && !results.includes(false) ? 0 : 1
} finally {
  await server.dispose()
  await rm(folder, { recursive: true, force: true })
}
