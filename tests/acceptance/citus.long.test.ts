// @module-tag etcd
// @module-tag postgresql

import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { startFleetOn } from '../support/collector/fleet'
import { headRevision } from '../support/etcd/etcdOracle'
import { report } from '../support/longRun'
import { callWithNode, createDatabase, runSql, startPostgres, withDatabase } from '../support/postgresql/postgresServer'
import { until } from '../support/until'

/** This test runs only with ETCDSCOPE_TEST_CITUS=1. The installed PostgreSQL must have the Citus extension. */

/** Starts a server with the settings from the manual. */
async function startCitus() {
  const manual = readFileSync(new URL('../../docs/operations/postgresql.md', import.meta.url), 'utf8')
  const settings = [...manual.matchAll(/^ +([a-z_.]+) = '?(.+?)'?$/gm)].map(([, name, value]) => `${name}=${value}`)
  const server = await startPostgres(...settings)
  onTestFinished(() => server.dispose())
  await runSql(server.url, 'CREATE EXTENSION citus')
  return server
}

const names = Array.from({ length: 20 }, (_, at) => `cluster-${at}`)
const patienceMs = 300_000

/** Keeps writing to the cluster, and returns a function that stops the writes. */
function writeSteadily(name: string, endpoints: readonly string[]): () => Promise<void> {
  const client = new Etcd3({ hosts: [...endpoints] })
  let isStopped = false
  const done = (async () => {
    for (let count = 0; !isStopped; count++) {
      const key = `/app/${count % 23}`
      await (count % 7 === 6 ? client.delete().key(key) : client.put(key).value(`${name} ${count} `.repeat(20)))
      await pause(500)
    }
  })()
  return async () => {
    isStopped = true
    await done.finally(() => client.close())
  }
}

it('records twenty clusters exactly through a killed worker and a rebalance', { timeout: 1_200_000 }, async () => {
  const servers = [await startCitus(), await startCitus(), await startCitus(), await startCitus()]
  const [coordinator, spare, ...workers] = servers.map(({ url }) => url)
  const firstWorker = servers[2]
  const addWorkers = workers.map((worker) => callWithNode('citus_add_node', worker))
  await runSql(coordinator, callWithNode('citus_set_coordinator_host', coordinator), ...addWorkers)
  const databaseUrl = await createDatabase(coordinator)
  const database = new URL(databaseUrl).pathname.slice(1)
  const fleet = await startFleetOn(databaseUrl, names)
  const stops = [...fleet.clusters].map(([name, { endpoints }]) => writeSteadily(name, endpoints))
  const stopWriting = () => Promise.all(stops.splice(0).map((stop) => stop()))
  onTestFinished(() => stopWriting().then(fleet.dispose))
  const { reader } = fleet

  async function clustersOn(worker: string): Promise<string[]> {
    const rows = await runSql(
      databaseUrl,
      `SELECT name FROM cluster JOIN citus_shards ON table_name::text = 'cluster_' || id || '.change'
       WHERE nodename || ':' || nodeport = '${new URL(worker).host}' ORDER BY name`,
    )
    return rows.map(({ name }) => String(name))
  }
  async function waitForNewRevisions(some: readonly string[]): Promise<void> {
    const heads = await Promise.all(some.map((name) => headRevision(fleet.clusters.get(name))))
    for (const [at, name] of some.entries()) {
      const stored = async () => (await reader.cluster(name).catch(() => null))?.epochs.at(-1)?.storedRevision ?? 0n
      await until(`${name} to record`, async () => (await stored()) > heads[at], patienceMs)
    }
  }

  await waitForNewRevisions(names)
  const [lost, others] = await Promise.all(workers.map(clustersOn))
  expect([lost.length > 0, others.length > 0, lost.length + others.length]).toEqual([true, true, names.length])
  report(`The workers have ${lost.length} and ${others.length} clusters.`)

  // Recording must use no two-phase commits. Each would leave a row in this table until Citus's recovery removes it.
  const twoPhaseCommits = async () =>
    (await runSql(databaseUrl, 'SELECT gid FROM pg_dist_transaction')).map(({ gid }) => gid)
  const earlier = await twoPhaseCommits()
  await waitForNewRevisions(names)
  expect((await twoPhaseCommits()).filter((gid) => !earlier.includes(gid))).toEqual([])

  await firstWorker.kill()
  try {
    const unavailable = /The Citus worker that stores this cluster's history is unavailable/
    await expect(reader.cluster(lost[0])).rejects.toThrow(unavailable)
    const rows = await reader.clusters()
    expect(rows.filter(({ storageError }) => unavailable.test(storageError ?? '')).map(({ name }) => name)).toEqual(
      lost,
    )
    // The outage lasts longer than the collector's ownership lease. The collector therefore has to acquire the clusters
    // of the killed worker again.
    const [{ now: killedAt }] = await runSql(databaseUrl, 'SELECT now()::text')
    const hasLeaseEnded = `SELECT WHERE now() > '${killedAt}'::timestamptz + interval '15 s'`
    do await waitForNewRevisions(others)
    while ((await runSql(databaseUrl, hasLeaseEnded)).length === 0)
    report('The other clusters kept recording while a worker was down.')
  } finally {
    await firstWorker.start()
  }
  await waitForNewRevisions(names)

  await runSql(spare, `CREATE DATABASE ${database}`)
  await runSql(withDatabase(spare, database), 'CREATE EXTENSION citus')
  await runSql(databaseUrl, callWithNode('citus_add_node', spare), 'SELECT citus_rebalance_start()')
  const state = async () => (await runSql(databaseUrl, 'SELECT state::text FROM citus_rebalance_status()'))[0]?.state
  do await waitForNewRevisions(names)
  while (['scheduled', 'running'].includes(await state()))
  expect(await state()).toBe('finished')
  const moved = await clustersOn(spare)
  expect(moved.length).toBeGreaterThan(0)
  report(`The rebalance moved ${moved.length} clusters to the third worker.`)

  await waitForNewRevisions(names)
  await stopWriting()
  await fleet.waitForHeads(patienceMs)
  let changes = 0
  for (const { name, recorded, witnessed } of await fleet.compare()) {
    expect(recorded, name).toEqual(witnessed)
    const cluster = await reader.cluster(name)
    expect([cluster.gaps, (await reader.verify(cluster)).firstBad], name).toEqual([[], null])
    changes += recorded.length
  }
  report(`All ${changes} changes equal etcd's.`)
})
