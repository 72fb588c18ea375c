// @module-tag slow

import { describe, expect, it } from 'vitest'
import { noiseToSkip } from '@/app/_screens/history/log/noiseToSkip'
import { markOfRow } from '@/app/_screens/history/marks/markOfRow'
import { recentConfigChanges } from '@/app/_screens/overview/recentConfigChanges'
import { limitedReader } from '@/lib/access/limitedReader'
import { hourMs } from '@/lib/core/time/lengths'
import { createRandom } from '@/lib/demo/random'
import { entriesOf } from '@/lib/format/changeEntries'
import { totalsText } from '@/lib/format/summary'
import { readEdits } from '@/lib/query/summary/readEdits'
import { eachChangeRule } from '../../support/history/feedHistory'
import { replayedCluster } from '../../support/history/replayedCluster'
import { runCli } from '../../support/product/runCli'

const seed = 174
const random = createRandom(seed)
const startMs = Date.UTC(2026, 0, 1)
const textOf = (alphabet: string, length: number) => Array.from({ length }, () => random.pick([...alphabet])).join('')

/** `writes` are oldest first. Each is a second, a key, an operation and a revision. */
const entries = (writes) =>
  entriesOf(
    writes
      .map(([second, key, op = 'create', revision], at) => {
        const time = new Date(startMs + second * 1_000).toISOString()
        return { key, op, at: time, revision: String(revision ?? at), epoch: 1, name: null, resource: null }
      })
      .reverse(),
  )
const rowsOf = (writes) =>
  entries(writes).map(({ kind, change, changes }) => [kind, changes[1] ? changes.length : change.key])
const each = (count: number, write) => Array.from({ length: count }, (_, at) => write(at))
const jobs = (count: number, op = 'create') => each(count, (at) => [at, `/jobs/${random.uuid()}`, op])

describe(`a series of new keys (seed ${seed})`, () => {
  it.each([
    ['UUIDs', () => `/jobs/${random.uuid()}`],
    ['a counter', (at) => `/jobs/job-${String(at).padStart(8, '0')}`],
    ['hashes', () => `/jobs/${textOf('0123456789abcdef', 12)}`],
    ['an ID in the middle', () => `/jobs/${random.uuid()}/result`],
    ['times', (at) => `/jobs/${new Date(startMs + at * 1_000).toISOString()}`],
    ['random tokens', () => `/jobs/${textOf('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_', 32)}`],
    ['no slash', (at) => `jobs:${100_000 + at}`],
  ])('with %s is one row, without the rare writes among it', (_, keyOf) => {
    const series = each(500, (at) => [at, keyOf(at)])
    const rare = [
      [100, '/jobs/settings'],
      [110, '/jobs/MAINTENANCE_MODE'],
      [120, '/jobs/oauth2'],
      [130, '/jobs/https'],
      [200, '/jobs/limits-v2.json'],
      [300, series[3][1], 'update'],
      [400, series[4][1], 'delete'],
    ]
    const rows = rowsOf([...series, ...rare].sort((a, b) => a[0] - b[0]))
    expect(rows).toEqual([['series', 500], ...rare.map(([, key]) => ['change', key]).reverse()])
  })

  it.each([
    ['oauth2client', () => textOf('0123456789abcdef', 12)],
    ['facade', () => textOf('0123456789abcdef', 12)],
    ['auth2', () => textOf('bcdfghjklmnpqrstvwxz2456789', 5)],
    ['MAINTENANCE_MODE', () => `ABCD${textOf('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_', 12)}`],
  ])('leaves out %s, which differs only in its length or its alphabet', (name, idOf) => {
    const writes = [[0, `/jobs/${name}`], ...each(20, (at) => [10 * at, `/jobs/${idOf()}`])]
    expect(rowsOf(writes)).toEqual([
      ['series', 20],
      ['change', `/jobs/${name}`],
    ])
  })

  it.each([
    ['a counter that gains a digit', (at) => 99_995 + at],
    ['hashes of which one has no letter', (at) => (at === 7 ? '123456789012' : textOf('0123456789abcdef', 12))],
    ['the IDs of two programs', (at) => textOf('0123456789abcdef', at % 20 === 0 ? 40 : 12)],
  ])('keeps all of %s', (_, idOf) => {
    expect(rowsOf(each(500, (at) => [at, `/jobs/${idOf(at)}`]))).toEqual([['series', 500]])
  })

  it('has the steady deletions too, but not a deletion of the whole prefix', () => {
    const purge = jobs(50, 'delete').map(([, key]) => [150, key, 'delete', 9_999])
    const writes = [...jobs(300), ...jobs(300, 'delete'), ...purge].sort((a, b) => a[0] - b[0])
    expect(rowsOf(writes)).toEqual([
      ['series', 600],
      ['batch', 50],
    ])
  })

  it.each([
    ['19 keys', each(19, (at) => [60 * at, `/hosts/${at}`]), each(19, () => 'change')],
    ['keys that are minutes apart', each(40, (at) => [301 * at, `/hosts/${at}`]), each(40, () => 'change')],
    ['99 named keys', each(99, (at) => [10 * at, `/flags/o${'u'.repeat(at)}`]), each(99, () => 'change')],
    ['a load of one minute', each(600, (at) => [at / 10, `/hosts/${at}`]), ['batch']],
    ['100 named keys', each(100, (at) => [10 * at, `/users/o${'u'.repeat(at)}`]), ['series']],
  ])('needs many keys and time: %s', (_, writes, kinds) => {
    expect(entries(writes).map(({ kind }) => kind)).toEqual(kinds)
  })

  it('offers its prefix and the parents of that for a mark', () => {
    const [{ changes }] = entries(each(300, (at) => [at, `/app/jobs/run-${at}`]))
    expect(markOfRow(changes)).toMatchObject({ kind: 'notConfiguration', values: ['/app/jobs/', '/app/'] })
    expect(markOfRow([{ key: '/motd', name: null, resource: null }])).toBeNull()
  })
})

