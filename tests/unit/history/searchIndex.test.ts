// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { systemClock } from '@/lib/core/clock'
import { matchedLine } from '@/lib/format/matchedLine'
import { BlockIndexer } from '@/lib/history/analysis/blockIndexer'
import { findChanges } from '@/lib/history/changes/findChanges'
import { positionBefore, precedes } from '@/lib/history/changes/positions'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { openBlockStore, openPurger } from '@/lib/store'
import { seededRandom } from '../../support/generators/seededRandom'
import { openTables } from '../../support/history/databaseTables'
import { buildBlocks, indexEverything, indexedWords, indexHistory } from '../../support/history/indexHistory'
import { prune, request, storedChanges } from '../../support/history/prunedHistory'
import { shortOrLong } from '../../support/longRun'
import { bytes, change, testDatabase, text } from '../store/testDatabase'

const { signal } = new AbortController()
const startMs = 1_700_000_000_000
const idOf = ({ epoch = 1, revision }) => `${epoch} ${revision}`

async function searchable() {
  const history = await testDatabase()
  const tables = openTables(history.databaseUrl)
  onTestFinished(tables.close)
  const existing = new Set<string>()
  let revision = 0n
  const search = async (q: string, { maxValues = 2_000, reader = history.reader, order = 'desc', after = null } = {}) =>
    findChanges({ reader }, await reader.cluster('prod'), { text: q }, { order, limit: 1_000, after }, maxValues)
  return {
    ...history,
    tables,
    search,
    /** The odd revisions stay free for late changes. */
    put(key: string, value: string, more = {}) {
      revision += 2n
      const isUpdate = existing.has(key)
      existing.add(key)
      const own = isUpdate && { op: 'update', version: 0n, createRevision: 0n }
      const atMs = startMs + Number(revision) * 1_000
      return change({ revision, atMs, key: bytes(key), value: bytes(value), summary: 'written', ...own, ...more })
    },
    async restore() {
      const cause = { etcdClusterId: '2', kind: 'restored', reason: 'restored', atMs: startMs }
      await history.writer.openEpoch(history.cluster, history.ownership, cause)
      existing.clear()
      revision = 0n
    },
    /** Continues as `--search-all` does. */
    async searchAll(q: string, options) {
      const found = []
      for (let after = null; ;) {
        const { rows, unsearched } = await search(q, { ...options, after })
        found.push(...rows.filter((row) => !unsearched || precedes(row, unsearched, options.order)))
        if (!unsearched) return found
        after = positionBefore(unsearched, options.order)
      }
    },
    async purge(isHidden: (row) => boolean) {
      const purger = await openPurger({ ...history, clock: systemClock })
      const replace = async (row) =>
        row.value !== null && isHidden(row)
          ? { value: bytes('hidden'), fingerprint: bytes('f'), summary: row.summary }
          : null
      await purger.purge(history.cluster, { replace, apply: true, by: 'test', signal })
      await purger.close()
    },
  }
}

const formats = {
  yaml: (settings) => settings.map(([name, value]) => `${name}: ${value}\n`).join(''),
  toml: (settings) => settings.map(([name, value]) => `${name} = "${value}"\n`).join(''),
  json: (settings) => JSON.stringify(Object.fromEntries(settings)),
}
const names = ['host', 'Größe', 'app.io/tier']

