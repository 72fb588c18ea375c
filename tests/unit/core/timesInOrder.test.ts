import { expect, it } from 'vitest'
import { timesInOrder } from '@/lib/core/time/timesInOrder'

type Row = number | null | readonly [ms: number, weight: number]

it.each<[string, Row[], number | null, number[] | null]>([
  ['accepts claims that are in order', [1, 2, 2, 5], null, [1, 2, 2, 5]],
  ['ignores a claim that is later than the following ones', [1, 2, 9, 3, 4, 5], null, [1, 2, 2, 3, 4, 5]],
  ['ignores a claim that is earlier than the previous ones', [4, 5, 1, 6, 7], null, [4, 5, 5, 6, 7]],
  ['prefers the earlier of two contradicting claims', [1, 9, 3], null, [1, 1, 3]],
  ['prefers one heavy claim to several light ones', [1, [9, 4], 3, 4], null, [1, 9, 9, 9]],
  ['gives a write without a claim the previous time', [1, null, 3], null, [1, 1, 3]],
  ['gives leading writes without a claim the first claimed time', [null, 2, 3], null, [2, 2, 3]],
  ['raises times to the floor', [1, 2, 7], 5, [5, 5, 7]],
  ['returns null without claims or a floor', [null, null], null, null],
  ['uses the floor if there are no claims', [null, null], 5, [5, 5]],
  ['returns null for no writes', [], null, null],
])('%s', (_, rows, floorMs, expected) => {
  const claims = rows.map((row) =>
    row === null ? null : typeof row === 'number' ? { ms: row, weight: 1 } : { ms: row[0], weight: row[1] },
  )
  expect(timesInOrder(claims, floorMs)).toEqual(expected)
})
