// @module-tag etcd
// @module-tag postgresql

import { execFile, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '../../../lib/core/clock'
import { openReader, openWriter } from '../../../lib/store'
import { databasePath, openForReading, openForWriting } from '../../../lib/store/sql/engine/openDatabase'
import { bundleCollector } from '../../support/collector/collectorBundle'
import { type Fleet, startFleet } from '../../support/collector/fleet'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { seededRandom } from '../../support/generators/seededRandom'
import { recordedCluster, recordedEvents } from '../../support/history/readHistory'
import { shortOrLong } from '../../support/longRun'
import { startSwitchedProxy } from '../../support/network/switchedProxy'
import { createDatabase, startPostgres } from '../../support/postgresql/postgresServer'
import { until } from '../../support/until'

/**
 * Tests collectors that share one PostgreSQL database. Each cluster must have exactly one owner when collectors are
 * killed or paused. No change may be lost or duplicated when the database crashes.
 */

const seed = 2_412
const faultCount = 3

describe('collectors that share one PostgreSQL database', () => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet(['one', 'two'])
  })
  afterAll(async () => fleet?.dispose())

  it('reassigns the clusters of a killed collector when its leases expire', async () => {
    const { clusters, collectors, startCollector: collect, end, waitForHeads: reached } = fleet
    const [first] = collectors
    if (first === undefined) throw new Error('no collector runs')
    await reached()
    const second = collect()
    const stderr: string[] = []
    second.stderr?.on('data', (text) => stderr.push(String(text)))
    await until('a cluster to be given to the second', () => stderr.join('').includes('standing by'))
    for (const etcd of clusters.values()) await etcd.etcdctl('put', 'before', 'the end')
    await reached()
    await end(first)
    const sql = postgres(fleet.databaseUrl)
    onTestFinished(() => sql.end())
    const [lease] = await sql`SELECT max(expires_ms) AS expires FROM lease`
    expect(Number(lease?.expires) - Date.now()).toBeLessThanOrEqual(8_000)
    for (const etcd of clusters.values()) await etcd.etcdctl('put', 'after', 'the end')
    await reached()
    expect(await sql`SELECT DISTINCT owner FROM lease`).toHaveLength(1)
  })

  it(`neither loses nor duplicates changes through ${faultCount} faults, including a database crash`, async () => {
    const { clusters, collectors, startCollector: collect, end, waitForHeads: reached, reader, server } = fleet
    const random = seededRandom(seed)
    let writing = true
    const loads = [...clusters.values()].map(async ({ endpoints }, at) => {
      for (let round = 0; writing; round++) {
        await writeSeededLoad(endpoints, { seed: seed + at * 1_000 + round, operations: 100, leases: false })
        // An unthrottled load would take the CPU that the collectors need.
        await new Promise((resolve) => setTimeout(resolve, 400))
      }
    })
    for (let fault = 0; fault < faultCount; fault++) {
      while (collectors.size < 3) collect()
      await new Promise((resolve) => setTimeout(resolve, 1_000 + random() * 2_000))
      const [victim] = [...collectors].sort(() => random() - 0.5)
      if (victim === undefined) throw new Error('no collector runs')
      if (fault % 3 === 0) await end(victim)
      else if (fault % 3 === 1) {
        await server.kill()
        await server.start()
      } else {
        // The collector resumes after others have taken over its clusters, and must not write any more.
        victim.kill('SIGSTOP')
        setTimeout(() => victim.kill('SIGCONT'), 9_500)
      }
    }
    writing = false
    await Promise.all(loads)
    await reached()
    for (const { name, witnessed: told, recorded } of await fleet.compare()) {
      const cluster = await recordedCluster(reader, name)
      expect(cluster.gaps).toEqual([])
      expect(recorded).toEqual(told)
      expect((await reader.verify(cluster)).firstBad).toBeNull()
    }
  })

  it('migrates to SQLite and back with intact hash chains', async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-moved-'))
    const file = `file:${path.join(folder, 'moved.db')}`
    const { databaseUrl, server, collectors, end } = fleet
    const again = await createDatabase(server.url)
    await Promise.all([...collectors].map(end))
    const move = async (from: string, to: string) => {
      const args = [
        path.resolve(import.meta.dirname, '../../../dist/etcdscope.js'),
        'migrate-store',
        '--from',
        from,
        '--to',
        to,
      ]
      const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder })
      return stdout.trim().split('\n')
    }
    try {
      const lines = await move(databaseUrl, file)
      expect(lines.map((line) => line.split(':')[0])).toEqual(['one', 'two'])
      expect(await move(file, again)).toEqual(lines)
      await expect(move(file, again)).rejects.toThrow(/already contains etcdscope data/)
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  })

  it('discards a transaction whose connection ends between two statements', () => {
    const [db, other] = [openForWriting(fleet.databaseUrl), openForWriting(fleet.databaseUrl)]
    onTestFinished(() => db.close())
    onTestFinished(() => other.close())
    const insert = db.prepare('INSERT INTO upkeep (name, value) VALUES (?, -7)')
    const cut = () => {
      insert.run('before')
      const [pid] = db.prepare('SELECT pg_backend_pid()').get() ?? []
      // Given a timeout, `pg_terminate_backend` waits until the backend has exited.
      other.exec(`SELECT pg_terminate_backend(${pid}, 120000)`)
      insert.run('behind')
    }
    expect(() => db.writeTransaction(cut)).toThrow()
    db.writeTransaction(() => insert.run('next'))
    expect(other.prepare('SELECT name FROM upkeep WHERE value = -7').all()).toEqual([['next']])
  })

  it('rejects a server that does not enforce advisory locks', async () => {
    const url = await createDatabase(fleet.server.url)
    const sql = postgres(url, { max: 1, onnotice: () => undefined })
    const name = new URL(url).pathname.slice(1)
    await sql.unsafe(`ALTER DATABASE "${name}" SET search_path = public, pg_catalog`)
    await sql.unsafe(`CREATE FUNCTION public.pg_advisory_xact_lock(BIGINT) RETURNS VOID LANGUAGE sql AS ''`)
    await sql.end()
    await expect(openWriter({ databaseUrl: url, clock: systemClock })).rejects.toThrow(
      /does not enforce advisory locks/,
    )
  })

  it('disables hash joins, merge joins, join reordering and JIT', () => {
    const db = openForReading(databasePath(fleet.databaseUrl))
    onTestFinished(() => db.close())
    const settings = ['enable_hashjoin', 'enable_mergejoin', 'join_collapse_limit', 'jit']
    expect(settings.map((name) => db.prepare(`SELECT current_setting('${name}')`).get()?.[0])).toEqual([
      'off',
      'off',
      '1',
      'off',
    ])
  })

  it('has the same tables and columns as SQLite', async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-tables-'))
    const file = `file:${path.join(folder, 'empty.db')}`
    await (await openWriter({ databaseUrl: file, clock: systemClock })).close()
    const tablesOf = (url: string) => {
      const db = openForReading(databasePath(url))
      const own = db.tables().filter(({ table }) => !/^(_prisma|sqlite_)/.test(table))
      db.close()
      return Object.fromEntries(own.map(({ table, columns, primaryKey }) => [table, [columns.toSorted(), primaryKey]]))
    }
    expect(tablesOf(fleet.databaseUrl)).toEqual(tablesOf(file))
    await rm(folder, { recursive: true, force: true })
  })
})

