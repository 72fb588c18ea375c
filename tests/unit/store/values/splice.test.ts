import { describe, expect, it } from 'vitest'
import { decodeValue, encodeValue } from '@/lib/store/value/encoding'
import { applySplice, spliceOf } from '@/lib/store/value/splice'
import { bytesOf, seededRandom } from '../../../support/generators/seededRandom'

const bytes = (text: string) => Buffer.from(text)
const uid = '22cd3bb6-9ae6-4897-a1e2-0da57de791aa'
const digest = '6e15d75d4adb8450aa32c40502d8af32fff845286ae80a8b55c7196bd4cff6fa'
const prose = 'a stretch that both of them have, '

describe('splice encoding, which copies from two earlier values: the base and the aid', () => {
  it.each([
    ['an empty value', '', '', null, 0],
    ['a value equal to its base', prose, prose, null, 2],
    ['a replacement', `${prose}new ${prose}`, `${prose}old ${prose}`, null, 9],
    ['an insertion', `${prose}12${prose}`, `${prose}${prose}`, null, 8],
    [
      'a copy from the aid between two from the base',
      `${prose}the aid has this${prose}`,
      prose + prose,
      'the aid has this',
      7,
    ],
    ['a new UID', `uid: ${uid}!`, 'uid: ', null, 21],
    ['a new digest', digest, '', null, 34],
    ['an odd number of hex digits', 'abcdef0123456', '', null, 9],
    ['a repeating value', 'abcdefgh'.repeat(20), '', null, 15],
    ['bytes that no source contains', 'zyxw', 'abc', 'def', 5],
  ])('encodes %s compactly', (_, value, base, aid, atMost) => {
    const aidBytes = aid === null ? null : bytes(aid)
    const splice = spliceOf(bytes(value), bytes(base), aidBytes, 1_000)
    expect(splice?.bytes.byteLength).toBeLessThanOrEqual(atMost)
    const back = applySplice(splice?.bytes ?? bytes('?'), bytes(base), splice?.usesAid ? aidBytes : null, value.length)
    expect(Buffer.from(back).toString()).toBe(value)
  })

  it('returns null if the result exceeds the limit', () => {
    expect(spliceOf(bytes('entirely other bytes than those of the base'), bytes('base'), null, 20)).toBeNull()
  })

  it('round-trips any value with any two sources (seed 11)', () => {
    const random = seededRandom(11)
    const below = (end: number) => Math.floor(random() * end)
    const alphabets = ['0123456789abcdef', 'ab', 'the quick brown fox', '\0\u00ff-0f']
    const randomChunk = () => {
      const letters = alphabets[below(alphabets.length)] ?? ''
      return random() < 0.3
        ? bytesOf(random, below(60))
        : Buffer.from(Array.from({ length: below(90) }, () => letters.charCodeAt(below(letters.length))))
    }
    for (let round = 0; round < 3_000; round++) {
      const [base, aid] = [
        Buffer.concat([randomChunk(), randomChunk(), randomChunk()]),
        Buffer.concat([randomChunk(), randomChunk()]),
      ]
      const pieces: Buffer[] = []
      for (let piece = below(8); piece > 0; piece--) {
        const from = [base, aid, Buffer.concat(pieces), bytes(uid), randomChunk()][below(5)] ?? base
        const start = below(from.length)
        pieces.push(from.subarray(start, start + below(from.length - start + 1)))
      }
      const value = Buffer.concat(pieces)
      const aidBytes = random() < 0.3 ? null : aid
      const splice = spliceOf(value, base, aidBytes, value.length * 2 + 50)
      expect(splice).not.toBeNull()
      if (splice === null) continue
      const sources = [splice.usesBase ? base : bytes(''), splice.usesAid ? aidBytes : null] as const
      expect(Buffer.compare(applySplice(splice.bytes, ...sources, value.length), value)).toBe(0)
    }
  })

  it('either rejects a corrupt splice or returns exactly the expected length (seed 12)', () => {
    const random = seededRandom(12)
    const base = bytes(`${prose}${digest} ${uid} ${prose}`)
    const splice = spliceOf(bytes(`${prose}${uid} ${digest}${prose}`), base, bytes(prose), 1_000)?.bytes ?? bytes('')
    for (let round = 0; round < 5_000; round++) {
      const corrupt = Buffer.from(splice.subarray(0, 1 + Math.floor(random() * splice.byteLength)))
      corrupt[Math.floor(random() * corrupt.length)] = Math.floor(random() * 256)
      try {
        expect(applySplice(corrupt, base, bytes(prose), 150).byteLength).toBe(150)
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError)
      }
    }
  })
})

it.each([0, 1, 2, 3])('finds a moved block after a long run of new random text, at alignment %i', (alignment) => {
  const random = seededRandom(alignment)
  const [block, inserted] = [30_000, 48_000].map((length) => bytesOf(random, length).toString('base64'))
  const [base, value] = [bytes(block), bytes(inserted.slice(alignment) + block)]
  const splice = spliceOf(value, base, null, value.length)
  expect(splice.bytes.length).toBeLessThan(inserted.length + 100)
  expect(value.equals(applySplice(splice.bytes, base, null, value.length))).toBe(true)
})

it.each([
  ['random base64', 'base64', 1, 0.76],
  ['random hex digits', 'hex', 1, 0.52],
  ['a repeated block of base64', 'base64', 20, 0.06],
] as const)('compresses %s as far as its content allows', (_name, encoding, copies, share) => {
  const block = bytesOf(seededRandom(1), 30_000 / copies).toString(encoding)
  const [value, sources] = [bytes(block.repeat(copies)), { base: null, aid: null }]
  const encoded = encodeValue(value, sources)
  expect(encoded.bytes.length).toBeLessThan(share * value.length)
  expect(value.equals(decodeValue(encoded.encoding, encoded.bytes, value.length, sources))).toBe(true)
})
