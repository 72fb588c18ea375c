// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openAuditStore, openReader } from '@/lib/store'
import { allRoutine, farFutureMs, prune, request } from '../../../support/history/prunedHistory'
import { writtenConfigMaps } from '../../../support/history/writtenConfigMaps'
import { runCli } from '../../../support/product/runCli'
import { bytes, change, testDatabase } from '../testDatabase'

const key = '/registry/configmaps/shop/one'

it.each([
  ['another person', 'ben', ['one']],
  ['the same person', 'ada', ['one', 'two']],
])('undoes the same objects after the requests have expired, if %s wrote the next', async (_, user, names) => {
  const record = await writtenConfigMaps()
  for (const name of ['one', 'two']) record.write('portal', name, { a: '1' }, { user: 'eli' })
  const undo = record.write('kubectl-patch', 'one', { a: '2' }, { user: 'ada' })
  record.write('kubectl-patch', 'two', { a: '2' }, { user, afterMs: 200 })
  await record.list()
  await record.deliverAudit()
  const undone = async (reader) =>
    (await request({ reader }, 'rollback', { key, undo, related: 'true' })).objects
      .map((object) => object.title.split('/').at(-1))
      .sort()
  expect(await undone(record.reader)).toEqual(names)
  const audit = await openAuditStore({ databaseUrl: record.databaseUrl, clock: systemClock })
  await audit.drop(record.cluster, farFutureMs).finally(() => audit.close())
  // The first reader has cached the requests.
  const reader = await openReader({ databaseUrl: record.databaseUrl })
  onTestFinished(() => reader.close())
  expect(await undone(reader)).toEqual(names)
})

it('takes an edit of metadata for the latest change, and not the creation', async () => {
  const record = await writtenConfigMaps()
  record.write('kubectl-create', 'one', { a: '1' })
  record.write('kubectl-annotate', 'one', {}, { annotations: { owner: 'ada' } })
  await record.list()
  const { out } = await runCli(['rollback', key, '--dry-run'], { env: { DATABASE_URL: record.databaseUrl } })
  expect(out).toMatch(/^-\s+owner: ada$/m)
  expect(out).not.toContain('delete')
})

it('says that retention has removed a change, and not that there was none', async () => {
  const record = await testDatabase()
  const identity = { key: bytes(key), resource: 'configmaps', namespace: 'shop', name: 'one', createRevision: 2n }
  const update = (revision: bigint) =>
    change({ ...identity, revision, version: revision - 1n, op: 'update', significance: 'none' })
  await record.append([change({ ...identity, revision: 2n }), update(3n), update(4n), change({ revision: 5n })])
  await prune(record, allRoutine)
  await expect(request(record, 'rollback', { key, undo: '3' })).rejects.toThrow('removed by retention')
  await expect(request(record, 'rollback', { key, undo: '5' })).rejects.toThrow('did not change this key')
})
