// @module-tag slow

import { expect, it } from 'vitest'
import { countsRange } from '@/app/_screens/history/log/prepareHistogram'
import { withShares } from '@/app/_screens/overview/prepareSummaries'
import { noWritesTitle } from '@/app/_screens/revisions/noWritesTitle'
import { prepareActivity } from '@/app/_screens/revisions/prepareActivity'
import { revisionsSummary } from '@/app/_screens/revisions/revisionsSummary'
import { ratesOfCounts } from '@/lib/format/countRates'
import { ask, scopeOf } from '../../simulation/support/times/ask'
import { seededRandom } from '../../support/generators/seededRandom'
import { openTables } from '../../support/history/databaseTables'
import { change, testDatabase } from '../store/testDatabase'

const startMs = Date.UTC(2026, 0, 5, 9)
const iso = (ms: number) => new Date(ms).toISOString()
const totalOf = ({ series }) => series.flatMap(({ points }) => points).reduce((sum, [, count]) => sum + count, 0)

async function recorded(writes: readonly { key: string; atMs: number }[]) {
  const { append, reader } = await testDatabase()
  await append(
    writes.map(({ key, ...time }, at) =>
      change({ revision: BigInt(at + 1), key: Buffer.from(key), resource: '/app', ...time }),
    ),
  )
  const scope = scopeOf(reader, writes.at(-1).atMs + 1)
  return (name: string, fromMs: number, toMs: number, query = {}) =>
    ask(scope, name, { cluster: 'prod', from: iso(fromMs), to: iso(toMs), ...query })
}

it('counts the writes of exactly the range, by every grouping and step', async () => {
  const random = seededRandom(1)
  const pick = (...options: string[]) => options[Math.floor(random() * options.length)]
  const writes = Array.from({ length: 3_000 }, (_, at) => ({
    key: `/app/${pick('orders/', 'orders/old/', 'users/', '')}${at % 7}`,
    atMs: startMs + at * 2_500 + Math.floor(random() * 2_000),
  }))
  const count = await recorded(writes)
  for (let round = 0; round < 40; round++) {
    const fromMs = startMs + Math.floor(random() * 3_600_000)
    const toMs = fromMs + 1 + Math.floor(random() ** 4 * 3_600_000)
    const within = writes.filter(({ atMs }) => fromMs <= atMs && atMs < toMs)
    const by = pick('resource', 'op', 'key', 'prefix')
    const activity = await count('activity', fromMs, toMs, { by, step: pick('1s', '10s', '1m', '10m', '1h') })
    expect([totalOf(activity), activity.counted], by).toEqual([within.length, { from: iso(fromMs), to: iso(toMs) }])
    const { items } = await count('ledger', fromMs, toMs, { by: 'prefix', prefix: '/app/orders/' })
    const segments = within.flatMap(({ key }) => /^\/app\/orders\/[^/]+\/?/.exec(key) ?? [])
    expect(items.flatMap(({ label, changes }) => Array(changes).fill(label)).sort()).toEqual(segments.sort())
  }
})

it('counts a prefix with more changes than a list has', async () => {
  const writes = Array.from({ length: 2_500 }, (_, at) => ({
    key: `/app/${at % 2 ? 'orders' : 'users'}/${at}`,
    atMs: startMs + at,
  }))
  const count = await recorded(writes)
  const { items, truncated } = await count('changeTimes', startMs + 18, startMs + 3_000, {
    prefix: '/app/orders/',
    step: '2s',
  })
  expect([items.map(({ changes }) => changes), truncated]).toEqual([[250, 991], false])
})

it('divides a young recording by the time that was recorded', async () => {
  const count = await recorded(Array.from({ length: 3_001 }, (_, at) => ({ key: '/app/a', atMs: startMs + at * 500 })))
  const nowMs = startMs + 1_500_001
  const activity = await count('activity', nowMs - 30 * 86_400_000, nowMs, { step: '6h' })
  const rates = ratesOfCounts(activity, activity.series[0].points).flatMap(([, rate]) => rate ?? [])
  expect(rates).toEqual([expect.closeTo(2)])
})

it('spreads the writes of a stop over it, and leaves the observed ones in place', async () => {
  const at = (seconds: number) => startMs + seconds * 1_000
  const received = { atMs: at(125), atSource: 'bound', writtenBetween: { fromMs: at(25), toMs: at(125) } }
  const count = await recorded([
    { key: '/app/a', atMs: at(1) },
    ...Array.from({ length: 200 }, (_, index) => ({ key: `/app/${index}`, ...received })),
    ...[141, 142, 143].map((seconds) => ({ key: '/app/a', atMs: at(seconds) })),
  ])
  const { series } = await count('activity', at(0), at(150), { step: '10s' })
  expect(series[0].points.map(([, changes]) => changes)).toEqual([1, 0, 10, ...Array(9).fill(20), 10, 0, 3])
  expect(totalOf(await count('activity', at(50), at(60)))).toBe(20)
})

