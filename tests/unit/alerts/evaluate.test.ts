import { describe, expect, test } from 'vitest'
import { evaluate } from '@/lib/alerts/evaluation/evaluate'
import type { Measured } from '@/lib/alerts/evaluation/measured'
import { type MetricView, SampleSeries } from '@/lib/alerts/evaluation/view'
import type { AlertExpression, LabelMatcher, WindowFunction } from '@/lib/contract'

/**
 * The expected values come from Prometheus' PromQL tests and published formulas. Counters are given as totals, as in
 * Prometheus, and converted to the increases that etcdscope stores.
 */

const now = 1_000_000_000
type Point = readonly [second: number, value: number]

function gauge(labels: Record<string, string>, ...points: Point[]): SampleSeries {
  const series = new SampleSeries(labels, 'gauge')
  for (const [second, value] of points) series.push({ atMs: now + second * 1000, value, spanMs: 0 })
  return series
}

/** Builds a counter from totals. A decrease means a restart, and gives no increase. */
function counter(labels: Record<string, string>, ...totals: Point[]): SampleSeries {
  const series = new SampleSeries(labels, 'counter')
  for (const [at, [second, total]] of totals.entries()) {
    const before = totals[at - 1]
    if (before === undefined || total < before[1]) continue
    series.push({ atMs: now + second * 1000, value: total - before[1], spanMs: (second - before[0]) * 1000 })
  }
  return series
}

function histogram(
  labels: Record<string, string>,
  bounds: number[],
  ...rows: (readonly [second: number, counts: number[]])[]
): SampleSeries {
  const series = new SampleSeries(labels, 'histogram', [...bounds, Number.POSITIVE_INFINITY])
  for (const [second, counts] of rows) {
    series.push({ atMs: now + second * 1000, value: counts.reduce((a, b) => a + b, 0), spanMs: 10_000, counts })
  }
  return series
}

function viewOf(series: Record<string, readonly SampleSeries[]>): MetricView {
  return {
    nowMs: now,
    series: (metric) => series[metric] ?? [],
    changes: () => [],
    state: () => [],
    memo: new Map(),
  }
}

const format = (measured: readonly Measured[]) =>
  measured.map(
    ({ labels, value }) =>
      `${Object.entries(labels)
        .map(([k, v]) => `${k}=${v}`)
        .join(',')} ${Number.isNaN(value) ? 'NaN' : Number(value.toPrecision(9))}`,
  )
const run = (expression: AlertExpression, series: Record<string, readonly SampleSeries[]>) =>
  format(evaluate(expression, viewOf(series)))
const latest = (metric: string, where: LabelMatcher[] = []): AlertExpression => ({ op: 'latest', metric, where })
const number = (value: number): AlertExpression => ({ op: 'number', value })
const windowOf = (fn: WindowFunction, seconds: number, aheadMs?: number): AlertExpression => ({
  op: 'window',
  fn,
  metric: 'm',
  where: [],
  windowMs: seconds * 1000,
  ...(aheadMs === undefined ? {} : { aheadMs }),
})
const every10 = (from: number, to: number, value: (second: number) => number): Point[] => {
  return Array.from({ length: (to - from) / 10 + 1 }, (_, at) => [from + at * 10, value(from + at * 10)] as const)
}

