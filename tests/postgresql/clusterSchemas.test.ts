// @module-tag postgresql

import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock as clock } from '@/lib/core/clock'
import { copyDatabase, openAuditStore, openOperatorWriter, openReader, openWriter } from '@/lib/store'
import { tablesInEverySchema } from '@/lib/store/sql/citus/copyToSchemas'
import { createRegistrySql } from '@/lib/store/sql/citus/schemas'
import { clusterTables } from '@/lib/store/sql/clusters/eraseClusters'
import { findMigrations } from '@/lib/store/sql/engine/migrations'
import { createDatabase, runSql, workersOf } from '../support/postgresql/postgresServer'
import { bytes, change, temporaryFolder, text } from '../unit/store/testDatabase'
import { usePostgresql } from './usePostgresql'

/** Tests the layout for Citus, which has one schema per cluster. The tests run on Citus or on plain PostgreSQL. */
usePostgresql()

const server = () => process.env.ETCDSCOPE_TEST_POSTGRESQL ?? ''

async function databaseWithSchemas(): Promise<string> {
  const url = await createDatabase(server())
  if ((await workersOf(server())).length === 0) await runSql(url, createRegistrySql)
  return url
}

async function open<Store extends { close(): Promise<void> }>(opening: Promise<Store>): Promise<Store> {
  const store = await opening
  onTestFinished(() => store.close())
  return store
}

/**
 * Appends versions of one key. The values are similar, so the store keeps them as deltas. In a database without cluster
 * schemas, a delta can be based on a value of another cluster.
 */
async function record(writer, name: string, revisions: readonly number[]) {
  const cluster = await writer.ensureCluster(name, 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 60_000, Date.now())
  const changes = revisions.map((at) =>
    change({
      revision: BigInt(at),
      version: BigInt(at),
      createRevision: 1n,
      op: at === 1 ? 'create' : 'update',
      key: bytes('/app/key'),
      resource: `${name}s`,
      value: bytes(contentOf(name, at)),
      summary: name,
    }),
  )
  await writer.append({ cluster, epoch: 1, ownership, changes, through: changes.at(-1).revision })
  await writer.release(cluster, ownership)
  return cluster
}
const contentOf = (name: string, revision: number) => `${[...Array(200).keys()]} ${name} ${revision}`
const column = async (url: string, sql: string) => (await runSql(url, sql)).map((row) => Object.values(row)[0])

it('separates shared from per-cluster tables, and applies a later migration to each cluster schema', async () => {
  const databaseUrl = await databaseWithSchemas()
  await record(await open(openWriter({ databaseUrl, clock })), 'one', [1])
  const tablesIn = (schema: string) =>
    column(databaseUrl, `SELECT tablename FROM pg_tables WHERE schemaname = '${schema}' AND tablename !~ '^_|_[0-9]+$'`)
  const [shared, own] = [await tablesIn('public'), await tablesIn('cluster_1')]
  const namesIn = (tables) => tables.flatMap(({ table, owns = [] }) => [table, ...namesIn(owns)])
  // `migrate-store` must know how to assign the rows of each per-cluster table to a cluster. If a new table fails this
  // check, add it to one of these lists or keep it on the coordinator.
  expect([...namesIn(clusterTables), ...tablesInEverySchema, 'value']).toEqual(expect.arrayContaining(own))
  expect(shared.filter((table) => own.includes(table))).toEqual(['upkeep'])

  // Citus needs a primary key to move a table while it is written, and rejects a foreign key that leaves the schema.
  const constraints = `FROM pg_constraint WHERE connamespace = 'cluster_1'::regnamespace`
  expect(await column(databaseUrl, `SELECT conrelid ${constraints} AND contype = 'p'`)).toHaveLength(own.length)
  const referenced = await column(databaseUrl, `SELECT confrelid::regclass::text ${constraints} AND contype = 'f'`)
  expect(referenced.filter((table) => !String(table).startsWith('cluster_1.'))).toEqual([])

  const migrationsDir = temporaryFolder()
  cpSync(findMigrations('postgresql'), migrationsDir, { recursive: true })
  mkdirSync(join(migrationsDir, '99990101000000_later'))
  writeFileSync(
    join(migrationsDir, '99990101000000_later', 'migration.sql'),
    `-- A comment; with a semicolon.
     ALTER TABLE "change" ADD COLUMN "note" TEXT;
     UPDATE "change" SET "note" = 'a;b';
     DROP INDEX "change_meant";
     CREATE INDEX "change_note" ON "change"("note");
     CREATE TABLE "later" ("cluster_id" BIGINT PRIMARY KEY,
       CONSTRAINT "later_fkey" FOREIGN KEY ("cluster_id") REFERENCES "cluster" ("id") ON DELETE RESTRICT);
     ALTER TABLE "silence" ADD COLUMN "note" TEXT;`,
  )
  await record(await open(openWriter({ databaseUrl, clock, migrationsDir })), 'two', [1])
  expect(await column(databaseUrl, 'SELECT note FROM cluster_1.change')).toEqual(['a;b'])
  expect(await column(databaseUrl, 'SELECT note FROM cluster_2.change')).toEqual([null])
  expect(await column(databaseUrl, 'SELECT note FROM silence')).toEqual([])
  expect(await tablesIn('cluster_1')).toContain('later')
})

