import { describe, expect, it } from 'vitest'
import { timeScale } from '@/app/_charts/xScale'
import { nearbyRows } from '@/app/_screens/history/object/prepareNearby'
import { labelSides, nearestVersion, prepareTrack, trackSpan } from '@/app/_screens/history/object/prepareTrack'
import {
  keyLifetimes,
  prepareVersionRows,
  selectVersionPair,
  stepSpec,
  stepVersion,
} from '@/app/_screens/history/object/prepareVersions'
import { changeAt, startMs } from '../historyFixtures'

/** Newest first. Revisions 10, 4 and 1 change the spec, 6 changes metadata, and the rest change the status. */
const versions = [
  changeAt(10),
  changeAt(8, { significance: 'status' }),
  changeAt(6, { significance: 'metadata' }),
  changeAt(5, { significance: 'status' }),
  changeAt(4),
  changeAt(2, { significance: 'status' }),
  changeAt(1, { op: 'create' }),
]
const revisionsOf = (ends: { from: { revision: string } | null; to: { revision: string } | null }) => [
  ends.from?.revision ?? null,
  ends.to?.revision ?? null,
]

describe('version pair selection', () => {
  it.each([
    [null, null, ['8', '10']],
    ['4', '6', ['4', '6']],
    [null, '6', ['5', '6']],
    ['2', null, ['2', '10']],
    [null, '1', [null, '1']],
    ['8', '2', ['2', '8']],
  ])('resolves from %s and to %s', (from, to, expected) => {
    expect(revisionsOf(selectVersionPair(versions, from, to, 1))).toEqual(expected)
  })

  it('defaults to the newest spec or metadata change and its predecessor, ignoring later status writes', () => {
    const busy = [changeAt(12, { significance: 'status' }), changeAt(11, { significance: 'metadata' }), ...versions]
    expect(revisionsOf(selectVersionPair(busy, null, null, 1))).toEqual(['10', '11'])
    const onlyStatus = [changeAt(12, { significance: 'status' }), changeAt(11, { significance: 'status' })]
    expect(revisionsOf(selectVersionPair(onlyStatus, null, null, 1))).toEqual(['11', '12'])
  })

  it('reports a version in the URL that is not loaded as missing', () => {
    expect(selectVersionPair(versions, '0', '4', 1).missing).toBe(true)
    expect(selectVersionPair(versions, '2', '4', 1).missing).toBe(false)
    expect(selectVersionPair([], null, null, 1)).toEqual({ from: null, to: null, missing: false })
  })
})

describe('timeline handles', () => {
  const ends = selectVersionPair(versions, '4', '8', 1)
  it.each([
    ['to', 'older', false, '6'],
    ['to', 'newer', false, '10'],
    ['to', 'newer', true, '10'],
    ['to', 'older', true, null],
    ['from', 'newer', false, '5'],
    ['from', 'newer', true, null],
    ['from', 'older', false, '2'],
    ['from', 'older', true, '1'],
    ['from', 'oldest', false, '1'],
    ['from', 'newest', false, '6'],
    ['to', 'newest', false, '10'],
    ['to', 'oldest', false, '5'],
  ] as const)('moves %s to %s (configuration only: %s) and selects %s', (end, step, specOnly, expected) => {
    expect(stepVersion(versions, ends, end, step, specOnly)?.revision ?? null).toBe(expected)
  })

  it('never moves the From and To handles onto the same version', () => {
    const close = selectVersionPair(versions, '6', '8', 1)
    expect(stepVersion(versions, close, 'from', 'newer', false)).toBeNull()
    expect(stepVersion(versions, close, 'to', 'older', false)).toBeNull()
  })

  it('moves the pair to the next configuration change', () => {
    const older = stepSpec(versions, selectVersionPair(versions, null, null, 1), 'older')
    expect(older === null ? null : revisionsOf(older)).toEqual(['2', '4'])
    expect(stepSpec(versions, selectVersionPair(versions, null, null, 1), 'newer')).toBeNull()
  })
})

describe('key lifetimes', () => {
  const recreated = [
    changeAt(9),
    changeAt(8, { op: 'create' }),
    changeAt(5, { op: 'delete' }),
    changeAt(1, { op: 'create' }),
  ]

  it('returns one interval for each time that the key existed', () => {
    expect(keyLifetimes(recreated)).toEqual([
      { fromMs: startMs + 1000, toMs: startMs + 5000 },
      { fromMs: startMs + 8000, toMs: null },
    ])
  })

  it('returns an empty interval for a deletion without earlier versions', () => {
    expect(keyLifetimes([changeAt(5, { op: 'delete' })])).toEqual([{ fromMs: startMs + 5000, toMs: startMs + 5000 }])
  })

  it('lists how long the key did not exist', () => {
    const ends = selectVersionPair(recreated, null, null, 1)
    const rows = prepareVersionRows({ versions: recreated, gaps: [], all: false, ends })
    expect(rows.map((row) => (row.kind === 'absent' ? `gone ${row.forMs}` : row.kind))).toEqual([
      'version',
      'version',
      'gone 3000',
      'version',
      'version',
    ])
  })
})