describe('window functions', () => {
  const steady = counter({}, ...every10(-300, 0, (s) => 1000 + 2 * s))
  const table: readonly (readonly [string, AlertExpression, SampleSeries, string[]])[] = [
    ['a steady counter has its rate', windowOf('rate', 60), steady, [' 2']],
    // The samples span -50 to 0 s. The increase is extrapolated to -60 s, which is within 1.1 sample intervals.
    ['an increase is extrapolated to the window edges', windowOf('increase', 60), steady, [' 120']],
    // The last sample is 30 s old, so the end is extended by only half an interval. The start is fully extended.
    [
      'an increase extends half an interval past its last sample',
      windowOf('increase', 60),
      counter({}, ...every10(-300, -30, (s) => 1000 + 2 * s)),
      [' 70'],
    ],
    [
      'an increase extends half an interval before its first sample',
      windowOf('increase', 300),
      counter({}, ...every10(-100, 0, () => 0).map(([s], i): Point => [s, i * 10])),
      [' 105'],
    ],
    ['one sample has no rate', windowOf('rate', 60), counter({}, [-10, 5]), []],
    ['a window without samples has no value', windowOf('rate', 60), counter({}, [-200, 1], [-190, 2]), []],
    // The increases from -50 to 0 s are 5 + 7 = 12. Prometheus would also add the 3 counted right after the reset.
    [
      'a counter reset adds no increase',
      windowOf('increase', 60),
      counter({}, [-50, 100], [-40, 105], [-30, 3], [-20, 5], [-10, 7], [0, 10]),
      [' 14.4'],
    ],
    ['delta of a gauge is extrapolated too', windowOf('delta', 60), gauge({}, ...every10(-300, 0, (s) => s)), [' 60']],
    ['a gauge may go down', windowOf('delta', 60), gauge({}, ...every10(-300, 0, (s) => -2 * s)), [' -120']],
    ['deriv is the slope of the line', windowOf('deriv', 100), gauge({}, [-90, 1], [-60, 4], [0, 10]), [' 0.1']],
    [
      'predict_linear extends the line',
      windowOf('predict-linear', 100, 60_000),
      gauge({}, [-90, 1], [-60, 4], [0, 10]),
      [' 16'],
    ],
    ['the window excludes its start', windowOf('count', 60), gauge({}, [-60, 1], [-30, 1], [0, 1]), [' 2']],
    ['avg', windowOf('avg', 60), gauge({}, [-30, 1], [-20, 5], [0, 3]), [' 3']],
    ['min', windowOf('min', 60), gauge({}, [-90, 0], [-30, 4], [0, 3]), [' 3']],
    ['max', windowOf('max', 60), gauge({}, [-30, 4], [0, 3]), [' 4']],
    ['sum', windowOf('sum', 60), gauge({}, [-30, 4], [0, 3]), [' 7']],
    ['last', windowOf('last', 60), gauge({}, [-30, 4], [-20, 3]), [' 3']],
    ['future samples are ignored', windowOf('max', 60), gauge({}, [-30, 4], [1, 30]), [' 4']],
  ]
  test.each(table)('%s', (_, expression, series, expected) => {
    expect(run(expression, { m: [series] })).toEqual(expected)
  })

  test('rollups use the min, max, sum and count of their bucket', () => {
    const series = new SampleSeries({}, 'gauge')
    series.push({ atMs: now - 30_000, value: 5, spanMs: 0, bucket: { min: 1, max: 9, sum: 20, count: 4 } })
    series.push({ atMs: now, value: 7, spanMs: 0, bucket: { min: 6, max: 8, sum: 28, count: 4 } })
    const all = (['min', 'max', 'sum', 'count', 'avg', 'last'] as const).flatMap((fn) =>
      run(windowOf(fn, 60), { m: [series] }),
    )
    expect(all).toEqual([' 1', ' 9', ' 48', ' 8', ' 6', ' 7'])
  })
})

describe('the latest value', () => {
  const labels = { member: 'a', member_id: '1' }
  test.each([
    ['is the newest sample', [gauge(labels, [-60, 1], [-30, 2])], [], ['member=a,member_id=1 2']],
    ['is valid for five minutes', [gauge(labels, [-299, 1])], [], ['member=a,member_id=1 1']],
    ['is stale after five minutes', [gauge(labels, [-300, 1])], [], []],
    ['is stale once its member stops responding', [gauge(labels, [-60, 1])], [gauge(labels, [-50, 0])], []],
    [
      'returns when the member responds again',
      [gauge(labels, [-60, 1], [-10, 4])],
      [gauge(labels, [-50, 0], [-20, 1])],
      ['member=a,member_id=1 4'],
    ],
    [
      'is not affected by another member being down',
      [gauge(labels, [-60, 1])],
      [gauge({ member: 'b', member_id: '2' }, [-50, 0])],
      ['member=a,member_id=1 1'],
    ],
  ])('%s', (_, m, up, expected) => {
    expect(run(latest('m'), { m, up })).toEqual(expected)
  })

  test.each<[LabelMatcher, string[]]>([
    [{ name: 'member', op: '=', value: 'etcd-1' }, ['member=etcd-1 1']],
    [{ name: 'member', op: '!=', value: 'etcd-1' }, ['member=etcd-2 2', 'member=other 3']],
    [{ name: 'member', op: '=~', value: 'etcd-.' }, ['member=etcd-1 1', 'member=etcd-2 2']],
    [{ name: 'member', op: '=~', value: 'etcd' }, []],
    [{ name: 'member', op: '!~', value: 'etcd-.*' }, ['member=other 3']],
    [{ name: 'absent', op: '=', value: '' }, ['member=etcd-1 1', 'member=etcd-2 2', 'member=other 3']],
  ])('is filtered by a matcher of the whole label value: %o', (where, expected) => {
    const m = [
      gauge({ member: 'etcd-1' }, [0, 1]),
      gauge({ member: 'etcd-2' }, [0, 2]),
      gauge({ member: 'other' }, [0, 3]),
    ]
    expect(run(latest('m', [where]), { m })).toEqual(expected)
  })
})

