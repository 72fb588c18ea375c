import { expect, test } from 'vitest'
import { listLines, matchingLine, patternOf } from '../../../lib/history/changes/searchedLines'

const find = (value: unknown, text: string) => matchingLine(listLines('', undefined, value), patternOf(text))

test.each([
  [{ db: { Host: 'DB.Example' } }, 'db.example', 'db.Host: DB.Example'],
  [{ first: 'x1', second: 'x2' }, 'x', 'first: x1'],
  [{ ratio: 1.5 }, '1.50', 'ratio: 1.5'],
  ['one\nTwo words\nthree', 'two', 'Two words'],
  [{ host: 'a' }, 'b', null],
])('%j searched for %s shows %s', (value, text, shown) => {
  expect(find(value, text)).toBe(shown)
})

test.each(['a', 'İ', '😀'])('a long line of %s is cut around the match', (filler) => {
  for (const length of [0, 1, 500, 501]) {
    const shown = find(`${filler.repeat(length)}Needle-${filler.repeat(501 - length)}`, 'needle') ?? ''
    expect(shown).toContain('Needle')
    expect(shown.length).toBeLessThanOrEqual(162)
    expect(shown.isWellFormed()).toBe(true)
    expect([shown.startsWith('…'), shown.endsWith('…')]).toEqual([length >= 500, length < 500])
  }
})
