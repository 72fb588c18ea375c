import { afterEach, describe, expect, it } from 'vitest'
import { prepareLines } from '@/app/_charts/prepareLines'
import { readingOf } from '@/app/_charts/prepareSeries'
import { tickLabel } from '@/app/_charts/printedUnit'
import { timeScale } from '@/app/_charts/xScale'
import { dateTimeField, formatRange, formatTimestamp, readDateTimeField, setTimeZone } from '@/app/_client/format'
import { defaultRange, durationMs, zoomedOut } from '@/app/_client/urlState'
import { newRuleFrom } from '@/app/_screens/alerts/rules/draft'
import { medianPoints } from '@/app/_screens/members/prepareMemberSeries'
import { markRecordingStart } from '@/app/_screens/members/prepareStates'
import { metricPanels } from '@/app/_screens/metrics/metricPanels'
import { DAY_MS, electionsPerDay, labelledSeries } from '@/app/_screens/metrics/prepareMetrics'
import { alertMeasure, metricCatalogue } from '@/lib/contract'
import { steppedPoints } from '@/lib/query/workloads/steppedPoints'

const series = (values: (number | null)[], firstMs = 0) => ({
  id: 'a',
  name: 'a',
  color: 'red',
  points: values.map((value, index) => [firstMs + index * 10, value] as const),
})
const options = {
  kind: 'line',
  unit: 'count',
  scale: timeScale({ fromMs: 0, toMs: 100 }),
  gaps: [],
  widthPx: 100,
} as const

describe('chart points', () => {
  it('keeps missing values and marks isolated points', () => {
    const [line] = prepareLines([series([1, 2, null, 408, null])], options).lines
    expect(line.points.map(({ y }) => y)).toEqual([1, 2, null, 408, null])
    expect(line.isolated).toEqual([{ x: 0.3, y: 408 }])
  })

  it('does not break a line at the sample times of another series', () => {
    const { lines } = prepareLines([series([1, 2]), series([3, 4], 5)], options)
    expect(lines.flatMap(({ isolated }) => isolated)).toEqual([])
  })

  it.each([
    ['bytes', 3 * 2 ** 20, 'MiB', 3],
    ['seconds', 0.25, 'ms', 250],
    ['ratio', 0.5, '%', 50],
  ])('scales %s to a readable unit', (unit, value, printed, high) => {
    expect(prepareLines([series([value])], { ...options, unit })).toMatchObject({ unit: printed, high })
  })

  it('ignores values far outside the range', () => {
    expect(prepareLines([series([999, 5, 1, 2], -25)], options).high).toBe(2)
  })

  it('draws zero at the bottom of a logarithmic axis', () => {
    expect(prepareLines([series([0, 4])], { ...options, log: true }).lines[0].points[0].y).toBe(4)
  })

  it('labels the ticks of a millisecond axis in seconds from one second on', () => {
    expect([0, 0.1, 100, 1000, 10_000].map((value) => tickLabel(value, 'ms'))).toEqual([
      '0',
      '0.1 ms',
      '100 ms',
      '1 s',
      '10 s',
    ])
  })

  it('holds a step until the next one and stops at a gap', () => {
    const gaps = [{ fromMs: 40, toMs: 60, reason: '' }]
    const { points } = prepareLines([series([1, 3])], { ...options, kind: 'step', gaps, endMs: 80 }).lines[0]
    expect(points.map(({ x, y }) => `${x}:${y}`).join(' ')).toBe('0:1 0.1:1 0.1:3 0.4:3 0.4:null 0.6:3 0.8:3 0.8:null')
  })

  it('shows no current value for a series that has stopped', () => {
    const stopped = (nulls: number) => ({
      points: [7, ...Array(nulls).fill(null)].map((value, index) => [index * 5_000, value]),
    })
    expect([2, 9].map((nulls) => readingOf(stopped(nulls), null, []))).toEqual([7, null])
  })

  it('shows no current value for a member that has been down for a whole long bucket', () => {
    const readingAfter = (nulls: number) =>
      readingOf({ points: [7, ...Array(nulls).fill(null)].map((value, at) => [at * 120_000, value]) }, null, [])
    expect([1, 2].map(readingAfter)).toEqual([7, null])
  })

  it('fills a range that is shorter than a bucket, and draws a narrow bucket without neighbours as a dot', () => {
    const drawn = (stepMs: number, firstMs: number) =>
      prepareLines([{ ...series([5], firstMs), stepMs }], options).lines[0]
    expect(drawn(1_000, 0).points.map(({ x }) => x)).toEqual([0, 0.5, 1])
    expect(drawn(0.5, 50).isolated).toEqual([{ x: 0.5025, y: 5 }])
  })

  it('draws the recorded parts of a bucket, and samples from before the recording', () => {
    const drawn = (gap) => prepareLines([{ ...series([5]), stepMs: 100 }], { ...options, gaps: [gap] }).lines[0].points
    expect(
      drawn({ fromMs: 20, toMs: 60 })
        .map(({ x, y }) => `${x}:${y}`)
        .join(' '),
    ).toBe('0:5 0.1:5 0.2:5 0.4:null 0.6:5 0.8:5 1:5')
    expect(drawn({ fromMs: 0, toMs: 60, kind: 'before' }).map(({ x }) => x)).toEqual([0.6, 0.8, 1])
    expect(drawn({ fromMs: 0, toMs: 100, kind: 'before' }).map(({ y }) => y)).toEqual([5, 5, 5])
    expect(drawn({ fromMs: 0, toMs: 100 }).map(({ y }) => y)).toEqual([null])
  })

  it('includes the step in which recording started', () => {
    const gaps = [{ fromMs: 0, toMs: 95, reason: '', kind: 'before' }]
    expect(prepareLines([series([5], 90)], { ...options, gaps }).lines[0].isolated).toEqual([{ x: 0.9, y: 5 }])
  })

  it('reads the sample nearest to the cursor', () => {
    const readings = [-5, 4, 6, 19, 35, 99].map((ms) => readingOf(series([1, 2, null, 4]), ms, []))
    expect(readings).toEqual([null, 1, 2, null, 4, null])
  })
})

