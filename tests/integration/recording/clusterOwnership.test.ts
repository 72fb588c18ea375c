// @module-tag etcd
// @module-tag postgresql

import { Etcd3 } from 'etcd3'
import postgres from 'postgres'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { residentMiB } from '../../bench/measure'
import { type Fleet, startFleet } from '../../support/collector/fleet'
import { recordedCluster } from '../../support/history/readHistory'
import { isLongRun, shortOrLong } from '../../support/longRun'
import { until } from '../../support/until'

/** Tests collectors of one cluster on PostgreSQL with a slow server, clock skew and a pause inside a transaction. */

let fleet: Fleet
let sql: postgres.Sql
let client: Etcd3

beforeAll(async () => {
  fleet = await startFleet(['one'])
  sql = postgres(fleet.databaseUrl, { max: 2, onnotice: () => undefined })
  client = new Etcd3({ hosts: [...(fleet.clusters.get('one')?.endpoints ?? [])] })
  await until('the first collector to own the cluster', async () => (await token()) !== undefined)
  await fleet.waitForHeads()
})
afterAll(async () => {
  client?.close()
  await sql?.end({ timeout: 0 })
  await fleet?.dispose()
})

const token = async () => (await sql`SELECT token FROM lease`)[0]?.token

// Writing 400 MiB is slow. In the short run, inbox.test.ts and watchFailover.test.ts check the limits of the buffers.
if (isLongRun) {
  it('applies backpressure to etcd instead of buffering when the database is slow', async () => {
    const [{ pid = 0 } = {}] = fleet.collectors
    await sql.unsafe(`CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.5); RETURN NULL; END';
    CREATE TRIGGER slowly AFTER INSERT ON change EXECUTE FUNCTION slowly()`)
    const [beforeMiB, writtenMiB] = [residentMiB(pid), 400]
    let peakMiB = 0
    for (let i = 0; i < writtenMiB; i++) {
      await client.put('large').value(Buffer.alloc(1024 ** 2, i))
      peakMiB = Math.max(peakMiB, residentMiB(pid))
    }
    await sql`DROP TRIGGER slowly ON change`
    expect(peakMiB - beforeMiB).toBeLessThan(writtenMiB / 2)
    await fleet.waitForHeads()
  })
}

it("keeps the current owner when another collector's clock is an hour ahead", async () => {
  const before = await token()
  const stderr: string[] = []
  fleet.startCollector(undefined, 3_600_000).stderr?.on('data', (text) => stderr.push(String(text)))
  await until('the second to stand by', () => stderr.join('').includes('standing by'))
  expect(await token()).toBe(before)
})

it('takes over from a collector that is paused in a transaction, and fences its writes', async () => {
  const [first] = fleet.collectors
  const stderr: string[] = []
  first?.stderr?.on('data', (text) => stderr.push(String(text)))
  const before = await token()
  await sql.begin(async (transaction) => {
    // The lock blocks the collector inside its transaction. In the short run, the collector has stored no value yet, so
    // it blocks earlier, while it prepares its first statement on the `value` table.
    await transaction`LOCK TABLE value`
    await client.put('in').value('the middle')
    await until(
      'it to wait',
      async () => (await sql`SELECT FROM pg_locks WHERE NOT granted AND locktype = 'relation'`).length > 0,
    )
    first?.kill('SIGSTOP')
  })
  await until('the other to take over', async () => (await token()) !== before)
  const taken = await token()
  await fleet.waitForHeads()
  first?.kill('SIGCONT')
  await client.put('after').value('the pause')
  await until('the first to stand by', () => stderr.join('').includes('standing by'))
  await fleet.waitForHeads()
  expect(await token()).toBe(taken)
  const cluster = await recordedCluster(fleet.reader, 'one')
  expect(cluster.gaps).toEqual([])
  expect((await sql`SELECT count(*)::INT AS changes FROM change`)[0]).toEqual({ changes: shortOrLong(2, 402) })
  expect((await fleet.reader.verify(cluster)).firstBad).toBeNull()
})
