// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { type Cutoffs, openWriter } from '@/lib/store'
import { createBitset } from '@/lib/store/sql/retention/bitset'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { bytes, change, noEnd, testDatabase, text } from '../testDatabase'

const keepAll: Cutoffs = { heartbeats: null, events: null, status: null, configuration: null }
const noPause = async () => {}

describe('value sweeps', () => {
  /** The values are similar, so they are stored as deltas of each other. There are few of them, so they recur. */
  const contents = Array.from({ length: 12 }, (_, at) => {
    const random = seededRandom(at)
    const part = () => Array.from({ length: 60 }, () => random().toString(36)).join('')
    return `${'the same beginning '.repeat(20)}${part()}`
  })

  it.each([1, 2, 3, 4])(
    'keeps the values that another process stores during and after a sweep (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const record = await testDatabase()
      const sweeper = await openWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
      onTestFinished(() => sweeper.close())
      const expected = new Map<bigint, string>()
      const versions = new Map<string, { created: bigint; version: bigint }>()
      let revision = 1n
      let freed = 0
      const put = async () => {
        revision++
        const key = `/app/${'abcd'[Math.floor(random() * 4)]}`
        const content = contents[Math.floor(random() * contents.length)] ?? ''
        const { created, version } = versions.get(key) ?? { created: revision, version: 0n }
        versions.set(key, { created, version: version + 1n })
        expected.set(revision, content)
        const op = version === 0n ? 'create' : 'update'
        const at = { revision, op, createRevision: created, version: version + 1n } as const
        await record.append([change({ ...at, key: bytes(key), value: bytes(content) })])
      }
      const prune = () =>
        record.writer.retain(record.cluster, {
          ownership: () => record.ownership,
          cutoffs: { ...keepAll, configuration: change({ revision }).atMs },
          nowMs: () => 1_900_000_000_000,
          pause: noPause,
          signal: new AbortController().signal,
        })
      for (let round = 0; round < 8; round++) {
        for (let i = 0; i < 10; i++) await put()
        await prune()
        // Writes happen between the sweep's batches as well as after the last one.
        const pause = async () => {
          if (random() < 0.3) await prune()
          for (let i = 0; i < 2; i++) await put()
        }
        freed += (await sweeper.sweepValues({ pause, signal: new AbortController().signal })).bytes
      }
      for (let i = 0; i < 10; i++) await put()
      const rows = await record.reader.changes(record.cluster, {}, { order: 'asc', limit: 1_000, after: null })
      expect(rows.length).toBeGreaterThan(10)
      expect(freed).toBeGreaterThan(0)
      for (const row of rows) {
        const found = await record.reader.valueAt(record.cluster, 1, row.key, row.revision)
        expect(text(found?.value ?? noEnd)).toBe(expected.get(row.revision))
      }
      expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
    },
  )

  it('reports about as much freed space as the deleted values took', async (test) => {
    const record = await testDatabase()
    const tables = openTables(record.databaseUrl)
    tables.close()
    test.skip(tables.hasClusterSchemas, 'Free space is not estimated on Citus.')
    const random = seededRandom(3)
    const size = 8_000
    const versions = 200
    for (let from = 1; from <= versions; from += 50) {
      const some = Array.from({ length: 50 }, (_, nth) => {
        const at = from + nth
        const value = Uint8Array.from({ length: size }, () => Math.floor(random() * 256))
        const version = { revision: BigInt(at), createRevision: 1n, version: BigInt(at) }
        return change({ ...version, op: at === 1 ? 'create' : 'update', key: bytes('/app/a'), value })
      })
      await record.append(some)
    }
    const before = await record.writer.usage()
    expect(before.tellsFreed).not.toBe(false)
    // Nearly all of the database is in use, except for its preallocated space.
    expect(before.usedBytes).toBeGreaterThan(0.9 * before.databaseBytes)
    const options = { pause: noPause, signal: new AbortController().signal }
    const cutoffs = { ...keepAll, configuration: change({ revision: BigInt(versions / 2) }).atMs }
    const run = { ownership: () => record.ownership, cutoffs, nowMs: () => 1_900_000_000_000, ...options }
    const { removedChanges } = await record.writer.retain(record.cluster, run)
    expect(removedChanges).toBe(versions / 2 - 1)
    await record.writer.sweepValues(options)
    const freed = before.usedBytes - (await record.writer.usage()).usedBytes
    expect(freed / (removedChanges * size)).toBeGreaterThan(0.7)
    expect(freed / (removedChanges * size)).toBeLessThan(1.3)
  })

  it('runs in one process at a time', async () => {
    const record = await testDatabase()
    const other = await openWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
    onTestFinished(() => other.close())
    const put = (at: bigint) =>
      change({
        revision: at,
        key: bytes('/app/a'),
        op: at === 2n ? 'create' : 'update',
        createRevision: 2n,
        version: at - 1n,
      })
    await record.append([put(2n), put(3n), put(4n), put(5n)])
    const signal = new AbortController().signal
    await record.writer.retain(record.cluster, {
      ownership: () => record.ownership,
      cutoffs: { ...keepAll, configuration: put(5n).atMs },
      nowMs: () => 1_900_000_000_000,
      pause: noPause,
      signal,
    })
    const ends: string[] = []
    let second: Promise<unknown> | null = null
    const shortPause = () => new Promise<void>((resolve) => setTimeout(resolve, 2))
    const pause = async () => {
      second ??= other.sweepValues({ pause: shortPause, signal }).then(() => ends.push('second'))
      await shortPause()
      expect(ends).toEqual([])
    }
    expect((await record.writer.sweepValues({ pause, signal })).bytes).toBeGreaterThan(0)
    ends.push('first')
    await second
    expect(ends).toEqual(['first', 'second'])
  })
})

