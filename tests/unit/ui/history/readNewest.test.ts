import { expect, it } from 'vitest'
import { readNewest } from '@/app/_screens/history/log/readNewest'
import { createRandom } from '@/lib/demo/random'

const sizes = { head: 40, older: 1_000 }

it.each([1, 2, 3])(
  'shows every change once no check is due, also those that were stored late, with seed %i',
  async (seed) => {
    const random = createRandom(seed)
    const stored = Array.from({ length: 60 }, (_, at) => at + 1)
    const limits: number[] = []
    const read = async (limit: number) => {
      limits.push(limit)
      const items = stored
        .toSorted((a, b) => b - a)
        .map((revision) => ({ epoch: 1, revision: String(revision), ordinal: 0 }))
      return { items: items.slice(0, limit), nextCursor: items.length > limit ? 'older' : null }
    }
    let log = await readNewest({ loaded: () => undefined, read, sizes, depth: 'head' })
    let newest = 60
    for (let round = 0; round < 5; round++) {
      const late = ++newest
      for (let update = 0; update < 25; update++) {
        for (let count = random.integer(1, 5); count > 0; count--) stored.push(++newest)
        if (update === 6) stored.push(late)
        log = await readNewest({ loaded: () => log, read, sizes, depth: 'few' })
      }
      expect(log.uncheckedCount).toBeGreaterThan(sizes.head)
      log = await readNewest({ loaded: () => log, read, sizes, depth: 'authors' })
      expect(log.uncheckedCount).toBeUndefined()
      expect(log.items.map(({ revision }) => Number(revision))).toEqual(stored.toSorted((a, b) => b - a).slice(0, -20))
    }
    expect(limits.filter((limit) => limit > 10)).toHaveLength(6)
  },
)
