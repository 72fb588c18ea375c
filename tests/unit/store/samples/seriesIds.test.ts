import { expect, it } from 'vitest'
import { type SampleInput, withSeriesIds } from '@/lib/store'
import { openTables } from '../../../support/history/databaseTables'
import { testDatabase } from '../testDatabase'

const start = 1_700_006_400_000
const gauge = (member: string, value: number): SampleInput => ({
  metric: 'db',
  labels: { member },
  kind: 'gauge',
  value,
  spanMs: 0,
})
const histogram = (bound: number, count: number): SampleInput => ({
  metric: 'fsync',
  labels: { member: 'a' },
  kind: 'histogram',
  value: count,
  spanMs: 5_000,
  histogram: { bounds: [bound, Number.POSITIVE_INFINITY], counts: [count, 0], sum: 1 },
})

async function setUp() {
  const database = await testDatabase()
  const sent: string[] = []
  let atMs = start
  const writer = withSeriesIds({
    writeSamples(cluster, timeMs, samples) {
      sent.push(Array.isArray(samples) ? 'names' : 'ids')
      return database.writer.writeSamples(cluster, timeMs, structuredClone(samples))
    },
  })
  const write = (...samples: SampleInput[]) => {
    atMs += 5_000
    return writer.writeSamples(database.cluster, atMs, samples)
  }
  async function stored(metric: string, agg: string) {
    const series = await database.reader.series(database.cluster, {
      metric,
      agg,
      stepMs: 5_000,
      fromMs: start,
      toMs: atMs + 5_000,
    })
    return series.map(({ labels, points }) => [labels.member, ...points.map(([, value]) => value)])
  }
  return { database, sent, write, stored }
}

it('sends names only with a new series, and stores every value in its own series', async () => {
  const { sent, write, stored } = await setUp()
  await write(gauge('c', Number.NaN), gauge('a', 1), gauge('b', 10))
  await write(gauge('b', 20), gauge('a', 2))
  await write(gauge('c', 100), gauge('a', 3))
  await write(gauge('a', 4), gauge('b', 40), gauge('c', 200))
  expect(sent).toEqual(['names', 'ids', 'names', 'ids'])
  expect(await stored('db', 'last')).toEqual([
    ['a', 1, 2, 3, 4],
    ['b', 10, 20, 40],
    ['c', 100, 200],
  ])
})

it('takes a histogram with other buckets for a new series', async () => {
  const { sent, write } = await setUp()
  const ids = []
  for (const bound of [0.1, 0.1, 0.5, 0.5]) ids.push(...(await write(histogram(bound, 3))).seriesIds)
  expect(sent).toEqual(['names', 'ids', 'names', 'ids'])
  expect(ids).toEqual([1, 1, 2, 2])
})

it('stores nothing under an ID from before a rollback, when that ID may belong to another series', async () => {
  const { database, sent, write, stored } = await setUp()
  await write(gauge('a', 1))
  // The series is lost, and a write without a time makes the writer roll back.
  const tables = openTables(database.path)
  tables.exec('DELETE FROM sample_scrape; DELETE FROM series')
  tables.close()
  await expect(database.writer.writeSamples(database.cluster, null, [gauge('x', 1)])).rejects.toThrow()
  await database.writer.writeSamples(database.cluster, start, [gauge('b', 10)])
  await write(gauge('a', 2))
  await write(gauge('a', 3))
  expect(sent).toEqual(['names', 'ids', 'names', 'ids'])
  expect((await stored('db', 'last')).sort()).toEqual([
    ['a', 2, 3],
    ['b', 10],
  ])
})
