import { expect, it } from 'vitest'
import { parseExactJson } from '@/lib/core/json/exactJson'
import { listLines, matchingLine, patternOf } from '@/lib/history/changes/searchedLines'
import { valueMatcher } from '@/lib/query/values/valueMatcher'
import { seededRandom } from '../../support/generators/seededRandom'
import { readRecordedLists } from '../../support/history/recordedHistory'

it("finds a text exactly if the history's search would", () => {
  const random = seededRandom(3)
  const below = (count: number) => Math.floor(random() * count)
  const objects = Object.values(readRecordedLists()).flatMap(({ items }) => items.slice(0, 2))
  const odd = [
    '[db]\nhost = 10.0.4.17\n',
    'db:\n  pool:\n    size: 3',
    parseExactJson('{"10": {"0": [{"İz": "ΟΔΟΣ"}]}, "id": 12345678901234567890, "a": null, "": {"b": true}}'),
  ]
  for (let round = 0; round < 3_000; round++) {
    const values = round % 2 === 0 ? objects : odd
    const [source, other] = [values[below(values.length)], values[below(values.length)]]
    const lines = listLines('', undefined, source)
    const line = lines[below(lines.length)].replace('\0', '')
    const start = below(line.length)
    const text = line.slice(start, start + 1 + below(40)).trim() || 'a'
    for (const value of [source, other]) {
      const isFound = matchingLine(listLines('', undefined, value), patternOf(text)) !== null
      expect(valueMatcher(text)(value) !== null, text).toBe(isFound)
    }
  }
})

it.each([
  ['1.50', 1.5],
  ['ratio: 1E+3', 1000],
])('finds the number %s in its stored notation', (text, ratio) => {
  expect(valueMatcher(text)({ ratio })).toBe(`ratio: ${ratio}`)
})