describe('failover to a standby that lacks the latest transactions', () => {
  it.each([
    ['a proxy that points to the primary', false],
    // In the short run, tests/postgresql/simulation.test.ts covers a URL with both hosts.
    ...shortOrLong([], [['a URL with both hosts', true]]),
  ])('records the lost revisions again, using %s', async (_, hasBothHosts) => {
    const server = await startPostgres()
    onTestFinished(() => server.dispose())
    const etcd = await startEtcd({ version: '3.5', members: 1 })
    onTestFinished(() => etcd.stop())
    const bundle = await bundleCollector()
    onTestFinished(() => bundle.remove())
    const throughProxy = new URL(await createDatabase(server.url))
    const standby = await server.standby()
    onTestFinished(() => standby.dispose())
    const proxy = await startSwitchedProxy(server.port, standby.port)
    onTestFinished(() => proxy.stop())
    throughProxy.port = String(proxy.port)
    const hosts = `127.0.0.1:${server.port},127.0.0.1:${standby.port}`
    const databaseUrl = hasBothHosts
      ? `${throughProxy.href.replace(throughProxy.host, hosts)}?target_session_attrs=read-write`
      : throughProxy.href
    const args = [bundle.file, databaseUrl, `one=${etcd.endpoints.join(',')}`]
    const collector = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] })
    onTestFinished(() => void collector.kill('SIGKILL'))
    const stderr: string[] = []
    collector.stderr?.on('data', (text) => stderr.push(String(text)))
    const reader = await openReader({ databaseUrl, waitMs: 120_000 })
    onTestFinished(() => reader.close())
    const recordedTo = async () => (await reader.cluster('one').catch(() => null))?.epochs.at(-1)?.storedRevision ?? 0n
    const reached = async () => {
      const head = await headRevision(etcd)
      await until(
        `the history to reach ${head} (${stderr.slice(-3).join('')})`,
        async () => (await recordedTo()) >= head,
      )
      return head
    }
    await writeSeededLoad(etcd.endpoints, { seed, operations: 200, leases: false })
    const shared = await reached()
    await standby.lagBehind()
    // The new interned strings, keys and values get IDs that the standby will later assign to different rows.
    await writeSeededLoad(etcd.endpoints, { seed: seed + 1, operations: 200, leases: false })
    expect(await reached()).toBeGreaterThan(shared)
    await server.kill()
    await standby.promote()
    proxy.switch()
    // The case with both hosts waits for the collector to catch up before it writes to etcd again. This checks that a
    // failover is also detected while etcd is idle.
    if (hasBothHosts) await reached()
    await writeSeededLoad(etcd.endpoints, { seed: seed + 2, operations: 200, leases: false })
    const head = await reached()
    const cluster = await recordedCluster(reader, 'one')
    const { etcdctl } = await etcdBinary('3.5')
    expect(cluster.gaps).toEqual([])
    expect(await recordedEvents(reader, cluster, 1)).toEqual(await etcdctlEvents(etcd, etcdctl, 1n, head))
    expect((await reader.verify(cluster)).firstBad).toBeNull()
    // The message depends on what the collector was writing during the failover.
    await expect.poll(() => stderr.join('')).toMatch(/lost its latest transactions|switched to a different server/)
  })
})
