import { describe, expect, it } from 'vitest'
import { formatCounts, isNoise } from '@/app/_screens/compare/prepareCompare'
import { approximateUndoWarning } from '@/lib/format/pruned'
import { openTables } from '../../../support/history/databaseTables'
import { allRoutine, prune, request, storedChanges } from '../../../support/history/prunedHistory'
import { bytes, change, testDatabase } from '../testDatabase'

const key = '/app/a'
const timeOf = (revision: bigint) => change({ revision }).atMs

/**
 * Stores one write for each letter, at revisions 10, 20 and so on. `c`, `u` and `d` create, update and delete the key,
 * and a capital letter makes that an edit. `g` is a gap. As from an API server, versions are unknown.
 */
async function historyOf(letters: string, { keyPrefixes, ...fields } = {}) {
  const record = await testDatabase()
  for (const [at, letter] of [...letters].entries()) {
    const revision = BigInt(at + 1) * 10n
    const op = { c: 'create', u: 'update', d: 'delete' }[letter.toLowerCase()]
    if (op === undefined) {
      const range = { fromRevision: revision - 9n, toRevision: revision, keyPrefixes }
      const gap = { ...range, kind: 'compacted', reason: 'compacted', atMs: timeOf(revision) }
      await record.writer.finishResync(record.cluster, 1, record.ownership, { through: revision, gap })
      continue
    }
    const significance = letter === letter.toUpperCase() ? 'spec' : 'status'
    const identity = { key: bytes(key), version: 0n, createRevision: 0n }
    await record.append([
      change({ ...identity, ...fields, revision, op, significance, ...(op === 'delete' && { value: null }) }),
    ])
  }
  return record
}

const revisionsOf = async (record) => (await storedChanges(record)).map(({ revision }) => Number(revision))

describe('the version before an edit', () => {
  it.each([
    ['an update', 'CuuUuu', [10, 30, 40, 60]],
    ['a deletion', 'CuuD', [10, 30, 40]],
    ['no routine deletion', 'cuud', []],
  ])('is kept for %s', async (_, letters, kept) => {
    const record = await historyOf(letters)
    await prune(record, allRoutine)
    expect(await revisionsOf(record)).toEqual(kept)
  })

  it('expires with that edit, as the preview says', async () => {
    const record = await historyOf('CuuUuuUuu')
    const cutoffs = { ...allRoutine, configuration: null }
    const { status } = await record.reader.retentionCost(record.cluster, cutoffs)
    expect((await prune(record, cutoffs)).removedChanges).toBe(status.freed.changes)
    await prune(record, { ...allRoutine, configuration: timeOf(30n) })
    expect(await revisionsOf(record)).toEqual([10, 30, 40, 60, 70, 90])
    await prune(record, { ...allRoutine, configuration: timeOf(40n) })
    expect(await revisionsOf(record)).toEqual([40, 60, 70, 90])
  })
})

describe('a read in a pruned range', () => {
  it.each([
    ['routine updates', 'Cuuuuu', {}, '10'],
    ['a gap of other keys', 'Cuguuu', { keyPrefixes: ['/other/'] }, '10'],
    ['a gap before that version', 'CgUuuu', {}, '30'],
  ])('uses the last kept version after %s', async (_, letters, options, modRevision) => {
    const record = await historyOf(letters, options)
    await prune(record, allRoutine)
    expect(await request(record, 'value', { key, at: '55' })).toMatchObject({ modRevision, approximate: true })
  })

  it.each([
    ['a gap', 'CuguuuU', {}],
    ['a routine deletion and creation', 'cUdcuuU', {}],
    ['a pruned edit', 'CuUuUuU', { status: null, configuration: timeOf(60n) }],
  ])('is unknown after %s, and is not noise', async (_, letters, cutoffs) => {
    const record = await historyOf(letters)
    await prune(record, { ...allRoutine, ...cutoffs })
    const at = cutoffs.configuration ? '35' : '55'
    await expect(request(record, 'value', { key, at })).rejects.toMatchObject({ code: 'NOT_COVERED' })
    const { items } = await request(record, 'compare', { from: at })
    expect(
      formatCounts(
        items.filter((item) => !isNoise(item)),
        false,
      ),
    ).toBe('1 unknown')
    expect(await request(record, 'export', { prefix: '/app/', at })).toContain('its state at this revision is unknown')
  })

  it('is unknown for a redacted value once a purge has run', async () => {
    const record = await historyOf('Cuuu', { fingerprint: Buffer.alloc(16) })
    await prune(record, allRoutine)
    const read = () => record.reader.valueAt(record.cluster, 1, bytes(key), 25n, { orLastKept: true })
    expect(await read()).toMatchObject({ isApproximate: true })
    const tables = openTables(record.path)
    tables.run("INSERT INTO upkeep (name, value) VALUES ('purges', 1)")
    tables.close()
    await expect(read()).rejects.toMatchObject({ code: 'NOT_COVERED' })
  })

  it('gives a transaction that warns of the approximate value', async () => {
    const record = await historyOf('CuuuU')
    await prune(record, allRoutine)
    const text = await request(record, 'export', { key, at: '25', format: 'txn' })
    expect(text).toContain('put -- "/app/a" "value 10"')
    expect(text).toContain(approximateUndoWarning)
  })
})

it('keeps every head through repeated pruning, and rejects those of a rewritten history', async () => {
  const [record, rewritten] = [await historyOf('CuuUuuuu'), await historyOf('CuuUuuuu', { manager: 'other' })]
  const tables = openTables(record.path)
  const heads = tables
    .rows('SELECT hash FROM chain_link WHERE seq > 1')
    .map(({ hash }) => Buffer.from(hash).toString('hex'))
  tables.close()
  expect(heads).toHaveLength(8)
  for (const [copy, ok] of [
    [record, true],
    [rewritten, false],
  ]) {
    for (const revision of [30n, 60n, 80n]) await prune(copy, { status: timeOf(revision) })
    for (const head of heads) expect(await request(copy, 'verify', { head })).toMatchObject({ ok, firstBad: null })
  }
})