it('copies clusters that share values into separate schemas, then records and deletes them independently', async () => {
  const source = `file:${join(temporaryFolder(), 'source.db')}`
  const before = await open(openWriter({ databaseUrl: source, clock }))
  const clusters = [await record(before, 'one', [1, 2]), await record(before, 'two', [1, 2])]
  await before.writeSamples(clusters[1], 1_000, [{ metric: 'up', kind: 'gauge', labels: {}, value: 1, spanMs: 0 }])
  const line = { atMs: 1, member: 'a', level: 'info', kind: 'other', message: 'copied', fields: {}, digest: 1 }
  await (await open(openAuditStore({ databaseUrl: source, clock }))).appendLog(clusters[1], [line])
  const databaseUrl = await databaseWithSchemas()
  await copyDatabase({ databaseUrl: source, to: databaseUrl })
  await expect(copyDatabase({ databaseUrl, to: source })).rejects.toThrow('which etcdscope cannot copy')

  const [writer, reader] = [await open(openWriter({ databaseUrl, clock })), await open(openReader({ databaseUrl }))]
  await record(writer, 'three', [1, 2])
  for (const name of ['one', 'two', 'three']) await record(writer, name, [3])
  for (const cluster of await reader.clusters()) {
    expect(await reader.verify(cluster)).toMatchObject({ checkedChanges: 3, firstBad: null })
    const row = await reader.valueAt(cluster, 1, bytes('/app/key'), 2n)
    expect([text(row.value), row.resource]).toEqual([contentOf(cluster.name, 2), `${cluster.name}s`])
  }
  expect(await Promise.all(clusters.map((one) => reader.metricNames(one)))).toEqual([
    [],
    [{ metric: 'up', kind: 'gauge' }],
  ])
  await (await open(openAuditStore({ databaseUrl, clock }))).appendLog(clusters[1], [
    { ...line, message: 'new', digest: 2 },
  ])
  expect(await column(databaseUrl, 'SELECT message FROM cluster_2.log_line ORDER BY id')).toEqual(['copied', 'new'])
  const cursors = async () =>
    (await reader.changeCounters()).filter(({ topic }) => topic === 'changes').map(({ cursor }) => cursor)
  await expect.poll(cursors).toEqual(['1:3', '1:3', '1:3'])

  await (await open(openOperatorWriter({ databaseUrl, clock }))).deleteCluster(clusters[0])
  expect(await writer.eraseDeletedClusters(async () => undefined, new AbortController().signal)).toBe(1)
  expect(await column(databaseUrl, "SELECT to_regnamespace('cluster_1')")).toEqual([null])
  expect((await reader.clusters()).map(({ name }) => name)).toEqual(['three', 'two'])
})
