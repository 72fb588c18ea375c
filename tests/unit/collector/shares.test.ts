import { expect, it } from 'vitest'
import { createShares } from '@/lib/collector/shares'

it('a collector takes no more than its share of the clusters, even with concurrent attempts', async () => {
  const shares = createShares({ list: () => ({ id: 'two', names: ['a', 'b'] }) })
  const leases = await Promise.all(['a', 'b', 'c', 'd'].map((name) => shares.take(name, async () => name)))
  expect(leases).toEqual(['a', 'b', null, null])
  shares.ended('a')
  await expect(shares.take('c', () => Promise.reject(new Error('down')))).rejects.toThrow('down')
  expect(await shares.take('d', async () => 'd')).toBe('d')
})

it('a fleet starts more slowly while the collector is busy, but never stops starting', async () => {
  const names = Array.from({ length: 21 }, (_, at) => `c${at}`)
  let nowMs = 0
  const shares = createShares({
    list: () => ({ id: 'fleet', names }),
    clock: {
      async sleep(ms) {
        nowMs += ms
      },
    },
    utilization: () => ({ utilization: nowMs > 300 && nowMs <= 1_500 ? 0.9 : 0.2 }),
  })
  const startedMs = await Promise.all(names.slice(0, 5).map((name) => shares.take(name, async () => nowMs)))
  expect(startedMs).toEqual([0, 300, 1_200, 1_800, 2_100])
})
