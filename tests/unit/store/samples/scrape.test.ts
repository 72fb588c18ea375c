import { expect, it } from 'vitest'
import { encodeHistogram } from '@/lib/store/samples/histogram'
import { decodeScrape, encodeScrape } from '@/lib/store/samples/scrape'

const values = [0, -0, 253, 254, 255, 2 ** 32 - 1, 2 ** 32, -1, 0.1, Number.MAX_VALUE, Number.MIN_VALUE]
const samples = new Map(
  values.map((value, at) => [
    1 + 40 ** (at % 9) + at,
    {
      value,
      spanMs: 1_000 * at,
      histogram: at % 3 ? null : encodeHistogram({ counts: Array(40 * at).fill(at), sum: 1 }),
    },
  ]),
)

function decoded(bytes: Buffer, isWanted = (_id: number) => true) {
  const found = new Map()
  decodeScrape(bytes, isWanted, (id, sample) => found.set(id, sample))
  return found
}

it('returns every number exactly', () => {
  expect(decoded(encodeScrape(samples))).toEqual(samples)
})

it('returns only the wanted series', () => {
  expect(decoded(encodeScrape(samples), (id) => id === 42)).toEqual(new Map([[42, samples.get(42)]]))
})

it('rejects a scrape that ends within a sample', () => {
  const bytes = encodeScrape(new Map([[300, { value: 0.5, spanMs: 5_000, histogram: Buffer.alloc(9) }]]))
  for (let length = 1; length < bytes.length; length++)
    expect(() => decoded(bytes.subarray(0, length))).toThrow(RangeError)
})