describe('a key that another process pruned', () => {
  it('is stored again when the first writer takes the cluster back and writes it', async () => {
    const { writer, reader, cluster, ownership, databaseUrl, append } = await testDatabase()
    const other = await openWriter({ databaseUrl, clock: systemClock })
    onTestFinished(() => other.close())
    const signal = new AbortController().signal
    const create = (revision: bigint) => change({ revision, key: bytes('/app/a'), createRevision: revision })
    await append([create(2n)])
    await writer.release(cluster, ownership)
    const taken = await other.acquire(cluster, 'other', 3_600_000, Date.now())
    if (taken === null) throw new Error('the free lease was refused')
    const gone = change({
      revision: 3n,
      key: bytes('/app/a'),
      op: 'delete',
      value: null,
      createRevision: 0n,
      version: 0n,
    })
    await other.append({ cluster, epoch: 1, ownership: taken, changes: [gone], through: 3n })
    await other.append({ cluster, epoch: 1, ownership: taken, changes: [change({ revision: 4n })], through: 4n })
    const cutoffs = { ...keepAll, configuration: change({ revision: 4n }).atMs }
    const options = { ownership: () => taken, cutoffs, nowMs: () => 1_900_000_000_000, pause: noPause, signal }
    expect((await other.retain(cluster, options)).removedKeys).toBe(1)
    await other.release(cluster, taken)
    const again = await writer.acquire(cluster, 'test', 3_600_000, Date.now())
    if (again === null) throw new Error('the free lease was refused')
    await writer.append({ cluster, epoch: 1, ownership: again, changes: [create(5n)], through: 5n })
    const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 10, after: null })
    expect(rows.map((row) => `${row.revision} ${text(row.key)}`)).toEqual(['4 /app/key-4', '5 /app/a'])
  })
})

it('marks IDs of more than 32 bits without collisions', () => {
  const marks = createBitset(2 ** 40)
  const used = [7, 2 ** 31 + 1, 2 ** 32 + 900_000, 2 ** 40]
  for (const id of used) marks.set(id)
  expect([0, 1, 900_000, 2 ** 32 + 7, ...used].filter(marks.has)).toEqual(used)
})