it.each(shortOrLong([1], [1, 2, 3, 4, 5]))('finds what the generator edited (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const pick = (items) => items[Math.floor(random() * items.length)]
  const history = await searchable()
  const { writer, cluster, ownership, put, search, searchAll } = history
  /** The settings of each version. */
  const versions = new Map<string, string[][]>()
  const newest = new Map<string, string[][]>()
  const someHost = () => `${pick(['db', 'DB', 'ñ'])}-${Math.floor(random() * 150)}.internal`
  function write(epoch: number, key = `/${pick(Object.keys(formats))}/${pick([1, 2, 3])}`, more = {}) {
    const edited = pick(names)
    const settings = names.map((name, at) => [name, (name !== edited && newest.get(key)?.[at][1]) || someHost()])
    const written = put(key, formats[key.split('/')[1]](settings), more)
    newest.set(key, settings)
    versions.set(idOf({ ...written, epoch }), settings)
    return written
  }
  const writeMany = (epoch: number, length: number) => history.append(Array.from({ length }, () => write(epoch)))

  async function expectComplete(stage: string) {
    const last = new Map<string, string[]>()
    const edits = (await storedChanges(history)).map((row) => {
      const lines = versions.get(idOf(row)).map((pair) => pair.join(' ').toLowerCase())
      const before = last.get(`${row.epoch} ${text(row.key)}`) ?? []
      last.set(`${row.epoch} ${text(row.key)}`, lines)
      return { id: idOf(row), lines: [...new Set(lines).symmetricDifference(new Set(before))] }
    })
    const removedLines = [...versions.values()].flat().map((pair) => pair.join(' '))
    for (const isIndexed of [false, true]) {
      if (isIndexed) await indexEverything(history, 40n)
      for (let round = 0; round < 25; round++) {
        const [name, value] = pick(removedLines).split(' ')
        const q = pick([value, value.slice(1, -3).toUpperCase(), `${name}: ${value}`])
        const order = pick(['asc', 'desc'])
        const wanted = q.replace(': ', ' ').toLowerCase()
        const expected = edits.flatMap(({ id, lines }) => (lines.some((line) => line.includes(wanted)) ? id : []))
        // One request must be enough, although it may read hardly any value in vain.
        const { rows, unsearched } = isIndexed
          ? await search(q, { order, maxValues: expected.length + 20 })
          : { rows: await searchAll(q, { order, maxValues: 40 }) }
        expect(unsearched, `${stage}: ${q}`).toBeUndefined()
        expect((order === 'asc' ? rows : rows.reverse()).map(idOf), `${stage}: ${q}`).toEqual(expected)
        for (const { match } of rows) expect(match.line.toLowerCase()).toContain(wanted.split(' ').at(-1))
      }
    }
    const kept = edits.flatMap(({ lines }) => lines).join()
    const values = indexedWords(history.databaseUrl).match(/(db|ñ)-\d+\.internal/g)
    expect(
      values.filter((value) => !kept.includes(value)),
      stage,
    ).toEqual([])
    expect((await history.reader.verify(cluster)).firstBad, stage).toBeNull()
  }

  await history.append([write(1, '/json/rare'), write(1, '/yaml/rare')])
  await writeMany(1, 250)
  await history.append([write(1, '/json/rare')])
  await writeMany(1, 100)
  await history.append([write(1, '/json/rare'), write(1, '/yaml/rare')])
  await expectComplete('recorded')

  newest.delete('/yaml/rare')
  const late = write(1, '/yaml/rare', { revision: 301n, atMs: startMs + 301_000, origin: 'resync' })
  await writer.appendResync({ cluster, ownership, epoch: 1, changes: [late] })
  await expectComplete('with a late version')

  await prune(history, { configuration: startMs + 560_000 })
  await expectComplete('pruned')

  const hidden = new Set((await storedChanges(history)).flatMap((row) => (random() < 0.1 ? row.revision : [])))
  await history.purge(({ revision }) => hidden.has(revision))
  for (const revision of hidden) versions.set(idOf({ revision }), [])
  await expectComplete('purged')

  await history.restore()
  newest.clear()
  await writeMany(2, 60)
  await expectComplete('with a new epoch')
})

describe('a removed value', () => {
  async function withNextEditFarAway() {
    const history = await searchable()
    const others = Array.from({ length: 60 }, () => ['/other', 'x'])
    const writes = [['/db', 'password: hunter2'], ...others, ['/db', 'password: from-vault'], ...others]
    await history.append(writes.map(([key, value]) => history.put(key, value)))
    await indexEverything(history, 20n)
    // The blocks have been merged, and must be apart again.
    history.tables.run('DELETE FROM change_block')
    buildBlocks(history, 20n)
    const store = await openBlockStore({ ...history, clock: systemClock })
    onTestFinished(store.close)
    const indexer = new BlockIndexer(history.reader, store, history.cluster)
    const hasAllLines = () => history.tables.cell('SELECT 1 FROM change_block WHERE line_words IS NULL') === undefined
    while (!hasAllLines()) await indexer.recordQueued(0)
    expect(indexedWords(history.databaseUrl).match(/hunter2/g)).toHaveLength(2)
    return { ...history, store }
  }

  it.each([
    ['a purge', (history) => history.purge(({ revision }) => revision === 2n)],
    ['retention', (history) => prune(history, { configuration: startMs + 125_000 })],
  ])('leaves the block of the next edit after %s', async (_, remove) => {
    const history = await withNextEditFarAway()
    await remove(history)
    expect(indexedWords(history.databaseUrl)).not.toContain('hunter2')
    expect(Number(history.tables.cell('SELECT count(*) FROM change_block'))).toBeGreaterThan(3)
    await indexEverything(history)
    expect(indexedWords(history.databaseUrl)).not.toContain('hunter2')
    expect((await history.search('from-vault')).rows).toHaveLength(1)
  })

  it('is not stored by an indexer that read it before the purge', async () => {
    const history = await withNextEditFarAway()
    const { store, cluster, tables } = history
    tables.run('UPDATE change_block SET unindexed_kinds = NULL, line_words = NULL WHERE through = 139')
    const block = await store.maintainBlocks(cluster)
    await history.purge(({ revision }) => revision === 2n)
    buildBlocks(history, 20n)
    await store.saveEditedWords(cluster, block, [{ revision: 124n, ordinal: 0, words: 'hunter2' }])
    expect(indexedWords(history.databaseUrl)).not.toContain('hunter2')
  })
})

