import { describe, expect, it, onTestFinished } from 'vitest'
import {
  formatBucket,
  formatShownCount,
  prepareActivity,
  shownBucketMs,
} from '@/app/_screens/revisions/prepareActivity'
import { hotLoops, revisionsSummary } from '@/app/_screens/revisions/revisionsSummary'
import type { SeriesResponse } from '@/lib/contract'
import { setTimeZone } from '@/lib/format/units'

const seriesResponse = (series: SeriesResponse['series'], total?: number): SeriesResponse => ({
  metric: 'changes',
  unit: 'count',
  stepMs: 10_000,
  caveats: [],
  series,
  ...(total === undefined ? {} : { total }),
})

describe('prepareActivity', () => {
  const counted = seriesResponse(
    [
      {
        labels: { resource: 'pods' },
        points: [
          [0, 10],
          [10_000, null],
          [20_000, 30],
        ],
      },
      {
        labels: { resource: 'leases' },
        points: [
          [0, 50],
          [10_000, null],
          [20_000, 40],
        ],
      },
      {
        labels: { resource: '' },
        points: [
          [0, 1],
          [10_000, null],
          [20_000, 0],
        ],
      },
      {
        labels: { resource: 'other', other: 'true' },
        points: [
          [0, 5],
          [10_000, null],
          [20_000, 5],
        ],
      },
    ],
    9,
  )

  it('stacks the largest series first, and "other" last in grey', () => {
    const series = prepareActivity(counted, 'resource')
    expect(series.map(({ name }) => name)).toEqual(['leases', 'pods', 'no resource', 'other, 6'])
    expect(series.at(-1)?.color).toBe('var(--chart-other)')
  })

  it('gives each series its own colour, regardless of its rank', () => {
    const colorsOf = (response: typeof counted) =>
      Object.fromEntries(prepareActivity(response, 'resource').map(({ id, color }) => [id, color]))
    const series = counted.series.map((one) =>
      one.labels.resource === 'pods' ? { ...one, points: [[0, 1e6] as [number, number]] } : one,
    )
    expect(colorsOf({ ...counted, series })).toEqual(colorsOf(counted))
    expect(new Set(Object.values(colorsOf(counted))).size).toBe(4)
  })

  it('converts counts to rates, and leaves missing and incomplete buckets null', () => {
    const pods = prepareActivity({ ...counted, partialBuckets: [[20_000, 1_000]] }, 'resource').find(
      (one) => one.id === 'pods',
    )
    expect(pods?.points).toEqual([
      [0, 1],
      [10_000, null],
      [20_000, null],
    ])
  })

  it('reports how many series are shown', () => {
    expect(formatShownCount(prepareActivity(counted, 'resource'), counted)).toBe('3 of 9 shown, the rest as other')
    expect(formatShownCount([], undefined)).toBe('all 0 shown')
    expect(formatShownCount([], { ...counted, total: 50_311 })).toContain(' of 50,311 shown')
  })

  it('names the period of the rates in the table', () => {
    const series = prepareActivity({ ...counted, partialBuckets: [[20_000, 1_000]] }, 'resource')
    expect([null, 4_000, 16_000].map((cursorMs) => shownBucketMs(series, cursorMs))).toEqual([0, 0, 10_000])
    setTimeZone('utc')
    onTestFinished(() => setTimeZone('local'))
    const startMs = Date.parse('2027-01-01T12:00:00Z')
    const nowMs = Date.parse('2027-01-02T01:31:00Z')
    expect(formatBucket(startMs, 12 * 3_600_000, nowMs)).toBe('12 h from 1 Jan 12:00')
  })
})

const row = (label: string, changes: number, meaningless: number) => ({
  label,
  changes,
  meaningless,
  bytes: changes * 100,
  bytesPerDay: 0,
  share: 0,
})

describe('hotLoops', () => {
  it.each([
    ['a key that is only rewritten', row('/registry/configmaps/a/b', 100, 100), 1],
    ['a key with occasional meaningful changes', row('/registry/configmaps/a/b', 100, 89), 0],
    ['a key with too few rewrites', row('/registry/configmaps/a/b', 19, 19), 0],
    ['a Lease, which is renewed by design', row('/registry/leases/kube-node-lease/n1', 500, 500), 0],
    ['Endpoints, which track Pods by design', row('/registry/services/endpoints/shop/web', 500, 500), 0],
  ])('classifies %s', (_, one, expected) => {
    expect(hotLoops([one], 60_000).length).toBe(expected)
  })

  it('reports the interval between rewrites', () => {
    expect(hotLoops([row('/x', 60, 60)], 60_000)[0]?.everyMs).toBe(1_000)
  })
})

describe('revisions summary', () => {
  const by = (spec: number, heartbeat: number) =>
    seriesResponse([
      { labels: { significance: 'spec' }, points: [[0, spec]] },
      { labels: { significance: 'heartbeat' }, points: [[0, heartbeat]] },
    ])

  it('returns null until both responses have loaded', () => {
    expect(revisionsSummary({ changes: undefined, bytes: by(1, 1), loops: [], spanMs: 1000 })).toBeNull()
    const withoutKeys = revisionsSummary({ changes: by(1, 1), bytes: by(1, 1), loops: undefined, spanMs: 1000 })
    expect(withoutKeys?.reasons).toBe('50% change configuration.')
  })

  it('does not round a low rate to zero', () => {
    const summary = revisionsSummary({ changes: by(1, 3), bytes: by(50, 50), loops: [], spanMs: 10_000 })
    expect(summary?.sentence).toBe('0.4 changes/s, 10 B/s on average in this range')
  })

  it('divides by a range of a few seconds', () => {
    const summary = revisionsSummary({ changes: by(2, 4), bytes: by(3, 3), loops: [], spanMs: 3_000 })
    expect(summary?.sentence).toBe('2 changes/s, 2 B/s on average in this range')
  })

  it('reports the rate, the share of configuration changes and hot loops', () => {
    const summary = revisionsSummary({
      changes: by(10, 90),
      bytes: by(1024, 1024),
      loops: [{ key: '/x', rewrites: 60, bytes: 1024, everyMs: 1000 }],
      spanMs: 10_000,
    })
    expect(summary?.sentence).toBe('10 changes/s, 205 B/s on average in this range')
    expect(summary?.reasons).toBe(
      '10% change configuration. 1 hot loop rewrites an object without a meaningful change, 50% of all bytes.',
    )
  })

  it.each([
    [0, 0, 'This range was not recorded'],
    [0, 3_600_000, 'Nothing was written in the recorded 1 h'],
    [3, 3_600_000, '3 changes/h, 3 B/h on average in the recorded 1 h'],
  ])('does not count unrecorded time as idle: %i writes in %i ms', (writes, recordedMs, sentence) => {
    const changes = { ...by(writes, 0), recordedMs }
    expect(revisionsSummary({ changes, bytes: changes, loops: [], spanMs: 6 * 3_600_000 })?.sentence).toBe(sentence)
  })

  it('handles a range without writes', () => {
    expect(revisionsSummary({ changes: by(0, 0), bytes: by(0, 0), loops: [], spanMs: 1000 })?.sentence).toBe(
      'Nothing was written in this range',
    )
  })
})