it('says that the writes of a stop are spread, and how many can lie in a part of it', async () => {
  const at = (seconds: number) => startMs + seconds * 1_000
  const received = { atMs: at(106), atSource: 'bound', writtenBetween: { fromMs: at(20), toMs: at(106) } }
  const count = await recorded([
    { key: '/app/a', atMs: at(1) },
    ...Array.from({ length: 500 }, (_, index) => ({ key: `/app/missed/${index}`, ...received })),
    { key: '/app/seen/a', atMs: at(301) },
  ])
  const unobserved = ({ caveats }) =>
    caveats.filter(({ kind }) => kind === 'unobserved').map(({ from, to }) => [from, to])
  const stop = [[iso(at(20)), iso(at(106))]]
  for (const name of ['activity', 'changeTimes']) {
    const keys = name === 'activity' ? { by: 'prefix' } : {}
    expect(unobserved(await count(name, at(0), at(300), { step: '10s' })), name).toEqual(stop)
    expect(unobserved(await count(name, at(0), at(300), { step: '10m' })), name).toEqual([])
    expect(unobserved(await count(name, at(0), at(300), { step: '10s', prefix: '/app/seen/', ...keys })), name).toEqual(
      [],
    )
  }
  expect(await count('activity', at(0), at(300))).not.toHaveProperty('maxTotal')

  const [part, listed] = [await count('activity', at(50), at(60)), await count('changeTimes', at(50), at(60))]
  expect([part.maxTotal, listed.items.length, unobserved(part)]).toEqual([500, 500, stop])
  expect(withShares(prepareActivity(part, 'resource'), part.maxTotal).summary).toContain('of up to 500 recorded')
  expect(revisionsSummary({ changes: part, bytes: part, spanMs: 10_000 }).sentence).toMatch(/^Up to 500 changes/)
  expect(countsRange(part, 10_000)).toBe(false)
  expect((await count('activity', at(0), at(60))).maxTotal).toBe(501)
})

it('spreads the keys of a stop over it, although each was written once', async () => {
  const at = (seconds: number) => startMs + seconds * 1_000
  const received = { atMs: at(120), atSource: 'bound', writtenBetween: { fromMs: at(20), toMs: at(120) } }
  const count = await recorded([
    { key: '/app/a', atMs: at(1) },
    ...Array.from({ length: 500 }, (_, index) => ({ key: `/app/missed/${index}`, ...received })),
    { key: '/app/seen/a', atMs: at(301) },
  ])
  for (const second of [30, 65, 100]) {
    const { total } = await count('activity', at(second), at(second + 10), { by: 'key' })
    expect(Math.abs(total - 50), `${total} keys`).toBeLessThan(5)
  }
  expect(totalOf(await count('activity', at(10), at(130), { by: 'key' }))).toBe(500)
})

it('does not deny the only write of a stop in any part of it', async () => {
  const at = (seconds: number) => startMs + seconds * 1_000
  const count = await recorded([
    { key: '/app/a', atMs: at(1) },
    { key: '/app/b', atMs: at(120), atSource: 'bound', writtenBetween: { fromMs: at(20), toMs: at(120) } },
    { key: '/app/a', atMs: at(301) },
  ])
  for (const name of ['activity', 'ledger']) {
    expect(noWritesTitle(await count(name, at(30), at(31), { by: 'key' }))).toMatch(/^No write is known/)
    expect(noWritesTitle(await count(name, at(200), at(210), { by: 'key' }))).toMatch(/^No writes are stored/)
  }
})

it('spreads more unobserved changes than a list has over their interval', async () => {
  const writtenBetween = { fromMs: startMs, toMs: startMs + 600_000 }
  const missed = { key: '/app/a', atMs: writtenBetween.toMs, atSource: 'bound', writtenBetween }
  const last = { key: '/app/a', atMs: startMs + 610_000 }
  const count = await recorded([{ key: '/app/a', atMs: startMs }, ...Array(2_000).fill(missed), last])
  const { items } = await count('changeTimes', startMs + 1, startMs + 620_000, { step: '1m' })
  expect(items.map(({ changes }) => changes)).toEqual([1, ...Array(10).fill(200)])
})

it.each([
  ['bound', 3],
  ['observed', 503],
])('counts the writes from before the recording only if they have a time: %s', async (atSource, total) => {
  const { append, reader, databaseUrl } = await testDatabase()
  const earlier = Array.from({ length: 500 }, (_, at) => ({ atMs: startMs + 100 + at, atSource }))
  const later = [1, 2, 3].map((minute) => ({ atMs: startMs + minute * 60_000 }))
  await append([...earlier, ...later].map((fields, at) => change({ revision: BigInt(at + 1), ...fields })))
  const tables = openTables(databaseUrl)
  tables.exec(`UPDATE epoch SET first_read_through = 500, started_ms = ${startMs}`)
  tables.close()
  const query = { cluster: 'prod', from: iso(startMs - 600_000), to: iso(startMs + 200_000), by: 'op' }
  const scope = scopeOf(reader, startMs + 200_000)
  const activity = await ask(scope, 'activity', query)
  expect([totalOf(activity), (await ask(scope, 'ledger', { ...query, by: 'resource' })).items[0].changes]).toEqual([
    total,
    total,
  ])
  expect(activity.caveats).toContainEqual(expect.objectContaining({ kind: 'gap', from: null }))
})

it('gives the daily rate of a range of seconds, and refuses a prefix that it would ignore', async () => {
  const count = await recorded(Array.from({ length: 100 }, (_, at) => ({ key: '/app/a', atMs: startMs + at * 1_000 })))
  const { items } = await count('ledger', startMs + 20_000, startMs + 23_000)
  expect(items).toMatchObject([{ changes: 3, bytesPerDay: 86_400 * 'value 21'.length }])
  await expect(count('ledger', startMs, startMs + 1, { prefix: '/other/' })).rejects.toThrow('by=prefix')
})