it('answers a correct guess of a hidden value like a wrong one', async () => {
  const history = await searchable()
  const writes = Array.from({ length: 30 }, (_, at) =>
    history.put(at % 2 ? '/hidden' : '/open', `pin: 471${at % 2}x${at}`),
  )
  await history.append(writes)
  await indexEverything(history)
  const redact = redactOf({ redact: { keyPrefixes: ['/hidden'] } }, String)
  const reader = maskedReader(history.reader, [{ name: 'prod', kubernetesPrefixes: [], redact }], Buffer.alloc(32))
  expect((await history.search('4711')).rows).toHaveLength(15)
  for (const maxValues of [0, 1, 2_000])
    expect(await history.search('4711', { reader, maxValues })).toEqual(
      await history.search('4712', { reader, maxValues }),
    )
  for (const name of ['changes', 'authors', 'changeTimes'])
    expect(await request({ reader }, name, { q: '4711' })).toEqual(await request({ reader }, name, { q: '4712' }))
  expect((await history.search('4710', { reader })).rows).toHaveLength(15)
  // A digit of a fingerprint would match only if the hidden value had it too.
  for (const q of ['7', '1'])
    expect((await history.search(`${q}:`, { reader })).rows.filter((row) => text(row.key) === '/hidden')).toEqual([])
})

it('stops after too many values that have the words in another order, and continues', async () => {
  const history = await searchable()
  const values = ['left: right', ...Array.from({ length: 20 }, () => 'right: left')]
  await history.append(values.map((value, at) => history.put(`/k${at}`, value)))
  await indexEverything(history)
  expect(await history.search('left: right', { maxValues: 5 })).toMatchObject({
    rows: [],
    unsearched: { revision: 32n },
  })
  expect(await history.searchAll('left: right', { maxValues: 5, order: 'desc' })).toMatchObject([{ revision: 2n }])
})

it('leaves out a large value that is rewritten all day, which then stops no search', async () => {
  const history = await searchable()
  const random = seededRandom(3)
  const large = (word: string) =>
    [word, ...Array.from({ length: 2_000 }, () => random().toString(36).slice(2))].join('\n')
  const { put, search, searchAll, tables } = history
  await history.append([put('/rare', large('created')), put('/staging', 'host: pg-main.internal')])
  await history.append(Array.from({ length: 40 }, (_, at) => put('/cache', large(`round-${at}.`))))
  await history.append([put('/rare', large('replaced'), { atMs: startMs + 3_600_000 })])
  await indexEverything(history)
  expect(Number(tables.cell('SELECT sum(length(line_words)) FROM change_block'))).toBeLessThan(100_000)
  for (const [q, key] of [
    ['pg-main.internal', '/staging'],
    ['replaced', '/rare'],
  ]) {
    const { rows, unsearched } = await search(q, { maxValues: 3 })
    expect(rows.map((row) => text(row.key))).toEqual([key])
    expect(text(unsearched.key)).toBe('/cache')
  }
  expect(await searchAll('round-7.', { maxValues: 10, order: 'desc' })).toHaveLength(2)
})

it('says what is not yet covered, until the indexer has run', async () => {
  const history = await searchable()
  await history.append([history.put('/first', 'host: pg-main')])
  await history.append(Array.from({ length: 2_100 }, (_, at) => history.put(`/k${at % 5}`, `n: ${at}`)))
  const before = await request(history, 'changes', { q: 'pg-main' })
  expect(before).toMatchObject({ items: [], search: { completeItems: 0 } })
  expect(before.caveats.map(({ kind }) => kind)).toContain('limit')
  await indexHistory(history)
  const after = await request(history, 'changes', { q: 'pg-main' })
  expect(after.items).toMatchObject([{ key: '/first', match: { line: 'host: pg-main', was: 'added' } }])
  expect(after.search).toBeUndefined()
  expect(after.caveats.map(({ kind }) => kind)).not.toContain('limit')
})

it.each(Object.entries(formats))('says whether a line of %s was added or removed', async (_, format) => {
  const history = await searchable()
  const hosts = ['db.internal:1', 'db.internal:2', 'other']
  await history.append(
    hosts.map((host) =>
      history.put(
        '/app',
        format([
          ['host', host],
          ['port', '1'],
        ]),
      ),
    ),
  )
  const { items } = await request(history, 'changes', { q: 'db.internal', order: 'asc' })
  expect(items.map(({ match }) => match.was)).toEqual(['added', 'changed', 'removed'])
  expect(matchedLine(items[2].match)).toMatch(/^− .*host.*db.internal:2/)
})
