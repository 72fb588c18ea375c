import { describe, expect, it } from 'vitest'
import { prepareHeat, shadeOf } from '@/app/_charts/prepareHeat'
import { prepareLanes } from '@/app/_charts/prepareLanes'
import { type ChartMark, placeMarks } from '@/app/_charts/prepareMarks'
import {
  type ChartSeries,
  newestValue,
  prepareRows,
  seriesAppearance,
  stepForSpan,
  valueAt,
} from '@/app/_charts/prepareSeries'
import { prepareSpark } from '@/app/_charts/prepareSpark'
import { revisionScale, roundNumbers, roundTimes, timeScale } from '@/app/_charts/xScale'
import type { MemberState } from '@/lib/contract'

const span = { fromMs: 1_000_000, toMs: 1_100_000 }
const scale = timeScale(span)
const series = (id: string, points: ChartSeries['points']): ChartSeries => ({ id, name: id, points, color: 'red' })

describe('x scale', () => {
  it('converts between times and positions in both directions', () => {
    expect(scale.positionOf(1_050_000)).toBe(0.5)
    expect(scale.msAt(0.25)).toBe(1_025_000)
  })

  it('interpolates between revision anchors, and stays flat while the revision is constant', () => {
    const anchors = [
      { ms: 1_000_000, revision: 0 },
      { ms: 1_050_000, revision: 100 },
      { ms: 1_080_000, revision: 100 },
      { ms: 1_100_000, revision: 200 },
    ]
    const byRevision = revisionScale(span, anchors)
    expect([1_000_000, 1_025_000, 1_050_000, 1_070_000, 1_100_000].map((ms) => byRevision?.positionOf(ms))).toEqual([
      0, 0.25, 0.5, 0.5, 1,
    ])
    expect(byRevision?.msAt(0.25)).toBe(1_025_000)
    expect(byRevision?.ticks(4).map((tick) => tick.revision)).toEqual(['0', '50', '100', '150', '200'])
  })

  it('needs two different revisions for a revision scale', () => {
    expect(revisionScale(span, [])).toBeNull()
    expect(
      revisionScale(span, [
        { ms: 1, revision: 5 },
        { ms: 2, revision: 5 },
      ]),
    ).toBeNull()
  })

  it.each([1, 3, 6, 12])('has at most %s + 1 round ticks', (count) => {
    expect(roundTimes(span, count).times.length).toBeLessThanOrEqual(count + 1)
    expect(roundNumbers(0, 123_456, count).length).toBeLessThanOrEqual(count + 1)
  })
})

describe('chart rows', () => {
  it('keeps missing values null, even when stacked', () => {
    const rows = prepareRows(
      [
        series('a', [
          [1_010_000, 1],
          [1_020_000, null],
        ]),
        series('b', [
          [1_010_000, 2],
          [1_020_000, null],
        ]),
      ],
      scale,
      { stacked: true },
    )
    expect(rows.map((row) => row.values)).toEqual([
      [
        [0, 1],
        [1, 3],
      ],
      [null, null],
    ])
  })

  it('breaks the line at a gap that contains no point', () => {
    const gaps = [{ fromMs: 1_030_000, toMs: 1_040_000, reason: 'away' }]
    const rows = prepareRows(
      [
        series('a', [
          [1_030_000, 1],
          [1_040_000, 2],
        ]),
      ],
      scale,
      { gaps },
    )
    expect(rows.map((row) => row.values[0])).toEqual([1, null, 2])
  })

  it('reads the value under the cursor, but not a stale one', () => {
    const one = series('a', [
      [1000, 1],
      [2000, 2],
      [3000, null],
    ])
    expect([
      valueAt(one, 2500, 1000),
      valueAt(one, 3500, 1000),
      valueAt(one, 9000, 1000),
      valueAt(one, 500, 1000),
    ]).toEqual([2, null, null, null])
    expect(newestValue(one)).toBe(2)
  })

  it('assigns colours and styles in order', () => {
    expect([seriesAppearance(0), seriesAppearance(1), seriesAppearance(8)]).toEqual([
      { color: 'var(--chart-1)', style: 'solid' },
      { color: 'var(--chart-2)', style: 'dashed' },
      { color: 'var(--chart-1)', style: 'dotted' },
    ])
  })

  it('chooses a round step for a span', () => {
    expect([stepForSpan(900_000), stepForSpan(6 * 3_600_000), stepForSpan(1000)]).toEqual([5000, 120_000, 1000])
  })
})

