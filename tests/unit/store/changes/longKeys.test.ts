// @module-tag slow

import { createHash } from 'node:crypto'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { type ChangeFilter, openReader, openWriter, type StoreReader } from '@/lib/store'
import { copyDatabase } from '@/lib/store/sql/copyDatabase'
import { openTables } from '../../../support/history/databaseTables'
import { change, freshDatabase, noEnd, temporaryFolder, testDatabase } from '../testDatabase'

/** Returns incompressible bytes, because PostgreSQL would compress other long keys until they fit an index entry. */
const noise = (seed: string, length: number) => createHash('shake256', { outputLength: length }).update(seed).digest()
const join = (...parts: (string | Uint8Array)[]) => Buffer.concat(parts.map((part) => Buffer.from(part)))
/** Identifies a key by its length and hash, which keeps failure messages short. */
const nameOf = (key: Uint8Array) => `${key.byteLength} ${createHash('sha1').update(key).digest('hex')}`
const names = (rows: readonly { key: Uint8Array }[]) => rows.map(({ key }) => nameOf(key))

const shared = join('/long/', noise('shared', 3_000))
const keys = [
  ...[...'hcfadgbe'].map((letter) => join(shared, letter, noise(letter, 2_000))),
  join(shared, '\0'),
  join('/long/', noise('largest', 1_500_000)),
  // PostgreSQL indexes only the first 2,048 bytes of a key. These lengths test that boundary.
  ...[2_049, 2_047, 2_048, shared.length].map((length) => shared.subarray(0, length)),
  join('/z'),
  join('/a'),
]
const sorted = keys.toSorted(Buffer.compare)
const last = BigInt(keys.length)
const everyKey = { from: noEnd, to: noEnd }
const firstPage = { limit: 100, afterKey: null }
const oldestFirst = { order: 'asc', limit: 100, after: null } as const

async function recorded() {
  const record = await testDatabase()
  await record.append(keys.map((key, at) => change({ revision: BigInt(at + 1), key })))
  return record
}

async function expectComplete(reader: StoreReader, cluster: Parameters<StoreReader['verify']>[0]) {
  expect(names(await reader.keysAt(cluster, 1, last, everyKey, firstPage))).toEqual(sorted.map(nameOf))
  expect(await reader.verify(cluster)).toMatchObject({ checkedChanges: keys.length, firstBad: null })
}

