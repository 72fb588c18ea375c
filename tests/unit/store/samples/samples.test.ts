// @module-tag slow

import { describe, expect, it } from 'vitest'
import type { SampleInput, SeriesPoints } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { type TestDatabase, testDatabase } from '../testDatabase'

type Agg = Parameters<TestDatabase['reader']['series']>[1]['agg']

const minute = 60_000
const hour = 60 * minute
const day = 24 * hour
/** Midnight UTC, which is a boundary of every bucket width. */
const start = 1_700_006_400_000
const labels = { member: 'm1', member_id: '1' }
const bounds = [0.001, 0.01, 0.1, Number.POSITIVE_INFINITY]

const gauge = (value: number): SampleInput => ({ metric: 'db', labels, kind: 'gauge', value, spanMs: 0 })
const counter = (value: number, spanMs = 5000): SampleInput => ({
  metric: 'ops',
  labels,
  kind: 'counter',
  value,
  spanMs,
})
const histogram = (counts: number[], sum: number): SampleInput => ({
  metric: 'fsync',
  labels,
  kind: 'histogram',
  value: counts.reduce((a, b) => a + b, 0),
  spanMs: 5000,
  histogram: { bounds, counts, sum },
})

async function read(
  record: TestDatabase,
  metric: string,
  agg: Agg,
  stepMs: number,
  fromMs = start,
  toMs = start + hour,
) {
  const series = await record.reader.series(record.cluster, { metric, agg, stepMs, fromMs, toMs })
  return series.flatMap((one: SeriesPoints) => one.points)
}

describe('series', () => {
  it.each<[Agg, number[]]>([
    ['avg', [3, 7]],
    ['min', [1, 7]],
    ['max', [5, 7]],
    ['last', [5, 7]],
    ['sum', [9, 7]],
  ])('aggregates a gauge with %s', async (agg, expected) => {
    const record = await testDatabase()
    for (const [at, value] of [
      [0, 1],
      [5000, 3],
      [9999, 5],
      [30_000, 7],
    ] as const) {
      await record.writer.writeSamples(record.cluster, start + at, [gauge(value)])
    }
    const points = await read(record, 'db', agg, 10_000)
    expect(points).toEqual([
      [start, expected[0]],
      [start + 30_000, expected[1]],
    ])
  })

  it('computes the rate of a counter over the time its samples span, and omits buckets with a zero span', async () => {
    const record = await testDatabase()
    await record.writer.writeSamples(record.cluster, start, [counter(0, 0)])
    await record.writer.writeSamples(record.cluster, start + 10_000, [counter(50, 5000)])
    await record.writer.writeSamples(record.cluster, start + 15_000, [counter(100, 10_000)])
    expect(await read(record, 'ops', 'rate', 10_000)).toEqual([
      [start, 10],
      [start + 10_000, 10],
    ])
    expect(await read(record, 'ops', 'sum', 10_000)).toEqual([
      [start, 0],
      [start + 10_000, 150],
    ])
  })

  it('puts a burst into the step in which it happened, and not that of its scrape', async () => {
    const record = await testDatabase()
    for (const [second, increase] of [
      [5, 0],
      [10, 500],
      [15, 0],
      [20, 0],
    ])
      await record.writer.writeSamples(record.cluster, start + second * 1000, [counter(increase, 5000)])
    expect(await read(record, 'ops', 'rate', 10_000)).toEqual([
      [start, 50],
      [start + 10_000, 0],
    ])
  })

  it('computes the quantiles, rate and mean of a histogram from the increases in each time bucket', async () => {
    const record = await testDatabase()
    await record.writer.writeSamples(record.cluster, start, [histogram([90, 10, 0, 0], 0.12)])
    await record.writer.writeSamples(record.cluster, start + 5000, [histogram([0, 90, 10, 0], 0.5)])
    await record.writer.writeSamples(record.cluster, start + 10_000, [histogram([0, 0, 0, 0], 0)])
    expect(await read(record, 'fsync', 'p50', 10_000)).toEqual([[start, expect.closeTo(0.0019, 10)]])
    expect(await read(record, 'fsync', 'p99', 10_000)).toEqual([[start, expect.closeTo(0.082, 10)]])
    expect(await read(record, 'fsync', 'rate', 10_000)).toEqual([
      [start, 20],
      [start + 10_000, 0],
    ])
    expect(await read(record, 'fsync', 'avg', 10_000)).toEqual([[start, 0.62 / 200]])
  })

  it('separates members, joins a histogram whose bounds changed, and rejects an unsuitable aggregation', async () => {
    const record = await testDatabase()
    const other = { member: 'm2', member_id: '2' }
    await record.writer.writeSamples(record.cluster, start, [gauge(1), { ...gauge(2), labels: other }])
    await record.writer.writeSamples(record.cluster, start, [histogram([1, 0, 0, 0], 1)])
    const wider = { bounds: [1, Number.POSITIVE_INFINITY], counts: [4, 0], sum: 2 }
    await record.writer.writeSamples(record.cluster, start + minute, [{ ...histogram([], 0), histogram: wider }])
    const found = await record.reader.series(record.cluster, {
      metric: 'db',
      agg: 'max',
      stepMs: 1000,
      fromMs: start,
      toMs: start + 1,
    })
    expect(found).toEqual([
      { labels, points: [[start, 1]] },
      { labels: other, points: [[start, 2]] },
    ])
    expect(await read(record, 'fsync', 'p50', minute)).toEqual([
      [start, 0.0005],
      [start + minute, 0.5],
    ])
    await expect(read(record, 'db', 'p99', minute)).rejects.toMatchObject({ code: 'BAD_REQUEST', subject: 'agg' })
    expect(await record.reader.metricNames(record.cluster)).toEqual([
      { metric: 'db', kind: 'gauge' },
      { metric: 'fsync', kind: 'histogram' },
    ])
  })
})

