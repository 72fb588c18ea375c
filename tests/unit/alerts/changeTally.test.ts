// @module-tag slow

import { expect, it } from 'vitest'
import { ChangeTally, tallyLimit } from '@/lib/alerts/evaluation/changeTally'

const windowMs = 3_000
const key = Buffer.from('key')

function setUp() {
  const tally = new ChangeTally({ groupOf: () => ({}), windowMs, zeroIfEmpty: true })
  const add = async (count: number, atMs: number) => {
    for (let added = 0; added < count; added++) await tally.add({ origin: 'watch', key, atMs, revision: 2n })
  }
  return { add, countAt: (nowMs: number) => tally.at(nowMs)[0]?.value }
}

it('does not count changes that have left the window toward the limit', async () => {
  const { add, countAt } = setUp()
  const perSecond = tallyLimit / 4
  const counts = []
  for (let second = 1; second <= 5; second++) {
    await add(perSecond, second * 1_000)
    counts.push(countAt(second * 1_000))
  }
  expect(counts).toEqual([1, 2, 3, 3, 3].map((seconds) => seconds * perSecond))
})

it('fails instead of undercounting, until the changes that it dropped have left the window', async () => {
  const { add, countAt } = setUp()
  await add(tallyLimit, 1_000)
  await add(5, 2_000)
  expect(() => countAt(2_000)).toThrow(/More than 200000 changes/)
  expect(() => countAt(1_000 + windowMs)).toThrow(/More than 200000 changes/)
  expect(countAt(2_000 + windowMs)).toBe(0)
})
