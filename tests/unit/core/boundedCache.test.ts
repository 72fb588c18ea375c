import { describe, expect, it } from 'vitest'
import { createBoundedCache } from '@/lib/core/boundedCache'
import { seededRandom } from '../../support/generators/seededRandom'

describe('createBoundedCache', () => {
  it('returns only the latest value of a key, regardless of evictions', () => {
    const random = seededRandom(3)
    const cache = createBoundedCache<number, number>(20_000)
    const expected = new Map<number, number>()
    let hits = 0
    for (let step = 0; step < 20_000; step++) {
      const key = Math.floor(random() * 100)
      const roll = random()
      if (roll < 0.4) {
        cache.set(key, step, Math.floor(random() * 400))
        expected.set(key, step)
      } else if (roll < 0.5) {
        cache.delete(key)
        expected.delete(key)
      } else {
        const found = cache.get(key)
        if (found !== undefined) {
          expect(found).toBe(expected.get(key))
          hits++
        }
      }
    }
    expect(hits).toBeGreaterThan(1000)
  })

  it('keeps recently used entries and evicts others to stay within its limit', () => {
    const cache = createBoundedCache<number, string>(10_000)
    cache.set(-1, 'used', 100)
    for (let key = 0; key < 1000; key++) {
      cache.set(key, `${key}`, 100)
      expect(cache.get(-1)).toBe('used')
    }
    const kept = Array.from({ length: 1000 }, (_, key) => cache.get(key)).filter((value) => value !== undefined)
    expect(kept.length).toBeLessThanOrEqual(10_000 / 300)
    expect(cache.get(999)).toBe('999')
  })

  it('rejects an oversized value and drops the previous value of its key', () => {
    const cache = createBoundedCache<string, string>(10_000)
    cache.set('k', 'small', 10)
    cache.set('k', 'huge', 9_000)
    expect(cache.get('k')).toBeUndefined()
    cache.set('k', 'small', 10)
    cache.clear()
    expect(cache.get('k')).toBeUndefined()
  })
})