describe('rollups', () => {
  const queries: [string, Agg[]][] = [
    ['db', ['min', 'max', 'avg', 'sum', 'last']],
    ['ops', ['rate', 'sum']],
    ['fsync', ['p50', 'p90', 'p99', 'rate', 'avg']],
  ]

  async function results(record: TestDatabase, stepMs: number, fromMs: number, toMs: number) {
    const all: Record<string, (readonly [number, number])[]> = {}
    for (const [metric, aggs] of queries) {
      for (const agg of aggs) all[`${metric} ${agg}`] = await read(record, metric, agg, stepMs, fromMs, toMs)
    }
    return all
  }

  const rounded = (all: Awaited<ReturnType<typeof results>>) =>
    JSON.parse(JSON.stringify(all, (_, value) => (typeof value === 'number' ? Number(value.toPrecision(10)) : value)))

  async function scrapedFor(durationMs: number): Promise<TestDatabase> {
    const record = await testDatabase()
    const random = seededRandom(11)
    for (let at = 0; at < durationMs; at += 20_000) {
      // Scraping pauses for several minutes here, and the rollups must not fill that gap.
      if (at > 17 * minute && at < 25 * minute) continue
      const counts = bounds.map(() => Math.floor(random() * 50))
      await record.writer.writeSamples(record.cluster, start + at, [
        gauge(random() * 100),
        counter(Math.floor(random() * 30), 20_000),
        histogram(counts, random()),
      ])
    }
    return record
  }

  it('returns the same results as the raw samples for every step, as rollups progress', async () => {
    const record = await scrapedFor(hour)
    const end = start + hour
    const steps = [30_000, minute, 5 * minute, 10 * minute, 20 * minute]
    const before = await Promise.all(steps.map((stepMs) => results(record, stepMs, start, end)))
    for (const nowMs of [start + 12 * minute, start + 40 * minute, end + minute]) {
      const done = await record.writer.maintainSamples(nowMs)
      expect(done.rolledUp).toBeGreaterThan(0)
      expect(done.dropped).toBe(0)
      const after = await Promise.all(steps.map((stepMs) => results(record, stepMs, start, end)))
      expect(rounded(after as never)).toEqual(rounded(before as never))
    }
    expect((await record.writer.maintainSamples(end + minute)).rolledUp).toBe(0)
  })

  it('serves rollups after the raw samples expire, until the rollups expire too', async () => {
    const record = await scrapedFor(hour)
    const end = start + hour
    const before = await results(record, 10 * minute, start, end)
    const perMinute = await results(record, minute, start, end)
    const nextDay = await record.writer.maintainSamples(end + day)
    expect(nextDay.dropped).toBeGreaterThan(0)
    expect(rounded(await results(record, 10 * minute, start, end))).toEqual(rounded(before))
    expect(rounded(await results(record, minute, start, end))).toEqual(rounded(perMinute))
    await record.writer.maintainSamples(end + 15 * day)
    expect(rounded(await results(record, 10 * minute, start, end))).toEqual(rounded(before))
    expect((await read(record, 'db', 'max', minute, start, end)).length).toBe(before['db max']?.length)
    await record.writer.maintainSamples(end + 401 * day)
    expect(await read(record, 'db', 'max', 10 * minute, start, end)).toEqual([])
  })
})