describe('keys that exceed the size of an index entry', () => {
  it('reads, verifies and lists them in order across pages', async () => {
    const { reader, writer, cluster } = await recorded()
    await expectComplete(reader, cluster)
    for (const [at, key] of keys.entries()) {
      expect((await reader.valueAt(cluster, 1, key, last))?.revision).toBe(BigInt(at + 1))
    }
    expect(await reader.valueAt(cluster, 1, join(shared, 'absent'), last)).toBeNull()
    for (const [at, afterKey] of sorted.entries()) {
      const page = await reader.keysAt(cluster, 1, last, everyKey, { limit: 2, afterKey })
      expect(names(page)).toEqual(sorted.slice(at + 1, at + 3).map(nameOf))
    }
    expect(names((await writer.liveKeys(cluster, 1, [{ fromKey: noEnd, toKey: noEnd }]))[0])).toEqual(
      sorted.map(nameOf),
    )
  })

  it('uses them as range bounds, in filters and in comparisons', async () => {
    const { reader, cluster } = await recorded()
    const found = async (filter: ChangeFilter) => names(await reader.changes(cluster, filter, oldestFirst)).sort()
    const revisions = { from: { epoch: 1, revision: 0n }, to: { epoch: 1, revision: last } }
    for (const [at, from] of sorted.slice(0, -3).entries()) {
      const range = { from, to: sorted[at + 3] ?? noEnd }
      const expected = sorted.slice(at, at + 3).map(nameOf)
      expect(names(await reader.keysAt(cluster, 1, last, range, firstPage))).toEqual(expected)
      const { rows } = await reader.differences(cluster, revisions, range, { limit: 100, fromKey: null })
      expect(names(rows.flatMap(({ after }) => after ?? []))).toEqual(expected)
      expect(await found({ keyRange: range })).toEqual(expected.toSorted())
      expect(await found({ key: from })).toEqual([nameOf(from)])
    }
    expect(await reader.treeAt(cluster, 1, last, shared, 0x2f, firstPage)).toHaveLength(10)
  })

  it('lists them in order if more than one batch of them share a prefix', async (test) => {
    const { reader, writer, cluster, append, databaseUrl } = await testDatabase()
    const tables = openTables(databaseUrl)
    tables.close()
    test.skip(
      tables.hasClusterSchemas,
      'Citus times out on this many long keys. See docs/operations/postgresql.md#citus.',
    )
    const many = Array.from({ length: 4_500 }, (_, at) => join(shared, String(at).padStart(4, '0')))
    await append(many.map((key, at) => change({ revision: BigInt(at + 1), key })))
    const expected = many.map(nameOf)
    expect(names(await reader.keysAt(cluster, 1, 4_500n, everyKey, { limit: 5_000, afterKey: null }))).toEqual(expected)
    expect(names((await writer.liveKeys(cluster, 1, [{ fromKey: noEnd, toKey: noEnd }]))[0])).toEqual(expected)
  })

  it('finds them by a text near their end', async () => {
    const { reader, cluster, append } = await testDatabase()
    const [plain, wanted] = ['', 'Needle'].map((end) => join('/', noise('text', 4_000).toString('hex'), end))
    await append([change({ revision: 1n, key: plain }), change({ revision: 2n, key: wanted })])
    expect(await reader.changes(cluster, { text: 'needle' }, oldestFirst)).toMatchObject([{ revision: 2n }])
    expect(await reader.findKeys(cluster, [{ text: 'needle', resources: [] }], {})).toHaveLength(1)
  })

  it('keeps their identity and their long labels after a restart', async () => {
    const { reader, cluster, ownership, databaseUrl, append } = await testDatabase()
    const [resource = '', namespace = '', name = '', manager = ''] = [...'rnam'].map((seed) =>
      noise(seed, 4_000).toString('hex'),
    )
    const puts = (first: bigint, version: bigint) =>
      keys.map((key, at) =>
        change({
          revision: first + BigInt(at),
          createRevision: BigInt(at + 1),
          version,
          op: version === 1n ? 'create' : 'update',
          key,
          resource,
          namespace,
          name,
          manager,
        }),
      )
    await append(puts(1n, 1n))
    const restarted = await openWriter({ databaseUrl, clock: systemClock })
    onTestFinished(() => restarted.close())
    await restarted.append({ cluster, epoch: 1, ownership, changes: puts(last + 1n, 2n), through: 2n * last })
    const live = await reader.keysAt(cluster, 1, 2n * last, everyKey, firstPage)
    expect(live.map(({ version }) => version)).toEqual(keys.map(() => 2n))
    const filter = { resources: [resource], namespaces: [namespace], managers: [manager], name }
    expect(await reader.changes(cluster, filter, oldestFirst)).toHaveLength(2 * keys.length)
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })

  it('copies them to a SQLite file and back', async (test) => {
    const { cluster, databaseUrl } = await recorded()
    const tables = openTables(databaseUrl)
    tables.close()
    test.skip(tables.hasClusterSchemas, 'A Citus database cannot be copied.')
    const newFile = () => `file:${temporaryFolder()}/copy.db`
    // A SQLite destination must not exist yet.
    const [file, copy] = [newFile(), databaseUrl.startsWith('file:') ? newFile() : await freshDatabase()]
    await copyDatabase({ databaseUrl, to: file })
    await copyDatabase({ databaseUrl: file, to: copy })
    const reader = await openReader({ databaseUrl: copy })
    onTestFinished(() => reader.close())
    await expectComplete(reader, cluster)
  })
})