describe('version list', () => {
  const ends = selectVersionPair(versions, '5', '6', 1)

  it('hides status writes unless they are being compared', () => {
    const rows = prepareVersionRows({ versions, gaps: [], all: false, ends })
    expect(rows.map((row) => row.kind === 'version' && row.version.revision)).toEqual(['10', '6', '5', '4', '1'])
    expect(prepareVersionRows({ versions, gaps: [], all: true, ends })).toHaveLength(7)
  })

  it('shows a gap between the versions around it', () => {
    const gap = { fromMs: startMs + 6500, toMs: startMs + 7500, reason: 'why' }
    const rows = prepareVersionRows({ versions, gaps: [gap], all: true, ends })
    expect(rows.map((row) => (row.kind === 'version' ? row.version.revision : row.kind)).slice(0, 4)).toEqual([
      '10',
      '8',
      'gap',
      '6',
    ])
  })
})

describe('version timeline', () => {
  const scale = timeScale({ fromMs: startMs, toMs: startMs + 10_000 })

  it('draws bars for significant versions and ticks for status writes', () => {
    const track = prepareTrack(versions, scale, 1000)
    expect(track.bars.map(({ position: place, shape }) => [place, shape])).toEqual([
      [0.6, 'metadata'],
      [0.1, 'spec'],
      [0.4, 'spec'],
      [1, 'spec'],
    ])
    expect(track.ticks).toEqual([0.2, 0.5, 0.8])
    expect(track.inside).toBe(7)
  })

  it('limits the number of bars and ticks to what fits the width', () => {
    const many = Array.from({ length: 50_000 }, (_, i) =>
      changeAt(1, {
        at: new Date(startMs + (i % 10_000)).toISOString(),
        significance: i % 2 === 0 ? 'status' : 'spec',
      }),
    )
    const track = prepareTrack(many, scale, 1000)
    expect(track.ticks.length).toBeLessThanOrEqual(1001)
    expect(track.bars.length).toBeLessThanOrEqual(400)
  })

  it('omits versions outside the span and extends the lifetime to the edges', () => {
    const narrow = timeScale({ fromMs: startMs + 4500, toMs: startMs + 7000 })
    const track = prepareTrack(versions, narrow, 1000)
    expect(track.inside).toBe(2)
    expect(track.lifetimes).toEqual([{ from: 0, to: 1 }])
  })

  it('prefers a significant version to a status write next to it', () => {
    const close = [changeAt(5, { significance: 'status' }), changeAt(5, { at: new Date(startMs + 4980).toISOString() })]
    expect(nearestVersion(close, scale, 0.5, 1000)?.significance).toBe('spec')
    expect(nearestVersion(versions, scale, 0.79, 1000)?.revision).toBe('8')
    expect(nearestVersion([], scale, 0.5, 1000)).toBeNull()
  })

  it('uses the time range unless it contains fewer than two versions', () => {
    const nowMs = startMs + 60_000
    const range = { fromMs: startMs, toMs: nowMs }
    expect(trackSpan(versions, range, nowMs, null)).toEqual({ span: range, which: 'range' })
    const empty = { fromMs: nowMs - 1000, toMs: nowMs }
    expect(trackSpan(versions, empty, nowMs, null).which).toBe('all')
    expect(trackSpan(versions, empty, nowMs, 'range').span).toBe(empty)
    const { span } = trackSpan(versions, range, nowMs, 'all')
    expect(span.fromMs).toBeLessThan(startMs + 1000)
    expect(span.toMs).toBeGreaterThan(nowMs)
  })

  it('ends at the newest version of a key that has long been idle', () => {
    const [newest, oldest] = [versions[0], versions.at(-1)]
    const activeMs = Date.parse(newest?.at ?? '') - Date.parse(oldest?.at ?? '')
    const { span } = trackSpan(versions, { fromMs: 0, toMs: 1 }, Date.parse(newest?.at ?? '') + 100 * activeMs, 'all')
    expect(span.toMs).toBeGreaterThanOrEqual(Date.parse(newest?.at ?? ''))
    expect(span.toMs - span.fromMs).toBeLessThan(1.5 * Math.max(activeMs, 60_000))
  })

  it.each([
    [0.4, 0.6, 'left', 'right', false],
    [0.9, 0.95, 'left', 'left', true],
    [0.02, 0.05, 'right', 'right', true],
    [0.02, 0.9, 'right', 'left', false],
    [null, 0.5, 'left', 'right', false],
  ] as const)('keeps labels at %s and %s in view and apart', (from, to, fromSide, toSide, low) => {
    const sides = labelSides(from, to, 1000)
    if (from !== null) expect(sides.from.side).toBe(fromSide)
    expect(sides.to).toEqual({ side: toSide, low })
  })
})

describe('nearby changes', () => {
  it('lists the changes of other keys in time order', () => {
    const self = changeAt(30)
    const other = (n: number, key: string) => changeAt(n, { key })
    const { rows, left } = nearbyRows([other(31, 'c'), self, changeAt(28), other(25, 'b')], self)
    expect(rows.map(({ change, offset, self: own }) => [change.revision, offset, own])).toEqual([
      ['25', '−5 s', false],
      ['30', '0 s', true],
      ['31', '+1 s', false],
    ])
    expect(left).toBe(0)
  })
})
