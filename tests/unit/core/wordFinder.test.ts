import { expect, it } from 'vitest'
import { wordFinder } from '@/lib/core/text/wordFinder'
import { seededRandom } from '../../support/generators/seededRandom'

it('finds the ends that a regular expression finds', () => {
  const random = seededRandom(150)
  const text = (letters: string, length: number) =>
    Array.from({ length }, () => letters[Math.floor(random() * letters.length)]).join('')
  for (let round = 0; round < 500; round++) {
    const words = Array.from({ length: 1 + random() * 6 }, () => text('abC-', 1 + random() * 5))
    const input = text('aAbcC-x\xe1', 200)
    const ends = [...input.matchAll(new RegExp(`(?<=${words.join('|')})`, 'gi'))].map(({ index }) => index - 1)
    expect(wordFinder(words)(Buffer.from(input, 'latin1'))).toEqual(ends)
  }
})
