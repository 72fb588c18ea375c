// @module-tag postgresql

import { execFileSync } from 'node:child_process'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { keepAll } from '../../../lib/contract'
import { systemClock as clock } from '../../../lib/core/clock'
import { startSimulatedEtcd } from '../../../lib/simulation'
import { openAuditStore, openOperatorWriter, openReader, openServerStores, openWriter } from '../../../lib/store'
import { onJobCommit } from '../../../lib/store/commits'
import { readAuditRequests } from '../../support/history/recordedAudit'
import { startPostgres } from '../../support/postgresql/postgresServer'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'
import { freshDatabase, temporaryFolder, testDatabase } from '../../unit/store/testDatabase'

/** Background jobs do not poll. They depend on the server's poll, and on its messages to the collector. */

async function postgresUrl(): Promise<string> {
  const server = await startPostgres('fsync=off')
  onTestFinished(server.dispose)
  return `postgresql://postgres@127.0.0.1:${server.port}/postgres`
}

async function opened<Store extends { close(): Promise<void> }>(opening: Promise<Store>): Promise<Store> {
  const store = await opening
  onTestFinished(() => store.close())
  return store
}

describe.each([
  ['SQLite', freshDatabase],
  ['PostgreSQL', postgresUrl],
])('on %s', (_, createDatabase) => {
  it("runs the collector's jobs for the commits of another instance", async () => {
    const databaseUrl = await createDatabase()
    const etcd = await startSimulatedEtcd({ names: ['a'], clock, random: Math.random })
    onTestFinished(() => etcd.close())
    const product = await startProduct({ DATABASE_URL: databaseUrl, ETCDCTL_ENDPOINTS: etcd.endpoints.join() })
    onTestFinished(product.dispose)
    const options = { databaseUrl, clock }
    const reader = await opened(openReader(options))
    const operator = await opened(openOperatorWriter(options))
    const audit = await opened(openAuditStore(options))
    const writer = await opened(openWriter(options))
    const cluster = await until('the recording', async () =>
      (await reader.clusters()).find(({ snapshot }) => snapshot?.document.state === 'live'),
    )
    const lastRun = async () => (await writer.retentionState(cluster))?.startedAt

    // The first round can still be done by the jobs' first runs.
    for (const round of [1, 2]) {
      const before = await lastRun()
      await operator.setRetentionPolicy(cluster, { ...keepAll, heartbeatsMs: round * 86_400_000 }, Date.now())
      await until('a run of retention', async () => (await lastRun()) !== before)

      await operator.deleteCluster(await writer.ensureCluster('old', 'etcd', false))
      await until('the erasure', () => product.output.filter((line) => line.includes('erased')).length === round)
    }
    await audit.append(cluster, [{ ...readAuditRequests()[0], atMs: Date.now() - 3_600_000 }])
    await until('attribution', async () => (await audit.openPages(cluster, { before: null, limit: 1 })).length === 0)
    expect(product.output.filter((line) => /MaxListeners/.test(line))).toEqual([])
  })
})

it('announces a commit of the CLI', async () => {
  const { databaseUrl } = await testDatabase()
  let isAnnounced = false
  onTestFinished(onJobCommit('audit', () => (isAnnounced = true)))
  await opened(openServerStores({ databaseUrl, pollMs: 50 }))
  const program = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
  const log = path.resolve(import.meta.dirname, '../../fixtures/audit/audit.log.gz')
  execFileSync(process.execPath, [program, 'import-audit', log, '--cluster', 'prod'], {
    cwd: temporaryFolder(),
    env: { DATABASE_URL: databaseUrl },
  })
  await until('the announcement', () => isAnnounced)
})
