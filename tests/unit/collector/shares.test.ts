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
