import { describe, expect, it } from 'vitest'
import { formatChangeId, matchesChangeId, parseChangeId } from '@/app/_screens/history/changeId'
import {
  activeFilters,
  hidesNoise,
  isClusterWide,
  joinList,
  parseFilters,
  requestParams,
  shownSignificances,
  splitList,
} from '@/app/_screens/history/filters/historyFilters'
import { appendOlderPage, mergeNewestPage, withOlderMatches } from '@/app/_screens/history/log/mergePages'
import {
  countHiddenNoise,
  formatTotal,
  histogramOfActivity,
  histogramOfChanges,
} from '@/app/_screens/history/log/prepareHistogram'
import { prepareRows } from '@/app/_screens/history/log/prepareRows'
import { objectTitle } from '@/app/_screens/history/objectNames'
import type { LeaderChange } from '@/lib/contract'
import { summaryParts } from '@/lib/format/summaryParts'
import { changeAt, changesNewestFirst, startMs } from '../historyFixtures'

const filtersOf = (search: string) => parseFilters(new URLSearchParams(search))

describe('history filters in the URL', () => {
  it.each([
    ['', { significance: ['spec', 'metadata'] }],
    ['resource=deployments,pods&namespace=shop', { resource: ['deployments', 'pods'], namespace: ['shop'] }],
    ['op=delete,burn', { op: ['delete'] }],
    ['significance=status,nonsense', { significance: ['status'] }],
    ['prefix=paint%2F', { prefix: 'paint/' }],
    ['key=a&prefix=b', { key: 'a', prefix: undefined }],
    ['keyBase64=gIA', { keyBase64: 'gIA' }],
    ['q=%20checkout%20', { q: 'checkout' }],
    ['name=web&manager=helm', { name: 'web', manager: ['helm'] }],
  ])('converts "%s" to request parameters', (search, expected) => {
    expect(requestParams(filtersOf(search))).toMatchObject(expected)
  })

  it('preserves commas and percent signs in list values', () => {
    const items = ['a,b', '50%', 'plain', '%2C']
    const text = joinList(items)
    expect(splitList(text ?? '')).toEqual(items)
    expect(joinList([])).toBeNull()
  })

  it('shows one chip per filter and joins list values with "or"', () => {
    expect(activeFilters(filtersOf('namespace=shop,data&prefix=x')).map(({ label, value }) => [label, value])).toEqual([
      ['namespace', 'shop or data'],
      ['prefix', 'x'],
    ])
  })
})

describe('noise filtering', () => {
  it.each([
    ['', ['spec', 'metadata'], true],
    ['resource=leases', ['spec', 'metadata'], true],
    ['noise=1', null, false],
    ['q=checkout', null, false],
    ['prefix=paint%2F', null, false],
    ['key=paint%2F1', null, false],
    ['keyBase64=gIA', null, false],
    ['significance=heartbeat', ['heartbeat'], false],
    ['significance=spec&q=x', ['spec'], false],
  ])('maps "%s" to the significances %j', (search, shown, hides) => {
    const filters = filtersOf(search)
    expect(shownSignificances(filters)).toEqual(shown)
    expect(hidesNoise(filters)).toBe(hides)
  })

  it('uses cluster-wide totals only for an unfiltered log', () => {
    expect(isClusterWide(filtersOf('noise=1'))).toBe(true)
    expect(isClusterWide(filtersOf('significance=spec'))).toBe(true)
    for (const search of ['q=x', 'prefix=x', 'name=x', 'resource=x', 'op=create'])
      expect(isClusterWide(filtersOf(search))).toBe(false)
  })
})

describe('change ID', () => {
  it.each([
    ['4388', { epoch: null, revision: '4388', ordinal: 0 }],
    ['4388.2', { epoch: null, revision: '4388', ordinal: 2 }],
    ['e2-4388.1', { epoch: 2, revision: '4388', ordinal: 1 }],
    ['', null],
    ['latest', null],
    ['12.', null],
  ])('parses "%s"', (text, expected) => {
    expect(parseChangeId(text)).toEqual(expected)
  })

  it('round-trips for any epoch and ordinal', () => {
    for (const overrides of [{}, { ordinal: 3 }, { epoch: 2 }]) {
      const change = changeAt(9, overrides)
      const id = parseChangeId(formatChangeId(change, 2))
      expect(id !== null && matchesChangeId(change, id, 2)).toBe(true)
    }
  })
})