describe('Metrics tab', () => {
  it.each(metricPanels.filter(({ query }) => query !== null))('has a valid metric and rule for $id', ({ query }) => {
    expect(metricCatalogue.has(query.metric)).toBe(true)
    const { measure } = newRuleFrom({ get: (name) => query[name] ?? null })
    expect(alertMeasure.parse(measure)).toMatchObject({ metric: query.metric, agg: query.agg })
    expect(measure.where).toHaveLength(query.match?.split(',').length ?? 0)
  })

  it('includes a leader change in the daily count for 24 hours', () => {
    const points = electionsPerDay([5, DAY_MS + 20], { fromMs: DAY_MS, toMs: DAY_MS + 100 })
    expect(points.map(([ms, count]) => `${ms - DAY_MS}:${count}`)).toEqual(['0:1', '5:0', '20:1'])
  })

  it('keeps the line of a removed member', () => {
    const response = { series: ['a', 'b'].map((id) => ({ labels: { member: `m-${id}`, member_id: id }, points: [] })) }
    const lines = labelledSeries(response, [{ id: 'b', name: 'm-b' }], 0)
    expect(lines.map(({ id, name }) => `${id} ${name}`)).toEqual(['a m-a (removed)', 'b m-b'])
  })
})

describe('overview charts', () => {
  it('uses the median revision rate of the members', () => {
    expect(medianPoints([[[0, 900]], [[0, 10]], [[0, 11]], [[5, null]]])).toEqual([
      [0, 11],
      [5, null],
    ])
  })

  it('keeps a short dip and the value after it when downsampling', () => {
    const moves = Array.from({ length: 5_000 }, (_, index) => [index * 10, index % 2 === 0 ? 1 : -1])
    const points = steppedPoints([[0, 100], ...moves, [60_000, -50], [60_001, 50]], { fromMs: 0, toMs: 1e6 }, Math.min)
    expect(points.length).toBeLessThanOrEqual(2_000)
    expect(points.slice(-2).map(([, value]) => value)).toEqual([50, 100])
  })
})

describe('time ranges and zones', () => {
  afterEach(() => setTimeZone('local'))
  const iso = (ms: number) => new Date(ms).toISOString()

  it('fills two thirds of an automatic range with data, and 85 % after ten minutes', () => {
    const cluster = { state: 'live', firstTime: iso(0), since: '', epochs: [{ startedAt: iso(DAY_MS) }] }
    for (let ageMs = 60_000; ageMs < DAY_MS; ageMs *= 1.07) {
      const lengthMs = durationMs(defaultRange(cluster, DAY_MS + ageMs, 'members').duration)
      expect(ageMs / lengthMs).toBeGreaterThanOrEqual(ageMs < 600_000 ? 2 / 3 : 0.85)
      expect(lengthMs).toBeGreaterThanOrEqual(Math.min(ageMs, 6 * 3_600_000))
    }
  })

  it('does not treat the time before the first connection as a gap', () => {
    const gaps = [
      { fromMs: 0, toMs: 101_000 },
      { fromMs: 200_000, toMs: 300_000 },
    ]
    expect(markRecordingStart(gaps, iso(100_000), 900_000).map(({ kind }) => kind)).toEqual(['before', undefined])
  })

  it('zooms out by widening the zoom, then clearing it, then widening the range', () => {
    const state = { range: { kind: 'relative', duration: '1h' }, axis: 'time', pausedAtMs: null }
    const out = (zoom) => zoomedOut({ ...state, zoom }, 3_600_000)
    expect(out({ fromMs: 3_000_000, toMs: 3_600_000 })).toEqual({ zoom: { fromMs: 2_400_000, toMs: 3_600_000 } })
    expect(out({ fromMs: 0, toMs: 2_000_000 })).toEqual({ zoom: null })
    expect(out(null)).toEqual({ range: { kind: 'relative', duration: '6h' } })
  })

  it.each([
    ['2027-01-09T12:00:00Z', '2027-01-09T13:38:16Z', '12:00 to 13:38:16'],
    ['2027-01-06T13:38:16Z', '2027-01-09T13:38:16Z', '6 Jan 13:38:16 to 9 Jan 13:38:16'],
    ['2020-03-01T00:00:00Z', '2020-03-02T00:00:00Z', '1 Mar 2020 00:00 to 2 Mar 2020 00:00'],
    ['2026-12-31T00:00:00Z', '2027-01-09T00:00:00Z', '31 Dec 2026 00:00 to 9 Jan 2027 00:00'],
  ])('names the range from %s to %s', (from, to, label) => {
    setTimeZone('utc')
    expect(formatRange({ fromMs: Date.parse(from), toMs: Date.parse(to) }, Date.parse('2027-01-09T14:00:00Z'))).toBe(
      label,
    )
  })

  it('formats and parses times in the selected zone', () => {
    const ms = Date.UTC(2026, 10, 22, 23, 30, 5)
    expect(readDateTimeField(dateTimeField(ms))).toBe(ms)
    setTimeZone('utc')
    expect([dateTimeField(ms), formatTimestamp(ms, ms + 3_600_000)]).toEqual(['2026-11-22T23:30:05', '22 Nov 23:30:05'])
    expect(readDateTimeField('2026-11-22T23:30:05')).toBe(ms)
  })
})
