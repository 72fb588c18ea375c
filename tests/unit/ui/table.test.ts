import { describe, expect, it } from 'vitest'
import { compareValues, freezeOrder, hideNewRows, parseSort, sortText, toCsv } from '@/app/_ui/table'

describe('table sorting', () => {
  it('sorts numbers in names numerically', () => {
    expect(['m10', 'm9', 'm1'].sort((a, b) => compareValues(a, b, false))).toEqual(['m1', 'm9', 'm10'])
  })

  it('orders int64 values beyond 2^53 correctly', () => {
    expect(compareValues(9007199254740993n, 9007199254740992n, false)).toBe(1)
  })

  it('sorts null last in both directions', () => {
    for (const descending of [false, true]) {
      expect([null, 1, 2].sort((a, b) => compareValues(a, b, descending)).at(-1)).toBeNull()
    }
  })

  it('parses and formats the sort parameter, and ignores unknown columns', () => {
    expect(parseSort('-bytes', ['bytes'])).toEqual({ column: 'bytes', descending: true })
    expect(parseSort('size', ['bytes'])).toBeNull()
    expect(sortText({ column: 'bytes', descending: true })).toBe('-bytes')
  })
})

describe('new rows while the pointer is over the table', () => {
  const key = (row: string) => row

  it('holds back rows above the first visible one', () => {
    expect(hideNewRows(['e', 'd', 'c', 'b'], key, 'c')).toEqual({ shown: ['c', 'b'], waiting: 2 })
  })

  it('shows all rows if there is no first visible row to keep in place', () => {
    expect(hideNewRows(['e', 'd'], key, null)).toEqual({ shown: ['e', 'd'], waiting: 0 })
  })

  it('shows all rows if the first visible row no longer exists', () => {
    expect(hideNewRows(['x', 'y'], key, 'c')).toEqual({ shown: ['x', 'y'], waiting: 0 })
  })
})

describe('reordered rows while the pointer is over the table', () => {
  interface Row {
    readonly id: string
    readonly rank: number
    readonly text: string
  }
  const row = (id: string, rank = 0, text = '') => ({ id, rank, text })
  const hold = (rows: readonly Row[], held: readonly Row[] | null) =>
    freezeOrder(
      rows,
      ({ id }) => id,
      ({ rank }) => rank,
      held,
    )

  it('keeps their positions but updates their content', () => {
    const held = [row('a'), row('b')]
    expect(hold([row('b'), row('a', 0, 'new')], held)).toEqual({ shown: [row('a', 0, 'new'), row('b')], waiting: 0 })
  })

  it('counts new, deleted and re-ranked rows as pending', () => {
    const held = [row('a'), row('b'), row('c', 1)]
    const now = [row('c', 0), row('new'), row('a')]
    expect(hold(now, held)).toEqual({ shown: [row('a'), row('b'), row('c', 0)], waiting: 3 })
  })

  it('shows all rows if the order is not frozen', () => {
    expect(hold([row('x')], null)).toEqual({ shown: [row('x')], waiting: 0 })
  })
})

it('quotes CSV fields where needed and neutralizes formulas', () => {
  const csv = toCsv(['a,b', 'say "x"', '=1+1', '-5'], [{ head: 'v', text: (row) => row }])
  expect(csv.split('\r\n')).toEqual(['v', '"a,b"', '"say ""x"""', "'=1+1", '-5'])
})
