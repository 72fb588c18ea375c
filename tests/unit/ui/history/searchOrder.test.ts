import { describe, expect, it } from 'vitest'
import { foldRows } from '@/app/_screens/history/log/foldRows'
import { namedFirst, namedParams } from '@/app/_screens/history/log/namedFirst'
import { prepareRows } from '@/app/_screens/history/log/prepareRows'
import { changeAt } from '../historyFixtures'

const event = (revision: number, name: string, more = {}) =>
  changeAt(revision, {
    key: `/registry/events/shop/${name}`,
    resource: 'events',
    name,
    significance: 'heartbeat',
    ...more,
  })

function shown(changes, named = [], { opened = [], isPartial = false } = {}) {
  const rows = prepareRows({ changes, more: isPartial, leaders: [], gaps: [], fromMs: 0 })
  const fold = (others) => foldRows(others, new Set(opened), isPartial)
  return namedFirst(rows, named.length === 0 ? null : { name: 'checkout', changes: named }, fold).map((row) => {
    if (row.kind === 'group')
      return `${row.isMinimum ? 'at least ' : ''}${row.entry.changes.length} ${row.entry.change.name}`
    return row.kind === 'change' ? row.change.revision : row.text
  })
}

describe('repeated Events', () => {
  const changes = [event(6, 'a'), event(5, 'b'), changeAt(4), event(3, 'a'), event(2, 'a', { op: 'create' })]

  it('take one row each, which opens', () => {
    expect(shown(changes)).toEqual(['3 a', '5', '4'])
    expect(shown(changes, [], { opened: ['1:3:0'] })).toEqual(['3 a', '6', '3', '2', '5', '4'])
  })

  it('are counted as a minimum until their creation is loaded', () => {
    expect(shown(changes.slice(0, -1), [], { isPartial: true })[0]).toBe('at least 2 a')
    expect(shown(changes, [], { isPartial: true })[0]).toBe('3 a')
  })

  it('stay apart across clusters, and edits are not folded with them', () => {
    expect(shown([event(2, 'a', { cluster: 'one' }), event(1, 'a', { cluster: 'two' })])).toEqual(['2', '1'])
    expect(shown([changeAt(2), changeAt(1)])).toEqual(['2', '1'])
  })
})

describe('the object that a search names', () => {
  it('comes first, once, whether or not the list has loaded it', () => {
    const expected = ['Newest edits of checkout', '1', 'Other matches, newest first', '2 a']
    expect(shown([event(3, 'a'), event(2, 'a'), changeAt(1)], [changeAt(1)])).toEqual(expected)
    expect(shown([event(3, 'a'), event(2, 'a')], [changeAt(1)])).toEqual(expected)
  })

  it('needs no headings if it is the newest match anyway', () => {
    expect(shown([changeAt(2), event(1, 'a')], [changeAt(2)])).toEqual(['2', '1'])
  })

  it.each([
    ['checkout', true, { name: 'checkout' }],
    ['cm/shop/checkout', true, { name: 'checkout' }],
    ['configmap checkout', true, { name: 'checkout' }],
    ['/app/flags', true, { key: '/app/flags' }],
    ['app/flags', false, { key: 'app/flags' }],
  ])('is read for "%s" within the same filters', (q, hasKubernetes, selector) => {
    const params = { q, from: '-1h', people: 'true' }
    expect(namedParams(params, hasKubernetes)).toMatchObject({ ...params, ...selector })
  })

  it.each([{}, { q: 'cm/' }, { q: 'web', prefix: '/app' }, { q: 'web', name: 'api' }])(
    'is not read for %j',
    (params) => {
      expect(namedParams(params, true)).toBeNull()
    },
  )
})