describe('page merging', () => {
  const loaded = { items: changesNewestFirst(20, 1), nextCursor: 'older' }

  it('keeps older pages when the newest page is refetched', () => {
    const joined = mergeNewestPage(loaded, { items: changesNewestFirst(23, 14), nextCursor: 'head' })
    expect(joined.items.map((item) => item.revision)).toEqual(changesNewestFirst(23, 1).map((item) => item.revision))
    expect(joined.nextCursor).toBe('older')
    expect(joined.items[5]).toBe(loaded.items[2])
  })

  it('drops the loaded items if the newest page does not overlap them', () => {
    const head = { items: changesNewestFirst(50, 41), nextCursor: 'head' }
    expect(mergeNewestPage(loaded, head)).toBe(head)
  })

  it('uses only the newest page if it contains the whole log', () => {
    const head = { items: changesNewestFirst(3, 1), nextCursor: null }
    expect(mergeNewestPage(loaded, head)).toBe(head)
  })

  it('ignores an older page that was fetched with an outdated cursor', () => {
    const page = { items: changesNewestFirst(5, 1), nextCursor: null }
    expect(appendOlderPage(loaded, 'another', page)).toBe(loaded)
    expect(appendOlderPage({ items: changesNewestFirst(9, 6), nextCursor: 'x' }, 'x', page).items).toHaveLength(9)
  })
})

const leaderAt = (seconds: number, term: string): LeaderChange => ({
  at: new Date(startMs + seconds * 1000).toISOString(),
  term,
  fromMemberId: null,
  fromName: null,
  toMemberId: 'a1',
  toName: 'etcd-1',
  leaderlessMs: 10,
  planned: false,
  classification: 'unplanned',
  elections: 1,
  revision: null,
  causes: [],
})
const gapAt = (from: number, to: number) => ({
  fromMs: startMs + from * 1000,
  toMs: startMs + to * 1000,
  reason: 'why',
})
const kinds = (rows: ReturnType<typeof prepareRows>) =>
  rows.map((row) => (row.kind === 'change' ? row.change.revision : row.kind))

describe('change log rows', () => {
  const changes = [changeAt(30), changeAt(20), changeAt(10)]

  it('interleaves leader changes by time', () => {
    const leaders = [leaderAt(25, '7'), leaderAt(35, '8'), leaderAt(5, '6')]
    const rows = prepareRows({ changes, more: false, leaders, gaps: [], fromMs: 0 })
    expect(kinds(rows)).toEqual(['leader', '30', 'leader', '20', '10', 'leader'])
  })

  it('puts a gap between the changes before and after it', () => {
    const rows = prepareRows({ changes, more: false, leaders: [], gaps: [gapAt(10, 20)], fromMs: 0 })
    expect(kinds(rows)).toEqual(['30', '20', 'gap', '10'])
  })

  it('omits leader changes and gaps that are older than the loaded changes', () => {
    const input = { changes, leaders: [leaderAt(5, '6')], gaps: [gapAt(1, 3)], fromMs: 0 }
    expect(kinds(prepareRows({ ...input, more: true }))).toEqual(['30', '20', '10'])
    expect(kinds(prepareRows({ ...input, more: false }))).toEqual(['30', '20', '10', 'leader', 'gap'])
  })

  it('drops changes before the start of the range', () => {
    const rows = prepareRows({ changes, more: false, leaders: [], gaps: [], fromMs: startMs + 15_000 })
    expect(kinds(rows)).toEqual(['30', '20'])
  })

  it('shows gaps and leader changes in a range without changes', () => {
    const rows = prepareRows({ changes: [], more: false, leaders: [leaderAt(5, '6')], gaps: [gapAt(1, 3)], fromMs: 0 })
    expect(kinds(rows)).toEqual(['leader', 'gap'])
  })
})

