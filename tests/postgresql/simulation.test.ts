// @module-tag postgresql

import { expect, it, onTestFinished } from 'vitest'
import { openPostgres } from '@/lib/store/sql/engine/postgresql/openPostgres'
import { compareRecord } from '../simulation/support/compareRecord'
import { beforeWrites, openSharedDatabase, runWorld, type SharedDatabase } from '../simulation/support/runWorld'
import { runSchedule } from '../simulation/support/schedule'
import { seededRandom } from '../support/generators/seededRandom'
import { shortOrLong } from '../support/longRun'
import { startPostgres } from '../support/postgresql/postgresServer'

/**
 * Runs the simulation on a real PostgreSQL with injected faults. The faults are synchronous, so simulated time does not
 * advance during them.
 */

function execSql(url: string, sql: string): void {
  const db = openPostgres(url, { busyTimeoutMs: 10_000 })
  try {
    db.exec(sql)
  } finally {
    db.close()
  }
}

/** Blocks until the query returns a row. */
function waitForSql(url: string, query: string): void {
  const poll = 'PERFORM pg_sleep(0.02), pg_stat_clear_snapshot()'
  execSql(url, `DO $$ BEGIN WHILE NOT EXISTS (${query}) LOOP ${poll}; END LOOP; END $$`)
}

const etcdFaults = ['cutConnections', 'movedLeader', 'recorderRestarted', 'repeatedEvents', 'memberAway'] as const

/** Runs one simulation and injects the database faults in order. The seed selects the write that each one precedes. */
async function runWithFaults(shelf: SharedDatabase, seed: number, databaseFaults: (() => void)[]): Promise<void> {
  const random = seededRandom(seed)
  let writesLeft = 2
  const before = () => {
    if (writesLeft-- > 0) return
    writesLeft = 1 + Math.floor(random() * 3)
    databaseFaults.shift()?.()
  }
  const chosen = Array.from({ length: 8 }, () => etcdFaults[Math.floor(random() * etcdFaults.length)] ?? 'movedLeader')
  const { result, cluster, log } = await runWorld(
    shelf,
    seed,
    { breakWriter: (writer) => beforeWrites(writer, before) },
    (world) => runSchedule(world, chosen),
  )
  // After a failover, the reader's first query fails and clears its caches. This query absorbs that failure.
  await shelf.reader
    .clusters()
    .catch((error) => expect(error.message).toBe('the connection switched to a different server'))
  expect(databaseFaults).toEqual([])
  expect(await compareRecord(shelf.reader, cluster, result), `seed ${seed}\n${log.join('\n')}`).toEqual([])
}

it('records the exact history through lost connections, a database crash and a failover to a lagging standby', async () => {
  const server = await startPostgres('fsync=off')
  onTestFinished(() => server.dispose())
  const standby = await server.standby()
  onTestFinished(() => standby.dispose())
  const both = server.url.replace(`:${server.port}`, `:${server.port},127.0.0.1:${standby.port}`)
  const shelf = await openSharedDatabase(`${both}?target_session_attrs=read-write`)
  onTestFinished(() => shelf.close())
  const ours = "FROM pg_stat_activity WHERE application_name = 'etcdscope' AND pid <> pg_backend_pid()"
  const cut = () => execSql(server.url, `SELECT pg_terminate_backend(pid, 5000) ${ours}`)

  for (const seed of shortOrLong([1], [1, 2, 3])) await runWithFaults(shelf, seed, [cut, cut])
  for (const seed of shortOrLong([4], [4, 5])) await runWithFaults(shelf, seed, [server.crash])
  const lag = () => {
    waitForSql(server.url, 'SELECT FROM pg_stat_replication WHERE replay_lsn >= pg_current_wal_flush_lsn()')
    execSql(standby.url, "ALTER SYSTEM SET primary_conninfo = ''")
    execSql(standby.url, 'SELECT pg_reload_conf()')
    waitForSql(standby.url, 'SELECT WHERE NOT EXISTS (SELECT FROM pg_stat_wal_receiver)')
  }
  const failOver = () => {
    void server.kill()
    execSql(standby.url, 'SELECT pg_promote()')
  }
  await standby.following()
  await runWithFaults(shelf, 6, [lag, failOver])
})