describe('histogram quantiles', () => {
  const quantile = (q: number, by?: string[]): AlertExpression => ({
    op: 'quantile',
    quantile: q,
    metric: 'm',
    where: [],
    windowMs: 60_000,
    ...(by === undefined ? {} : { by }),
  })
  const bounds = [0.1, 0.2, 0.4]
  test.each<[string, AlertExpression, SampleSeries[], string[]]>([
    ['interpolate linearly within a bucket', quantile(0.9), [histogram({}, bounds, [-10, [50, 30, 20, 0]])], [' 0.3']],
    [
      'use zero as the lower bound of the first bucket',
      quantile(0.25),
      [histogram({}, bounds, [-10, [50, 50, 0, 0]])],
      [' 0.05'],
    ],
    [
      'return the highest finite bound for the +Inf bucket',
      quantile(0.99),
      [histogram({}, bounds, [-10, [1, 0, 0, 99]])],
      [' 0.4'],
    ],
    ['return NaN without observations', quantile(0.5), [histogram({}, bounds, [-10, [0, 0, 0, 0]])], [' NaN']],
    [
      'use only the observations within the window',
      quantile(0.5),
      [histogram({}, bounds, [-90, [99, 0, 0, 0]], [-10, [0, 0, 10, 0]])],
      [' 0.3'],
    ],
    [
      'keep series separate by default',
      quantile(0.5),
      [
        histogram({ member: 'a' }, bounds, [-10, [10, 0, 0, 0]]),
        histogram({ member: 'b' }, bounds, [-10, [0, 0, 10, 0]]),
      ],
      ['member=a 0.05', 'member=b 0.3'],
    ],
    [
      'sum the series of a group',
      quantile(0.75, []),
      [
        histogram({ member: 'a' }, bounds, [-10, [10, 0, 0, 0]]),
        histogram({ member: 'b' }, bounds, [-10, [0, 0, 10, 0]]),
      ],
      [' 0.3'],
    ],
    [
      'sum the buckets of several members by bound',
      quantile(0.5, []),
      [
        histogram({ member: 'a' }, [0.1, 0.4], [-10, [10, 0, 0]]),
        histogram({ member: 'b' }, [0.1, 0.4], [-10, [10, 0, 0]]),
      ],
      [' 0.05'],
    ],
  ])('%s', (_, expression, m, expected) => {
    expect(run(expression, { m })).toEqual(expected)
  })
})

