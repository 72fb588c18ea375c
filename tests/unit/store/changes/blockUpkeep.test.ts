// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { prefixRange } from '@/lib/core/text/keyBytes'
import { headsOf } from '@/lib/store/sql/changes/blocks/blockSource'
import { noCondition } from '@/lib/store/sql/changes/blocks/buildBlock'
import { databasePath, openForReading } from '@/lib/store/sql/engine/openDatabase'
import { createStatements } from '@/lib/store/sql/engine/statements'
import { openTables, scopedToCluster } from '../../../support/history/databaseTables'
import { feedHistory } from '../../../support/history/feedHistory'
import { buildBlocks, indexHistory } from '../../../support/history/indexHistory'
import { request, storedChanges } from '../../../support/history/prunedHistory'
import { bytes, change } from '../testDatabase'

async function indexed() {
  const history = await feedHistory()
  const tables = openTables(history.databaseUrl)
  onTestFinished(tables.close)
  return {
    ...history,
    tables,
    appendMany: (length: number, given = (_: number) => ({})) =>
      history.append(Array.from({ length }, (_, at) => history.write({ significance: 'heartbeat', ...given(at) }))),
    async sizes() {
      await indexHistory(history)
      return tables.column('SELECT changes FROM change_block ORDER BY epoch_id, through').map(Number)
    },
  }
}

it('gives the newest changes a block once they are many, or costly to search', async () => {
  const { appendMany, sizes } = await indexed()
  await appendMany(2_000)
  expect(await sizes()).toEqual([])
  await appendMany(100)
  expect(await sizes()).toEqual([2_100])
  await appendMany(150, () => ({ significance: 'spec' }))
  expect(await sizes()).toEqual([2_100])
  await appendMany(10, () => ({ significance: 'spec', value: Buffer.alloc(100_000, 'a') }))
  expect(await sizes()).toEqual([2_100, 160])
})

it('leaves the changes without a block whose authors can still arrive', async () => {
  const { appendMany, sizes, audit, nowMs } = await indexed()
  await audit([{ user: 'ada', atMs: nowMs }])
  await appendMany(2_500)
  expect(await sizes()).toEqual([])
  await appendMany(5, () => ({ atMs: nowMs + 50_000 }))
  expect(await sizes()).toEqual([2_500])
})

it('merges small blocks with their words, but not the last few', async () => {
  const history = await indexed()
  await history.appendMany(150, (at) => ({ significance: 'spec', op: 'create', value: bytes(`word${at}x`) }))
  buildBlocks(history, 11n)
  expect(await history.sizes()).toHaveLength(14)
  await history.appendMany(20)
  buildBlocks(history, 11n)
  expect(await history.sizes()).toEqual([170])
  for (const at of [0, 10, 11, 149]) {
    const edited = { terms: [{ anyOf: [`word${at}x`] }], withUnindexed: false }
    expect(await storedChanges(history, { edited })).toMatchObject([{ revision: BigInt(at + 1) }])
  }
})

it('lists and counts a revision with more changes than 16 bits can number, and far revisions', async () => {
  const { append, reader, cluster, sizes } = await indexed()
  const manager = (ordinal: number) => (ordinal % 30_000 === 9_999 ? 'helm' : null)
  const huge = Array.from({ length: 70_000 }, (_, ordinal) =>
    change({
      revision: 5n,
      ordinal,
      key: bytes(`/k/${ordinal}.`),
      value: null,
      significance: 'none',
      manager: manager(ordinal),
    }),
  )
  await append(huge)
  const far = [2n ** 40n, 2n ** 62n, 2n ** 62n + 1n]
  await append(far.map((revision) => change({ revision, atMs: huge[0].atMs, manager: 'helm' })))
  expect((await sizes()).reduce((sum, size) => sum + size)).toBe(70_000)
  await append(
    Array.from({ length: 2_100 }, (_, at) =>
      change({ revision: far[2] + BigInt(at + 1), atMs: huge[0].atMs, value: null }),
    ),
  )
  expect((await sizes()).reduce((sum, size) => sum + size)).toBe(72_103)
  const positions = async (filter, page = {}) =>
    (await reader.changes(cluster, filter, { order: 'asc', limit: 9, after: null, ...page })).map(
      ({ revision, ordinal }) => [revision, ordinal],
    )
  const ofHelm = [...[9_999, 39_999, 69_999].map((ordinal) => [5n, ordinal]), ...far.map((revision) => [revision, 0])]
  expect(await positions({ managers: ['helm'] })).toEqual(ofHelm)
  expect(await positions({ text: '/k/68000.' })).toEqual([[5n, 68_000]])
  const after = { epoch: 1, revision: 5n, ordinal: 66_000 }
  expect(await positions({}, { order: 'desc', limit: 1, after })).toEqual([[5n, 65_999]])
  expect(await reader.countChanges(cluster, { keyPart: bytes('/k/6') }, {})).toMatchObject([{ changes: 11_111 }])
})