describe('chart marks', () => {
  const mark = (id: string, ms: number, kind: ChartMark['kind'] = 'planned'): ChartMark => ({ id, ms, kind, label: id })

  it('merges marks closer than 16 px and shows the unplanned one', () => {
    const placed = placeMarks([mark('a', 1_010_000), mark('b', 1_011_000, 'leader'), mark('c', 1_050_000)], scale, 1000)
    expect(placed.map(({ mark: { id }, merged: together }) => [id, together.length])).toEqual([
      ['b', 2],
      ['c', 1],
    ])
  })

  it('omits marks outside the span', () => {
    expect(placeMarks([mark('a', 900_000), mark('b', 1_200_000)], scale, 1000)).toEqual([])
  })
})

describe('member lanes', () => {
  const state = (
    memberId: string,
    kind: MemberState['state'],
    fromMs: number,
    toMs: number,
    term = '1',
  ): MemberState => ({
    memberId,
    name: `name-${memberId}`,
    state: kind,
    term,
    from: new Date(fromMs).toISOString(),
    to: new Date(toMs).toISOString(),
  })

  it('follows the order of the member list, with former members last', () => {
    const lanes = prepareLanes([state('z', 'follower', 1_000_000, 1_050_000)], ['a', 'b'], scale)
    expect(lanes.map((lane) => [lane.id, lane.now])).toEqual([
      ['a', null],
      ['b', null],
      ['z', 'follower'],
    ])
  })

  it('labels a lane as unknown once its state is no longer observed', () => {
    const states = [state('a', 'leader', 1_000_000, 1_020_000), state('b', 'leader', 1_030_000, 1_060_000)]
    expect(prepareLanes(states, [], scale).map(({ now }) => now)).toEqual([null, 'leader'])
    const gaps = [{ fromMs: 1_060_000, toMs: 1_090_000, reason: 'members not observed' }]
    expect(prepareLanes(states, [], scale, gaps).map(({ now }) => now)).toEqual([null, null])
  })

  it('ends a lane with its state at the end of the range, although later states are loaded', () => {
    const { toMs } = scale.span
    const states = [
      state('a', 'leader', 1_000_000, toMs + 5_000),
      state('a', 'down', toMs + 5_000, toMs + 90_000),
      state('b', 'follower', 1_000_000, toMs + 60_000),
      state('b', 'leader', toMs + 60_000, toMs + 90_000),
    ]
    expect(prepareLanes(states, ['a', 'b'], scale).map(({ now }) => now)).toEqual(['leader', 'follower'])
  })

  it('merges follower terms, splits leader terms and leaves a gap where polling paused', () => {
    const lanes = prepareLanes(
      [
        state('a', 'follower', 1_000_000, 1_010_000, '1'),
        state('a', 'follower', 1_010_000, 1_020_000, '2'),
        state('a', 'leader', 1_020_000, 1_030_000, '3'),
        state('a', 'leader', 1_030_000, 1_040_000, '4'),
        state('a', 'leader', 1_060_000, 1_070_000, '4'),
      ],
      ['a'],
      scale,
    )
    expect(lanes[0]?.segments.map((s) => [s.state, s.from, Number(s.width.toFixed(3))])).toEqual([
      ['follower', 0, 0.2],
      ['leader', 0.2, 0.1],
      ['leader', 0.3, 0.1],
      ['leader', 0.6, 0.1],
    ])
  })
})

it('shades heat map cells from zero to the maximum and omits cells in gaps', () => {
  expect([shadeOf(0, 100), shadeOf(1, 100), shadeOf(100, 100)]).toEqual([0, 1, 5])
  const gaps = [{ fromMs: 1_010_000, toMs: 1_020_000, reason: 'away' }]
  const cells = prepareHeat(
    {
      id: 'a',
      label: 'a',
      points: [
        [1_000_000, 1],
        [1_010_000, 1],
        [1_020_000, null],
        [1_030_000, 2],
      ],
    },
    10_000,
    2,
    scale,
    gaps,
  )
  expect(cells.map((cell) => cell.ms)).toEqual([1_000_000, 1_030_000])
})

it('breaks a sparkline at missing values', () => {
  const { line } = prepareSpark(
    {
      points: [
        [1_000_000, 1],
        [1_020_000, 1],
        [1_040_000, null],
        [1_060_000, 1],
      ],
    },
    span,
    [],
    { width: 100, height: 24 },
  )
  expect(line.split('M')).toHaveLength(3)
})