describe('sample pages', () => {
  const metrics = ['db', 'ops', 'fsync']
  const everything = async (record: TestDatabase) =>
    (await record.reader.samples(record.cluster, { metrics, afterMs: start - 1, toMs: start + day })).map(
      ({ metric, samples }) => [metric, samples],
    )

  async function scraped(): Promise<TestDatabase> {
    const record = await testDatabase()
    const random = seededRandom(5)
    for (let at = 0; at < 5 * hour; at += 30_000) {
      const counts = bounds.map(() => Math.floor(random() * 50))
      const samples = [gauge(random() * 100), counter(Math.floor(random() * 30), 30_000), histogram(counts, random())]
      await record.writer.writeSamples(record.cluster, start + at, samples)
    }
    return record
  }

  it('returns the same samples as the rows that were packed', async () => {
    const record = await scraped()
    const before = await everything(record)
    await record.writer.maintainSamples(start + 5 * hour)
    expect(await everything(record)).toEqual(before)
    const tables = openTables(record.path)
    // Four hours of three series make six two-hour pages. Five slots of the fifth hour are rows, and the last is scrapes.
    expect(tables.rows('SELECT count(*) AS pages FROM sample_page WHERE level = 0')).toEqual([{ pages: 6 }])
    expect(tables.rows('SELECT count(*) AS samples FROM sample')).toEqual([{ samples: 15 }])
    expect(tables.rows('SELECT count(*) AS scrapes FROM sample_scrape')).toEqual([{ scrapes: 20 }])
    tables.close()
  })

  it('merges late samples, which replace packed ones with the same time', async () => {
    const record = await scraped()
    await record.writer.maintainSamples(start + 5 * hour)
    await record.writer.writeSamples(record.cluster, start + 30_000, [gauge(7)])
    await record.writer.writeSamples(record.cluster, start + 30_001, [gauge(8)])
    const late = async () =>
      (await read(record, 'db', 'last', 1, start + 29_000, start + 31_000)).map(([, value]) => value)
    expect(await late()).toEqual([7, 8])
    await record.writer.maintainSamples(start + 5 * hour)
    expect(await late()).toEqual([7, 8])
  })

  it('returns the newest sample of each time, whenever scrapes arrive and maintenance runs', async () => {
    const record = await testDatabase()
    const random = seededRandom(8)
    const expected = new Map<number, number>()
    for (let nowMs = start; nowMs < start + 3 * hour; nowMs += minute) {
      // A quarter of the samples are late or early by up to half an hour, and many have the time of another.
      const atMs = nowMs + (random() < 0.25 ? Math.floor(random() * 120 - 60) * 30_000 : 0)
      expected.set(atMs, nowMs)
      await record.writer.writeSamples(record.cluster, atMs, [gauge(nowMs)])
      await record.writer.writeSamples(record.cluster, atMs, [counter(1)])
      if (random() < 0.3) await record.writer.maintainSamples(nowMs)
      const [afterMs, toMs] = [nowMs - Math.floor(random() * hour), nowMs + hour - Math.floor(random() * hour)]
      const [found] = await record.reader.samples(record.cluster, { metrics: ['db'], afterMs, toMs })
      expect(found?.samples.map(({ atMs, value }) => [atMs, value]) ?? []).toEqual(
        [...expected].filter(([atMs]) => atMs > afterMs && atMs <= toMs).sort(([a], [b]) => a - b),
      )
    }
  })

  it('finds the first sample of a metric that is only in scrapes', async () => {
    const record = await testDatabase()
    await record.writer.writeSamples(record.cluster, start, [counter(1)])
    await record.writer.writeSamples(record.cluster, start + 5_000, [gauge(1)])
    expect(await record.writer.firstSampleMs(record.cluster, 'db')).toBe(start + 5_000)
  })
})

describe('reading exact samples', () => {
  const samplesOf = async (record: TestDatabase, afterMs: number, toMs: number) =>
    (await record.reader.samples(record.cluster, { metrics: ['db', 'ops', 'fsync'], afterMs, toMs })).map(
      ({ metric, samples }) => [metric, samples],
    )

  it('returns the samples of the requested metrics in (afterMs, toMs]', async () => {
    const record = await testDatabase()
    for (const at of [0, 5_000, 10_000]) {
      const other: SampleInput = { ...gauge(1), metric: 'other' }
      await record.writer.writeSamples(record.cluster, start + at, [gauge(at), counter(at), other])
    }
    expect(await samplesOf(record, start, start + 5_000)).toEqual([
      ['db', [{ atMs: start + 5_000, value: 5_000, spanMs: 0 }]],
      ['ops', [{ atMs: start + 5_000, value: 5_000, spanMs: 5_000 }]],
    ])
    expect(await samplesOf(record, start + 10_000, start + hour)).toEqual([])
  })

  it('replaces expired raw samples with rollups at their bucket end, without duplicates at the boundary', async () => {
    const record = await testDatabase()
    for (let at = 0; at < 4 * minute; at += 20_000) {
      await record.writer.writeSamples(record.cluster, start + at, [gauge(at / 1000), histogram([1, 0, 0, 1], 0.5)])
    }
    await record.writer.maintainSamples(start + day + 2 * minute)
    const rows = new Map((await samplesOf(record, start - 1, start + hour)) as [string, { atMs: number }[]][])
    const ends = rows.get('db')?.map(({ atMs }) => (atMs - start) / 1000)
    expect(ends).toEqual([60, 120, 120, 140, 160, 180, 200, 220])
    expect(rows.get('db')?.[1]).toEqual({
      atMs: start + 2 * minute,
      value: 100,
      spanMs: 0,
      bucket: { min: 60, max: 100, sum: 240, count: 3 },
    })
    expect(rows.get('fsync')?.[0]).toMatchObject({ value: 6, spanMs: 15_000, counts: [3, 0, 0, 3] })
  })
})
