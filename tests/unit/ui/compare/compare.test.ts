import { describe, expect, it } from 'vitest'
import { formatCounts, itemHref } from '@/app/_screens/compare/prepareCompare'
import type { CompareItem } from '@/lib/contract'
import { compareHref } from '@/lib/contract/plain'
import { isNoise } from '@/lib/format/compareNoise'

const item = (overrides: Partial<CompareItem> = {}): CompareItem => ({
  key: '/app/a b',
  op: 'update',
  fromRevision: '7',
  toRevision: '12',
  resource: null,
  namespace: null,
  name: null,
  significance: 'spec',
  redacted: false,
  summary: '1 → 2',
  ...overrides,
})
const many = (op: CompareItem['op'], count: number) => Array.from({ length: count }, () => item({ op }))

describe('comparison summary', () => {
  it.each([
    [[...many('create', 14), ...many('update', 3), ...many('delete', 2)], false, '14 created, 3 changed, 2 deleted'],
    [many('update', 1), false, '1 changed'],
    [[], false, 'No difference'],
    [many('create', 1200), true, 'At least 1,200 created'],
    [[], true, 'No difference so far'],
  ])('counts the differences and marks partial counts', (items, more, sentence) => {
    expect(formatCounts(items, more)).toBe(sentence)
  })
  it.each([
    ['spec', false],
    ['metadata', false],
    ['status', true],
    ['heartbeat', true],
    ['none', true],
  ] as const)('classifies a %s difference as noise: %s', (significance, expected) => {
    expect(isNoise(item({ significance }))).toBe(expected)
  })
})

describe('comparison row', () => {
  const same = { from: 1, to: 1, newest: 1 }
  it.each([
    ['both versions', item(), same, 'from=7&to=12'],
    [
      'the older version as From in a reversed comparison',
      item({ fromRevision: '12', toRevision: '7' }),
      same,
      'from=7&to=12',
    ],
    ['the creation', item({ fromRevision: null }), same, 'to=12'],
    ['a version of an older epoch with its epoch prefix', item(), { from: 1, to: 2, newest: 2 }, 'from=e1-7&to=12'],
    ['both in epoch order', item({ fromRevision: '3' }), { from: 2, to: 1, newest: 2 }, 'from=e1-12&to=3'],
  ])('links to %s', (_what, row, epochs, ends) => {
    expect(itemHref('prod', row, epochs, '')).toBe(`/c/prod/history/object?key=%2Fapp%2Fa+b&${ends}`)
  })
})

describe('comparison URL', () => {
  it('includes the given parameters and keeps the time range', () => {
    expect(compareHref('a b', { prefix: '/x/', from: '3', to: 'now' }, '?range=1h')).toBe(
      '/c/a%20b/compare?range=1h&prefix=%2Fx%2F&from=3&to=now',
    )
    expect(compareHref('prod', { prefix: '' })).toBe('/c/prod/compare')
  })
})