describe('change histogram', () => {
  const buckets = { stepMs: 10_000, fromMs: startMs }

  it('counts deletions separately and other changes by significance, per bucket', () => {
    const histogram = histogramOfChanges(
      [changeAt(21, { op: 'delete' }), changeAt(12, { significance: 'metadata' }), changeAt(11)],
      buckets,
      true,
    )
    expect(histogram.counts).toMatchObject({ spec: 1, metadata: 1, delete: 1 })
    expect(histogram.series.map(({ id, points }) => [id, points])).toEqual([
      [
        'spec',
        [
          [startMs + 10_000, 1],
          [startMs + 20_000, 0],
        ],
      ],
      [
        'metadata',
        [
          [startMs + 10_000, 1],
          [startMs + 20_000, 0],
        ],
      ],
      [
        'delete',
        [
          [startMs + 10_000, 0],
          [startMs + 20_000, 1],
        ],
      ],
    ])
    expect(formatTotal(histogram)).toBe('3 changes')
  })

  it('marks a partial count and reports where it ends', () => {
    const histogram = histogramOfChanges(changesNewestFirst(30, 21), buckets, false)
    expect(formatTotal(histogram)).toBe('10+ changes')
    expect(histogram.fromMs).toBe(startMs + 21_000)
  })

  it('sums the server’s totals for the significances that are shown', () => {
    const one = (significance: string, value: number) => ({
      labels: { significance },
      points: [[startMs, value] as [number, number], [startMs + 1, null] as [number, null]],
    })
    const activity = {
      metric: 'changes',
      unit: 'count' as const,
      stepMs: 10_000,
      caveats: [],
      series: [one('spec', 4), one('metadata', 2), one('status', 30), one('heartbeat', 500), one('none', 1)],
    }
    expect(histogramOfActivity(activity, ['spec', 'metadata'], 0).total).toBe(6)
    expect(formatTotal(histogramOfActivity(activity, null, 0))).toBe('About 537 changes')
    const counted = { from: new Date(0).toISOString(), to: new Date(60_000).toISOString() }
    const totalOf = (caveats, spanMs) =>
      formatTotal(histogramOfActivity({ ...activity, counted, caveats }, null, 0, spanMs))
    expect([totalOf([], 60_000), totalOf([], 59_000), totalOf([{ kind: 'gap' }], 60_000)]).toEqual([
      '537 changes',
      'About 537 changes',
      'About 537 changes',
    ])
    expect(countHiddenNoise(activity, 60_000)).toBe(531)
    expect(countHiddenNoise(undefined)).toBeNull()
  })
})

describe('object names and summaries', () => {
  it.each([
    [{}, 'Deployment shop/checkout'],
    [{ resource: 'networkpolicies', name: 'deny' }, 'NetworkPolicy shop/deny'],
    [{ resource: 'ingresses', name: 'web' }, 'Ingress shop/web'],
    [{ resource: 'nodes', namespace: null, name: 'w1' }, 'Node w1'],
    [{ resource: 'certificates.cert-manager.io', name: 'web' }, 'certificates shop/web'],
    [{ resource: '/app', namespace: null, name: null, key: '/app/a' }, '/app/a'],
  ])('formats %j as %s', (overrides, title) => {
    expect(objectTitle(changeAt(1, overrides))).toBe(title)
  })

  it('highlights new values in a summary without losing characters', () => {
    const text = 'replicas 4 → 6, image app: 1.9 → 2.0 and 3 more'
    const parts = summaryParts(text)
    expect(parts.map((part) => part.text).join('')).toBe(text)
    expect(parts.filter((part) => part.strong).map((part) => part.text)).toEqual(['6', '2.0 and 3 more'])
  })
})

it('offers to continue a finished search again once newer changes have left a hole', () => {
  const headAt = (newest: number) => ({
    items: [],
    nextCursor: null,
    caveats: [{ kind: 'scope' }, { kind: 'limit' }],
    search: { cursor: String(newest - 2_000), from: changeAt(newest).at, until: changeAt(newest - 2_000).at },
  })
  const finish = (shown) => withOlderMatches(shown, { items: [changeAt(1)], nextCursor: null, caveats: [] })
  const finished = finish(headAt(2_500))
  expect(withOlderMatches(headAt(4_000), finished).search).toBeUndefined()
  expect(withOlderMatches(headAt(4_000), finished).caveats).toEqual([{ kind: 'scope' }])
  const withHole = withOlderMatches(headAt(4_601), finished)
  expect(withHole).toMatchObject({ ...headAt(4_601), items: [changeAt(1)] })
  expect(withOlderMatches(headAt(4_602), finish(withHole)).search).toBeUndefined()
})
