import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { copyFile } from 'node:fs/promises'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { systemClock } from '../../../lib/core/clock'
import { minuteMs } from '../../../lib/core/time/lengths'
import { analyzeStored } from '../../../lib/history/analysis/analyzeStored'
import { openReader } from '../../../lib/store'
import { sourceHash } from '../../../scripts/serverBundle.mjs'
import { agedName } from '../../support/history/agedHistory'
import { busyChangesPerSecond } from '../../support/history/busyCluster'
import { indexHistory } from '../../support/history/indexHistory'
import { createDatabase, runSql } from '../../support/postgresql/postgresServer'
import type { Bench } from '../scenario'
import { thisCheckout, type Version } from '../versions'

/** Returns the file of a history that this version has recorded. It is kept in `.cache/bench`. */
function recorded({ name, checkout }: Version, changes: number, shape: string): string {
  const file = path.join(thisCheckout.checkout, `.cache/bench/history-${name}-${shape}${changes}.db`)
  if (existsSync(file)) return file
  mkdirSync(path.dirname(file), { recursive: true })
  for (const end of ['', '-wal', '-shm']) rmSync(`${file}.part${end}`, { force: true })
  const startMs = Math.floor(Date.now() / minuteMs - changes / busyChangesPerSecond / 60 - 10) * minuteMs
  const program = [
    '--import',
    './tests/support/typeScriptLoader.mjs',
    path.join(import.meta.dirname, 'recordBusyHistory.ts'),
  ]
  execFileSync(process.execPath, [...program, `file:${file}.part`, `${changes}`, `${startMs}`, shape], {
    cwd: checkout,
    stdio: ['ignore', 2, 2],
  })
  renameSync(`${file}.part`, file)
  return file
}

/** A server would do this in the background, with pauses. */
async function index(databaseUrl: string): Promise<void> {
  const startedMs = performance.now()
  const reader = await openReader({ databaseUrl })
  await indexHistory({ databaseUrl, reader, cluster: await reader.cluster(agedName) })
  console.error(`  indexed the edits in ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`)
  await analyzeStored({ databaseUrl, reader, clock: systemClock, onlyEtcd: true }, agedName)
  await reader.close()
}

export interface BusyDatabase {
  readonly version: Version
  readonly env: Record<string, string>
  /** For opening the recorded history, with its upgrade. */
  readonly openedSeconds: number
  readonly usedBytes: number
  /** Runs a command of the version to its end, or until the limit. Returns its seconds. */
  run(line: readonly string[], options?: { env?: object; limitSeconds?: number }): number
}

/** Gives each version an upgraded copy of the history that the first has recorded. `postgresql` is a server's URL. */
export async function busyDatabases({ versions, folder }: Bench, changes: number, postgresql?: string, shape = '') {
  const source = recorded(versions[0], changes, shape)
  const databases: BusyDatabase[] = []
  for (const version of versions) {
    const own = path.join(folder, `${version.name}-${changes}`)
    mkdirSync(own)
    await copyFile(source, path.join(own, 'etcdscope.db'))
    writeFileSync(path.join(own, 'config.yaml'), 'clusters: []')
    const env = { DATABASE_URL: `file:${own}/etcdscope.db`, ETCDSCOPE_CONFIG: path.join(own, 'config.yaml') }
    const run: BusyDatabase['run'] = (line, { env: more, limitSeconds = 0 } = {}) => {
      const startedMs = performance.now()
      try {
        execFileSync(process.execPath, [path.join(version.checkout, 'dist/etcdscope.js'), ...line], {
          cwd: own,
          env: { PATH: process.env.PATH, ...env, ...more },
          stdio: ['ignore', 'ignore', 'pipe'],
          timeout: limitSeconds * 1_000,
          killSignal: 'SIGKILL',
        })
      } catch (error) {
        // These commands report a difference or a problem with the exit code 1.
        const hasFound =
          error.status === 1 && ['diff', 'compare', 'status', 'explain', 'workloads', 'alerts'].includes(line[0])
        if (error.code !== 'ETIMEDOUT' && !hasFound) throw error
      }
      return (performance.now() - startedMs) / 1_000
    }
    const openedSeconds = run(['leader-changes'])
    if (version === thisCheckout) await index(env.DATABASE_URL)
    // A purge then works as if this build had recorded the history.
    using db = new DatabaseSync(path.join(own, 'etcdscope.db'))
    db.exec(`INSERT INTO upkeep (name, value) VALUES ('defaults of cluster 1 in ${sourceHash()}', 0)`)
    const { usedBytes } = db
      .prepare(
        'SELECT (page_count - freelist_count) * page_size AS usedBytes FROM pragma_page_count, pragma_freelist_count, pragma_page_size',
      )
      .get()
    if (postgresql !== undefined) {
      const to = await createDatabase(postgresql)
      run(['__copy'], { env: { ETCDSCOPE_COPY_FROM: env.DATABASE_URL, ETCDSCOPE_COPY_TO: to } })
      await runSql(to, 'VACUUM ANALYZE')
      env.DATABASE_URL = to
    }
    databases.push({ version, env, run, openedSeconds, usedBytes })
  }
  return databases
}
