// @module-tag postgresql

import postgres from 'postgres'
import { expect, it, onTestFinished } from 'vitest'
import { openCollectorStores, openServerStores } from '../../lib/store'
import { until } from '../support/until'
import { put } from '../unit/api/recordedStore'
import { freshDatabase } from '../unit/store/testDatabase'
import { usePostgresql } from './usePostgresql'

usePostgresql()

async function setUp() {
  const databaseUrl = await freshDatabase()
  const { writer, close } = await openCollectorStores(databaseUrl)
  const sql = postgres(databaseUrl)
  onTestFinished(async () => void (await Promise.all([close(), sql.end({ timeout: 0 })])))
  const [slow, other] = await Promise.all(
    ['slow', 'other'].map(async (name) => {
      const cluster = await writer.ensureCluster(name, 'etcd', false)
      const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
      const append = () =>
        writer.append({ cluster, epoch: 1, ownership, changes: [put(1, `/${name}`, 'x')], through: 1n })
      return { cluster, ownership, append }
    }),
  )
  const waiting = async () =>
    (
      await sql`SELECT FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE NOT granted AND datname = current_database()`
    ).length
  return { databaseUrl, writer, sql, slow, other, waiting }
}

it("does not let a cluster's long transaction delay its own lease and samples, or another cluster", async () => {
  const { writer, sql, slow, other, waiting } = await setUp()
  const blocked: Promise<unknown>[] = []
  await sql.begin(async (transaction) => {
    await transaction`SELECT FROM epoch WHERE cluster_id = ${slow.cluster.id} FOR NO KEY UPDATE`
    blocked.push(slow.append())
    await until('the append to wait', async () => (await waiting()) > 0)
    // `ensureCluster` needs every lock. While it waits, other writes must not queue behind it.
    blocked.push(writer.ensureCluster('third', 'etcd', false))
    await until('the exclusive write to wait', async () => (await waiting()) > 1)
    expect(await writer.renew(slow.cluster, slow.ownership, 600_000, Date.now())).toBe(true)
    await writer.writeSamples(slow.cluster, Date.now(), [
      { metric: 'up', kind: 'gauge', labels: {}, spanMs: 0, value: 1 },
    ])
    expect(await other.append()).toEqual({ appended: 1, cursor: 1n })
    expect(await Promise.race([...blocked, 'still waiting'])).toBe('still waiting')
  })
  await Promise.all(blocked)
})

it.for([
  ['the client disconnects', null, /closed the request/],
  ['the deadline passes', 2_000, /took more than 2 seconds/],
])('cancels a read on the server when %s', async ([, deadlineMs, message]) => {
  const { databaseUrl, sql, slow, waiting } = await setUp()
  // Without the cancellation, the query would wait for the lock for ten minutes.
  const web = await openServerStores({ databaseUrl: `${databaseUrl}?lock_timeout=600000` })
  onTestFinished(web.close)
  await sql.begin(async (transaction) => {
    await transaction`LOCK TABLE leader_change`
    const client = new AbortController()
    const read = web.cancellable(client.signal, deadlineMs, () => web.reader.leaderChanges(slow.cluster, 0, 1))
    const rejected = expect(read).rejects.toThrow(message)
    if (deadlineMs === null) {
      await until('the read to wait', async () => (await waiting()) > 0)
      client.abort()
    }
    await rejected
    await until('the query to end', async () => (await waiting()) === 0)
  })
  expect(await web.reader.leaderChanges(slow.cluster, 0, 1)).toEqual([])
})
