// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { openTables } from '../../../support/history/databaseTables'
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