describe('vector operators', () => {
  const m = [
    gauge({ member: 'a', zone: 'x' }, [0, 1]),
    gauge({ member: 'b', zone: 'x' }, [0, 4]),
    gauge({ member: 'c', zone: 'y' }, [0, 9]),
  ]
  const n = [gauge({ member: 'a' }, [0, 2]), gauge({ member: 'b' }, [0, 3]), gauge({ member: 'd' }, [0, 5])]
  const nan = [gauge({ member: 'a' }, [0, Number.NaN]), gauge({ member: 'b' }, [0, 3])]
  const aggregate = (
    fn: 'sum' | 'min' | 'max' | 'avg' | 'count',
    labels: { by?: string[]; without?: string[] } = {},
  ): AlertExpression => ({ op: 'aggregate', fn, ...labels, of: latest('m') })
  const compare = (
    left: AlertExpression,
    fn: '>' | '<=' | '==' | '!=',
    right: AlertExpression,
    bool = false,
    on?: string[],
  ): AlertExpression => ({ op: 'compare', fn, left, right, bool, ...(on === undefined ? {} : { on }) })
  const set = (op: 'and' | 'or' | 'unless', on?: string[]): AlertExpression => ({
    op,
    left: latest('m'),
    right: latest('n'),
    ...(on === undefined ? {} : { on }),
  })
  test.each<[string, AlertExpression, string[]]>([
    ['sum over all', aggregate('sum'), [' 14']],
    ['sum by', aggregate('sum', { by: ['zone'] }), ['zone=x 5', 'zone=y 9']],
    ['sum without', aggregate('sum', { without: ['member'] }), ['zone=x 5', 'zone=y 9']],
    ['count by a missing label', aggregate('count', { by: ['absent'] }), [' 3']],
    [
      'min, max, avg',
      {
        op: 'arithmetic',
        fn: 'add',
        left: aggregate('min'),
        right: { op: 'arithmetic', fn: 'add', left: aggregate('max'), right: aggregate('avg') },
      },
      [' 14.6666667'],
    ],
    [
      'a comparison filters the series',
      compare(latest('m'), '>', number(3)),
      ['member=b,zone=x 4', 'member=c,zone=y 9'],
    ],
    [
      'a comparison with bool returns 0 or 1',
      compare(latest('m'), '>', number(3), true),
      ['member=a,zone=x 0', 'member=b,zone=x 1', 'member=c,zone=y 1'],
    ],
    ['a number on the left keeps the values of the right', compare(number(3), '>', latest('m')), ['member=a,zone=x 1']],
    ['values match by equal labels', compare(latest('n'), '>', latest('n')), []],
    [
      'on matches by the named labels and keeps only those',
      compare(latest('m'), '<=', latest('n'), false, ['member']),
      ['member=a 1'],
    ],
    [
      'arithmetic drops unmatched series',
      { op: 'arithmetic', fn: 'divide', left: latest('m'), right: latest('n'), on: ['member'] },
      ['member=a 0.5', 'member=b 1.33333333'],
    ],
    [
      'arithmetic with a number',
      { op: 'arithmetic', fn: 'subtract', left: number(10), right: latest('n') },
      ['member=a 8', 'member=b 7', 'member=d 5'],
    ],
    [
      'division by zero is infinite',
      { op: 'arithmetic', fn: 'divide', left: latest('n'), right: number(0) },
      ['member=a Infinity', 'member=b Infinity', 'member=d Infinity'],
    ],
    ['and', set('and', ['member']), ['member=a,zone=x 1', 'member=b,zone=x 4']],
    [
      'and with an empty on matches any series',
      set('and', []),
      ['member=a,zone=x 1', 'member=b,zone=x 4', 'member=c,zone=y 9'],
    ],
    ['or', set('or', ['member']), ['member=a,zone=x 1', 'member=b,zone=x 4', 'member=c,zone=y 9', 'member=d 5']],
    ['unless', set('unless', ['member']), ['member=c,zone=y 9']],
    ['and by all labels', set('and'), []],
    ['NaN fails every comparison, including !=', compare(latest('nan'), '!=', number(3)), []],
    ['max ignores NaN', { op: 'aggregate', fn: 'max', of: latest('nan') }, [' 3']],
    ['a missing metric gives no series', compare(latest('nothing'), '==', number(0)), []],
    ['the sum of no series is empty', { op: 'aggregate', fn: 'sum', of: latest('nothing') }, []],
  ])('%s', (_, expression, expected) => {
    expect(run(expression, { m, n, nan })).toEqual(expected)
  })

  test('rejects ambiguous matching', () => {
    expect(() =>
      run({ op: 'arithmetic', fn: 'add', left: latest('m'), right: latest('m'), on: ['zone'] }, { m }),
    ).toThrow('Several series')
  })

  test('rejects a result with too many series', () => {
    const many = Array.from({ length: 1_001 }, (_, at) => gauge({ at: String(at) }, [0, 1]))
    expect(() => run(latest('m'), { m: many })).toThrow('the limit is 1000')
  })

  test('accepts a series for each of thousands of failing workloads', () => {
    const failing = Array.from({ length: 5_000 }, (_, at) => ({ labels: { name: String(at) }, value: 1 }))
    const view = { ...viewOf({}), state: () => failing }
    expect(evaluate({ op: 'state', state: 'rollout-failed' }, view)).toHaveLength(5_000)
  })

  test('evaluates identical leaves only once', () => {
    let reads = 0
    const series = () => {
      reads += 1
      return m
    }
    const view = { ...viewOf({}), series }
    const newExpression = () => ({ op: 'aggregate' as const, fn: 'sum' as const, of: windowOf('max', 60) })
    evaluate(newExpression(), view)
    evaluate(newExpression(), view)
    expect(reads).toBe(1)
  })
})
