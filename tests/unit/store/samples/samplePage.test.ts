import { expect, it } from 'vitest'
import { encodeHistogram } from '@/lib/store/samples/histogram'
import { packSamples, type SamplePage, unpackSamples } from '@/lib/store/samples/samplePage'
import { seededRandom } from '../../../support/generators/seededRandom'

/** A page with every kind of number that a metric can have, in both uniform and mixed columns. */
function randomPage(seed: number): SamplePage {
  const random = seededRandom(seed)
  const kinds = [
    () => Math.floor(random() * 1_000),
    () => -Math.floor(random() * 2 ** 33),
    () => Math.floor(random() * 2 ** 53),
    () => random() * 10 ** (random() * 600 - 300),
    () => [0, -0, 2 ** 33, 2 ** 33 - 1, -(2 ** 33), Number.MIN_VALUE, Number.MAX_VALUE][Math.floor(random() * 7)] ?? 0,
  ]
  const rows = Math.floor(random() * 40)
  const columns = Array.from({ length: 1 + Math.floor(random() * 6) }, () => {
    const [one, other] = [0, 1].map(() => kinds[Math.floor(random() * kinds.length)] ?? Math.random)
    return Array.from({ length: rows }, () => (random() < 0.9 ? one?.() : other?.()) ?? 0)
  })
  const histograms = Array.from({ length: rows }, () => {
    if (random() < 0.3) return null
    const counts = Array.from({ length: Math.floor(random() * 5) }, () => Math.floor(random() * 2 ** 40))
    return encodeHistogram({ counts, sum: random() * 100 })
  })
  return { columns, histograms }
}

it('round-trips samples bit for bit', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const page = randomPage(seed)
    const { columns, histograms } = unpackSamples(packSamples(page))
    // toEqual distinguishes 0 from -0.
    expect(columns).toEqual(page.columns)
    expect(histograms.map((one) => one && Buffer.from(one))).toEqual(
      page.histograms.map((one) => one && Buffer.from(one)),
    )
  }
})

it('rejects a truncated page', () => {
  const packed = packSamples(randomPage(7))
  for (let cut = 0; cut < packed.byteLength; cut++) expect(() => unpackSamples(packed.subarray(0, cut))).toThrow()
})

it('stores a regular gauge in less than two bytes per sample', () => {
  const random = seededRandom(3)
  const times = Array.from({ length: 1_440 }, (_, at) => at * 5_000 + Math.floor(random() * 4))
  const values = times.map((_, at) => 4_000_000 + 4_096 * Math.floor(at / 50))
  const page = packSamples({ columns: [times, values, times.map(() => 0)], histograms: times.map(() => null) })
  expect(page.byteLength / times.length).toBeLessThan(2)
})
