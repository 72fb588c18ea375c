import { describe, expect, it } from 'vitest'
import {
  type ComparedMetric,
  comparisonWindows,
  memberPoints,
  prepareComparison,
} from '@/app/_screens/members/leaderChanges/prepareComparison'
import { prepareNearby } from '@/app/_screens/members/leaderChanges/prepareNearby'
import { ratePerSecond } from '@/app/_screens/members/prepareMemberSeries'
import type { Change } from '@/lib/contract'
import { leaderChange, memberLabels, memberState, NOW_MS, seriesResponse } from '../membersFixtures'

const at = { at: new Date(NOW_MS).toISOString() }
const windows = comparisonWindows(at)
type Points = readonly (readonly [number, number | null])[]
/** Builds points from offsets in seconds relative to the leader change. */
const points = (...list: readonly (readonly [number, number | null])[]): Points =>
  list.map(([s, v]) => [NOW_MS + s * 1000, v])
const noPoints: Readonly<Record<ComparedMetric, Points>> = {
  fsync: [],
  roundTrip: [],
  pending: [],
  cpu: [],
  changes: [],
}
const row = (metric: ComparedMetric, list: Points) =>
  prepareComparison({ ...noPoints, [metric]: list }, windows).find((one) => one.metric === metric)

describe('comparison with the baseline', () => {
  it('uses one minute on each side of the change, and a 30-minute baseline that ends earlier', () => {
    expect(windows.around).toEqual({ fromMs: NOW_MS - 60_000, toMs: NOW_MS + 60_000 })
    expect(windows.usual).toEqual({ fromMs: NOW_MS - 1_890_000, toMs: NOW_MS - 90_000 })
    expect(windows.whole).toEqual({ fromMs: windows.usual.fromMs, toMs: windows.around.toMs })
  })

  it('compares the baseline median with the maximum around the change, and ignores the margin', () => {
    const list = points([-600, 0.008], [-500, 0.009], [-400, 0.4], [-80, 5], [-30, 0.02], [10, 0.6])
    expect(row('fsync', list)).toMatchObject({ usual: 0.009, around: 0.6, tone: 'critical' })
  })

  it('uses the baseline maximum for pending proposals, whose median is usually 0', () => {
    const list = points([-600, 0], [-500, 4], [-400, 0], [-10, 212])
    expect(row('pending', list)).toMatchObject({ usual: 4, around: 212, tone: 'warn' })
  })

  it.each([
    { name: 'missing measurements', list: points([-600, null], [0, null]), usual: null, around: null, tone: undefined },
    {
      name: 'values below the floor',
      list: points([-600, 0.001], [0, 0.009]),
      usual: 0.001,
      around: 0.009,
      tone: undefined,
    },
    { name: 'a high baseline', list: points([-600, 0.05], [0, 0.06]), usual: 0.05, around: 0.06, tone: undefined },
    { name: 'twice the baseline', list: points([-600, 0.02], [0, 0.04]), usual: 0.02, around: 0.04, tone: 'warn' },
    { name: 'a critical value without a baseline', list: points([0, 0.7]), usual: null, around: 0.7, tone: 'critical' },
    { name: 'a low value without a baseline', list: points([0, 0.1]), usual: null, around: 0.1, tone: undefined },
  ])('handles $name', ({ list, usual, around, tone }) => {
    expect(row('fsync', list)).toMatchObject({ usual, around, tone })
  })

  it('uses the previous leader’s series, or the maximum of all members if there was none', () => {
    const both = seriesResponse([
      { labels: memberLabels('a'), points: [[0, 1]] },
      { labels: memberLabels('b'), points: [[0, 2]] },
    ])
    expect(memberPoints(both, '1a')).toEqual([[0, 1]])
    expect(memberPoints(both, null)).toEqual([[0, 2]])
    expect(ratePerSecond(seriesResponse([{ labels: { op: 'update' }, points: [[0, 50]] }], 10_000))).toEqual([[0, 5]])
  })
})

describe('events around a leader change', () => {
  const changed: Change = {
    revision: '890',
    ordinal: 0,
    epoch: 1,
    at: new Date(NOW_MS - 20_000).toISOString(),
    atSource: 'observed',
    origin: 'watch',
    op: 'update',
    key: '/registry/configmaps/shop/web',
    resource: 'configmaps',
    namespace: 'shop',
    name: 'web',
    manager: 'helm',
    significance: 'spec',
    version: '2',
    createRevision: '1',
    leaseId: null,
    valueBytes: 10,
    redacted: false,
    summary: 'data.a changed',
  }

  it('lists configuration changes, outages and defragmentations in time order', () => {
    const states = [
      memberState('a', 'leader', -300, -5),
      memberState('a', 'down', 10, 70),
      memberState('a', 'follower', 70, 200),
    ]
    const defrag = seriesResponse([
      {
        labels: memberLabels('b'),
        points: [
          [NOW_MS - 90_000, 0],
          [NOW_MS - 60_000, 0.2],
        ],
      },
    ])
    const found = prepareNearby({ changes: [changed], states, defrag })
    expect(found.map((one) => one.kind)).toEqual(['defrag', 'change', 'member'])
    expect(found[2]).toMatchObject({ name: 'etcd-a', atMs: NOW_MS + 10_000 })
    expect(found[2]?.kind === 'member' && found[2].text).toMatch(
      /^stopped responding, back at \d\d:\d\d:\d\d \(1 min\)$/,
    )
  })

  it('does not report a recovery while the member is still down', () => {
    const [outage] = prepareNearby({ changes: [], states: [memberState('a', 'down', 0, 30)], defrag: undefined })
    expect(outage).toMatchObject({ text: expect.stringMatching(/^stopped responding, still down at/) })
  })

  it('does not count a gap in observation as recovery', () => {
    const down = [memberState('a', 'down', 0, 4), memberState('a', 'down', 12, 14)]
    const backAt = (seconds: number) =>
      prepareNearby({ changes: [], states: [...down, memberState('a', 'follower', seconds, 60)], defrag: undefined })
    expect(backAt(15)).toMatchObject([{ text: expect.stringMatching(/back at .* \(15 s\)$/) }])
    expect(backAt(40)).toMatchObject([{ text: expect.stringMatching(/recovered between .* \(not observed\)$/) }])
  })

  it('merges consecutive down states into one outage', () => {
    const states = [memberState('a', 'down', 0, 30), memberState('a', 'down', 30, 60), memberState('b', 'down', 10, 20)]
    expect(prepareNearby({ changes: [], states, defrag: undefined }).map((one) => one.id)).toHaveLength(2)
  })

  it('returns nothing if no event is nearby', () => {
    expect(leaderChange().causes).toEqual([])
    expect(
      prepareNearby({ changes: [], states: [memberState('a', 'leader', -10, 10)], defrag: seriesResponse([]) }),
    ).toEqual([])
  })
})