it('counts the authors of any number of changes', async () => {
  const history = await indexed()
  await history.appendMany(3, () => ({ manager: 'helm' }))
  await history.appendMany(10_500, (at) => ({ manager: 'kubelet', name: `n${at % 9}` }))
  await history.sizes()
  expect(await request(history, 'authors')).toMatchObject({
    items: [
      { name: 'kubelet', changes: 10_500 },
      { name: 'helm', changes: 3 },
    ],
    truncated: false,
  })
})

it('ends a block early if its edits have many words, and indexes all of them', async () => {
  const { appendMany, tables, ...history } = await indexed()
  await appendMany(90, (at) => ({ significance: 'spec', op: 'create', value: bytes(`n${at} `.padEnd(100_000, 'x')) }))
  buildBlocks(history)
  expect(tables.column('SELECT changes FROM change_block ORDER BY through').map(Number)).toEqual([42, 42, 6])
})

it.each(['asc', 'desc'])('yields no change twice if blocks are merged during a read (%s)', async (order) => {
  const history = await indexed()
  await history.appendMany(200)
  buildBlocks(history, 10n)
  const root = openForReading(databasePath(history.databaseUrl))
  onTestFinished(() => root.close())
  const content = { only: noCondition, withAuthors: false }
  const query = { epochId: 1, from: 0n, to: 200n, order, isBrief: true, isExact: false, content }
  const batches = headsOf(createStatements(scopedToCluster(root)), query)
  const first = batches.next().value
  expect(await history.sizes()).toEqual([200])
  expect([first, ...batches].flat().reduce((sum, { changes }) => sum + changes, 0)).toBe(200)
})

it('finds and counts the changes of keys in a long range, whether or not their kinds tell them apart', async () => {
  const history = await indexed()
  const resources = ['leases', 'leases', 'leases', 'secrets', 'pods']
  const writes = Array.from({ length: 2_500 }, (_, at) => ({
    ...history.write({
      resource: resources[at % 5],
      name: `n${at % 3}${at % 500 === 3 ? 'rare' : ''}`,
      manager: at % 7 ? 'x' : 'helm',
    }),
    revision: BigInt(1 + 30 * at),
  }))
  await history.append(writes)
  buildBlocks(history, 20_000n)
  for (const [filter, matches] of [
    [{ keyRange: prefixRange('/registry/leases/') }, (one) => one.resource === 'leases'],
    [{ keyRange: prefixRange('/registry/leases/shop/n1') }, (one) => one.resource === 'leases' && one.name === 'n1'],
    [{ keyRange: prefixRange('/registry/') }, () => true],
    [{ name: 'n0' }, (one) => one.name === 'n0'],
    [{ name: 'n0rare' }, (one) => one.name === 'n0rare'],
  ]) {
    const ofHelm = { ...filter, managers: ['helm'] }
    const expected = writes.filter((one) => matches(one) && one.manager === 'helm').map(({ revision }) => revision)
    expect((await storedChanges(history, ofHelm)).map(({ revision }) => revision)).toEqual(expected)
    expect(await history.reader.countChanges(history.cluster, filter, {})).toMatchObject([
      { changes: writes.filter(matches).length },
    ])
  }
})