const put = (second: number, key: string, value: string | null = 'a') => ({
  atMs: startMs + second * 1_000,
  key,
  value: value === null ? null : Buffer.from(value),
})
const results = each(4_000, (at) => put(10 + at, `/jobs/results/${random.uuid()}`))
const edits = [
  put(5, '/config/early'),
  put(500.5, '/jobs/results/settings.json'),
  put(900.5, '/config/timeout', '300'),
  put(1_500.5, results[7].key, 'retried'),
  put(2_000.5, results[8].key, null),
  put(2_600.5, '/config/flag'),
  put(3_000.5, '/config/timeout', '3000'),
]
const keysOf = (writes) => writes.map(({ key }) => key)
const newestFirst = keysOf(edits).reverse()

async function noisyStore(settings = {}) {
  const writes = [...results, ...edits].sort((a, b) => a.atMs - b.atMs)
  const setup = [put(0, '/config/timeout', '30')]
  const store = await replayedCluster({ startMs, setup, writes, settings, rules: [] })
  await store.runUntil(startMs + 2 * hourMs, hourMs)
  return store
}

it('finds seven edits among 4,000 new keys in History, the overview and the summary', async () => {
  const store = await noisyStore()
  const query = { significance: 'spec,metadata', grouping: 'true', limit: '1000', fromRevision: '3' }
  const pages = [await store.request('changes', query)]
  while (pages.at(-1).nextCursor)
    pages.push(await store.request('changes', { ...query, cursor: pages.at(-1).nextCursor }))
  const changes = pages.flatMap(({ items }) => items)
  const [series, ...others] = entriesOf(changes)
  expect([series.changes.length, keysOf(others.map(({ change }) => change))]).toEqual([4_000, newestFirst])
  const overview = recentConfigChanges(changes, 8)
  expect(overview.pop().times).toBe(4_000)
  expect(new Set(keysOf(overview.map(({ change }) => change)))).toEqual(new Set(newestFirst))

  const summary = await store.request('summary', { limit: '50' })
  expect(totalsText(summary)).toBe('7 changes by people')
  expect(summary.items.filter(({ kind }) => kind !== 'edit')).toMatchObject([{ detail: '4,000 changes' }])

  // A list that stops after its first page reaches the older edits in one request.
  const { params, text } = noiseToSkip(pages[0].items)
  expect(text).toBe('creations and deletions under /jobs/results/')
  const onlyUpdatesUnder = params.onlyUpdatesUnder.join()
  const beyond = await store.request('changes', { ...query, onlyUpdatesUnder, cursor: pages[0].nextCursor })
  expect(keysOf(beyond.items)).toEqual(keysOf([0, 2, 3, 5, 6].map((at) => edits[at])).reverse())

  const viewer = limitedReader(store.reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  expect(JSON.stringify(await store.request('summary', {}, viewer))).not.toMatch(/jobs|4,000/)
})

it('finds rare writes in a series that is too long for the summary to read, or says what it has not read', async () => {
  const hashes = each(5_500, (at) => put(10 + at, `/jobs/${textOf('0123456789abcdef', 12)}`))
  const rare = [
    put(20.5, '/jobs/https'),
    put(30.5, hashes[0].key, null),
    put(40.5, hashes[1].key, 'retried'),
    put(1_000.5, '/jobs/MAINTENANCE_MODE'),
    put(5_400.5, '/jobs/oauth2'),
  ]
  const writes = [...hashes, ...rare].sort((a, b) => a.atMs - b.atMs)
  const store = await replayedCluster({ startMs, writes, rules: [] })
  await store.runUntil(startMs + 2 * hourMs, hourMs)
  const caveats = []
  const scope = { reader: store.reader, nowMs: store.nowMs(), caveats }
  const [cluster] = await store.reader.clusters()
  const found = await readEdits({ scope, cluster, span: { fromMs: startMs, toMs: store.nowMs() } })
  expect(keysOf(found.edits).sort()).toEqual(keysOf(rare.slice(1)).sort())
  expect(found.series).toMatchObject([{ changes: 5_501, isSteady: true }])
  expect(caveats).toMatchObject([{ text: expect.stringContaining('every key that was created under /jobs/') }])
})

it('leaves a marked prefix out of edits and the summary, unless it is asked for', async () => {
  const store = await noisyStore({ corrections: { automation: [], notConfiguration: ['/jobs/results/'] } })
  const significance = 'spec,metadata'
  const outside = newestFirst.filter((key) => key.startsWith('/config/'))
  expect(keysOf(await store.changes({ significance }))).toEqual(outside)
  expect(keysOf(await store.changes({ people: 'true' }))).toEqual(outside)
  expect(await store.changes({ significance, prefix: '/jobs/' })).toEqual([])
  expect(totalsText(await store.request('summary'))).toBe('4 changes by people')
  expect(await store.changes({})).toHaveLength(1_000)
  expect(await store.changes({ significance, prefix: '/jobs/results/' })).toHaveLength(1_000)
  expect(await store.changes({ significance, key: edits[1].key })).toHaveLength(1)

  const cli = (...args: string[]) => runCli(['changes', ...args], { env: { DATABASE_URL: store.databaseUrl } })
  const [listed, asked] = [await cli(), await cli('/jobs/results/')]
  expect([listed.out.includes('/jobs/'), asked.out.includes('/jobs/')]).toEqual([false, true])
  expect(listed.err).toContain('Marked as not configuration, and hidden: /jobs/results/.')
  expect(asked.err).not.toContain('Marked')

  expect((await store.request('cluster')).notConfiguration).toEqual(['/jobs/results/'])
  const viewer = limitedReader(store.reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  expect(JSON.stringify(await store.request('cluster', {}, viewer))).not.toContain('/jobs/')
})

it.each([
  ['a series', [], { Edits: 31, People: 31, Results: 30, Writes: 31 }],
  ['a marked prefix', ['/jobs/'], { Edits: 1, People: 1, Results: 30, Writes: 31 }],
])('changes a rule only if it is about edits and a prefix is marked: %s', async (_, notConfiguration, expected) => {
  const writes = [put(5, '/config/a'), ...each(30, (at) => put(10 + 10 * at, `/jobs/${random.uuid()}`))]
  const rules = Object.entries({
    Edits: { significances: ['spec'] },
    People: { people: true },
    Results: { people: true, prefix: '/jobs/' },
    Writes: {},
  }).map(([name, where]) => eachChangeRule(name, where))
  const settings = { corrections: { automation: [], notConfiguration } }
  const store = await replayedCluster({ startMs, writes, settings, rules })
  await store.runUntil(startMs + 400_000)
  const fired = Object.entries(Object.groupBy(await store.fired(), ({ rule }) => rule))
  expect(Object.fromEntries(fired.map(([name, { length }]) => [name, length]))).toEqual(expected)
})
