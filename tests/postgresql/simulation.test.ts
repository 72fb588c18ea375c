// @module-tag postgresql

import { expect, it, onTestFinished } from 'vitest'
import { openPostgres } from '@/lib/store/sql/engine/postgresql/openPostgres'
import { compareRecord } from '../simulation/support/compareRecord'
import { beforeWrites, openShelf, runWorld, type Shelf } from '../simulation/support/runWorld'
import { playSchedule } from '../simulation/support/schedule'
import { byRun } from '../support/longRun'
import { startPostgres } from '../support/postgresServer'
import { seededRandom } from '../support/seededRandom'

/**
 * Runs the simulation on a real PostgreSQL with injected faults. The faults are synchronous, so simulated time does not
 * advance during them.
 */

function ask(url: string, sql: string): void {
  const db = openPostgres(url, { busyTimeoutMs: 10_000 })
  try {
    db.exec(sql)
  } finally {
    db.close()
  }
}

const troubles = ['cutConnections', 'movedLeader', 'recorderRestarted', 'repeatedEvents', 'memberAway'] as const

/** Injects the database faults in order, each before a write that the seed selects. */
async function play(shelf: Shelf, seed: number, mishaps: (() => void)[]): Promise<void> {
  const random = seededRandom(seed)
  let writesLeft = 2
  const before = () => {
    if (writesLeft-- > 0) return
    writesLeft = 1 + Math.floor(random() * 3)
    mishaps.shift()?.()
  }
  const chosen = Array.from({ length: 8 }, () => troubles[Math.floor(random() * troubles.length)] ?? 'movedLeader')
  const { result, cluster, log } = await runWorld(
    shelf,
    seed,
    { breakWriter: (writer) => beforeWrites(writer, before) },
    (world) => playSchedule(world, chosen),
  )
  // A reader fails once after a failover, and discards its caches.
  await shelf.reader
    .clusters()
    .catch((error) => expect(error.message).toBe('the connection switched to a different server'))
  expect(mishaps).toEqual([])
  expect(await compareRecord(shelf.reader, cluster, result), `seed ${seed}\n${log.join('\n')}`).toEqual([])
}

it('records the exact history through lost connections, a database crash and a failover to a lagging standby', async () => {
  const server = await startPostgres('fsync=off')
  onTestFinished(() => server.dispose())
  const standby = await server.standby()
  onTestFinished(() => standby.dispose())
  const both = server.url.replace(`:${server.port}`, `:${server.port},127.0.0.1:${standby.port}`)
  const shelf = await openShelf(`${both}?target_session_attrs=read-write`)
  onTestFinished(() => shelf.close())
  const ours = "FROM pg_stat_activity WHERE application_name = 'etcdscope' AND pid <> pg_backend_pid()"
  const cut = () => ask(server.url, `SELECT pg_terminate_backend(pid, 5000) ${ours}`)

  for (const seed of byRun([1], [1, 2, 3])) await play(shelf, seed, [cut, cut])
  for (const seed of byRun([4], [4, 5])) await play(shelf, seed, [server.crash])
  const lag = () => {
    ask(standby.url, 'SELECT pg_sleep(0.5)')
    ask(standby.url, "ALTER SYSTEM SET primary_conninfo = ''")
    ask(standby.url, 'SELECT pg_reload_conf(), pg_sleep(0.2)')
  }
  const failOver = () => {
    void server.kill()
    ask(standby.url, 'SELECT pg_promote()')
  }
  await standby.following()
  await play(shelf, 6, [lag, failOver])
})
