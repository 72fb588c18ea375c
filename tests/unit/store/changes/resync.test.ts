// @module-tag slow

import { describe, expect, it } from 'vitest'
import type { ChangeInput } from '@/lib/store'
import { bytes, change, noEnd, type TestDatabase, testDatabase, text } from '../testDatabase'

const everything = { order: 'asc', limit: 1000, after: null } as const
const gap = { kind: 'lost', fromRevision: 11n, toRevision: 30n, reason: 'compacted', atMs: 9000 }

/** Creates a history in which the keys `a` and `b` exist, `c` is deleted, and the cursor is at revision 10. */
async function beforeTheGap(): Promise<TestDatabase> {
  const record = await testDatabase()
  await record.append(
    [
      change({ revision: 2n, key: bytes('a'), atMs: 1000 }),
      change({ revision: 3n, key: bytes('b'), atMs: 2000 }),
      change({ revision: 4n, key: bytes('c'), atMs: 2000 }),
      change({ revision: 5n, key: bytes('c'), op: 'delete', value: null, version: 0n, createRevision: 0n, atMs: 3000 }),
    ],
    10n,
  )
  return record
}

const staged = (revision: bigint, key: string, given: Partial<ChangeInput> = {}) =>
  change({ revision, key: bytes(key), origin: 'resync', atSource: 'bound', version: 4n, createRevision: 2n, ...given })
const removed = (revision: bigint, key: string) => staged(revision, key, { op: 'delete', value: null, version: 0n })

async function resync(record: TestDatabase, changes: ChangeInput[]): Promise<number> {
  const { writer, cluster, ownership } = record
  return (await writer.appendResync({ cluster, epoch: 1, ownership, changes })).appended
}

async function rows(record: TestDatabase): Promise<string[]> {
  const found = await record.reader.changes(record.cluster, {}, everything)
  return found.map((c) => `${c.revision}.${c.ordinal} ${c.op} ${text(c.key)} ${c.origin}`)
}

const recordedBefore = ['2.0 create a watch', '3.0 create b watch', '4.0 create c watch', '5.0 delete c watch']

describe('resync', () => {
  it('becomes visible only when it finishes, together with its gap', async () => {
    const record = await beforeTheGap()
    expect(
      await resync(record, [staged(20n, 'a', { atMs: 5 }), removed(30n, 'b'), staged(18n, 'd', { atMs: 8000 })]),
    ).toBe(3)
    expect(await rows(record)).toEqual(recordedBefore)
    expect((await record.writer.cursor(record.cluster)).revision).toBe(10n)
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap })
    expect(await rows(record)).toEqual([
      ...recordedBefore,
      '18.0 create d resync',
      '20.0 create a resync',
      '30.0 delete b resync',
    ])
    const times = (await record.reader.changes(record.cluster, {}, everything)).map((c) => c.atMs)
    expect(times).toEqual([...times].sort((a, b) => a - b))
    expect(await record.writer.cursor(record.cluster)).toMatchObject({ revision: 30n, lastAtMs: times.at(-1) })
    const row = await record.reader.cluster('prod')
    expect(row?.gaps).toEqual([{ ...gap, epoch: 1, beforeMs: 3000, afterMs: null }])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('does not extend the gap of other keys, or hide a loss in a minor gap', async () => {
    const record = await beforeTheGap()
    const declare = (toRevision: bigint, prefix: string, kind = 'lost') =>
      record.writer.finishResync(record.cluster, 1, record.ownership, {
        through: 30n,
        gap: { ...gap, toRevision, keyPrefixes: [prefix], kind },
      })
    await declare(15n, '/a/', 'minor')
    await declare(15n, '/a/')
    await declare(30n, '/b/')
    const { gaps, minorGaps } = await record.reader.cluster('prod')
    const rangesOf = (all) => all.map((one) => [one.fromRevision, one.toRevision, ...one.keyPrefixes])
    expect(rangesOf(minorGaps)).toEqual([[11n, 15n, '/a/']])
    expect(rangesOf(gaps)).toEqual([
      [11n, 15n, '/a/'],
      [11n, 30n, '/b/'],
    ])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('records the key prefixes of a gap, and adds those of another gap with the same start', async () => {
    const record = await beforeTheGap()
    const declare = (toRevision: bigint, keyPrefixes?: readonly string[]) =>
      record.writer.finishResync(record.cluster, 1, record.ownership, {
        through: toRevision,
        gap: { ...gap, toRevision, keyPrefixes },
      })
    const gaps = async () =>
      (await record.reader.cluster('prod'))?.gaps.map(({ toRevision, keyPrefixes }) => [toRevision, keyPrefixes])
    await declare(20n, ['/b/', '/a/'])
    await declare(30n, ['/a/', '/b/'])
    expect(await gaps()).toEqual([[30n, ['/a/', '/b/']]])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
    await declare(30n, ['/c/'])
    expect(await gaps()).toEqual([[30n, ['/a/', '/b/', '/c/']]])
    await declare(30n)
    await declare(30n, ['/d/'])
    expect(await gaps()).toEqual([[30n, undefined]])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('can be interrupted and repeated, at a later revision and with different ordinals', async () => {
    const record = await beforeTheGap()
    await resync(record, [staged(20n, 'a'), staged(20n, 'x', { ordinal: 1 })])
    expect(await resync(record, [staged(20n, 'a'), staged(20n, 'x', { ordinal: 1 })])).toBe(0)
    // In the second run, `a` has a newer revision, so `x` and `y` get other ordinals. `b` is reported deleted twice.
    expect(await resync(record, [staged(20n, 'x'), staged(20n, 'y', { ordinal: 1 }), staged(25n, 'a')])).toBe(2)
    expect(await resync(record, [removed(26n, 'b')])).toBe(1)
    expect(await resync(record, [removed(30n, 'b')])).toBe(0)
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap })
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap })
    expect((await rows(record)).slice(recordedBefore.length)).toEqual([
      '20.0 create a resync',
      '20.1 create x resync',
      '20.2 create y resync',
      '25.0 create a resync',
      '26.0 delete b resync',
    ])
    expect((await record.reader.cluster('prod'))?.gaps).toHaveLength(1)
  })

  it.each([
    ['has a timestamp', 2_000, 2_000],
    ['has none', 0, 0],
  ])(
    'gives an interval to a deletion between two attempts at a first read, if the key %s',
    async (_has, atMs, fromMs) => {
      const record = await testDatabase()
      const { writer, reader, cluster, ownership } = record
      await resync(record, [staged(5n, 'old', { atMs: 1_000 }), staged(10n, 'gone', { atMs })])
      await resync(record, [staged(20n, 'new', { atMs: 7_000 }), { ...removed(30n, 'gone'), atMs: 0 }])
      await writer.finishResync(cluster, 1, ownership, { through: 30n, gap: { ...gap, fromRevision: 1n }, atMs: 9_000 })
      const runs = await reader.unobserved(cluster, { fromMs: 0, toMs: 10_000 }, 10)
      // The deletion can have been made before `new` was written, or just before the second attempt.
      expect(runs).toMatchObject([{ fromRevision: 30n, toRevision: 30n, fromMs, toMs: 9_000 }])
      expect((await reader.verify(cluster)).firstBad).toBeNull()
    },
  )

  it('discards staged rows when the watch covers their revisions after all', async () => {
    const record = await beforeTheGap()
    await resync(record, [staged(20n, 'a'), removed(30n, 'b')])
    await record.append([
      change({ revision: 11n, key: bytes('a'), op: 'update', version: 2n, createRevision: 2n }),
      change({ revision: 20n, key: bytes('a'), op: 'update', version: 3n, createRevision: 2n }),
    ])
    expect(await rows(record)).toEqual([...recordedBefore, '11.0 update a watch', '20.0 update a watch'])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('includes staged rows in the live keys, so that a second run deletes keys that vanished in between', async () => {
    const record = await beforeTheGap()
    const { writer, cluster } = record
    const live = async (from: Uint8Array, to: Uint8Array) =>
      (await writer.liveKeys(cluster, 1, [{ fromKey: from, toKey: to }]))[0].map(
        (one) => `${text(one.key)}@${one.modRevision}`,
      )
    expect(await live(noEnd, noEnd)).toEqual(['a@2', 'b@3'])
    await resync(record, [staged(20n, 'a'), removed(30n, 'b'), staged(21n, 'new')])
    expect(await live(noEnd, noEnd)).toEqual(['a@20', 'new@21'])
    expect(await live(bytes('b'), noEnd)).toEqual(['new@21'])
    expect(await live(noEnd, bytes('b'))).toEqual(['a@20'])
  })

  it('assigns non-decreasing times, even if the objects have inconsistent timestamps', async () => {
    const record = await beforeTheGap()
    const timestamps: [bigint, number][] = [
      [12n, 4000],
      [13n, 9000],
      [14n, 0],
      [15n, 5000],
      [16n, 1],
      [17n, 6000],
      [18n, 7000],
    ]
    // Pages arrive in key order, not in revision order.
    await resync(record, timestamps.map(([revision, atMs]) => staged(revision, `k${revision}`, { atMs })).reverse())
    await resync(record, [staged(3n, 'older than the cursor', { atMs: 0 })])
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap })
    const rows = await record.reader.changes(record.cluster, {}, everything)
    const times = rows.filter((row) => row.origin === 'resync').map((row) => [row.revision, row.atMs])
    expect(times).toEqual([
      [3n, 2000],
      [12n, 4000],
      [13n, 4000],
      [14n, 4000],
      [15n, 5000],
      [16n, 5000],
      [17n, 6000],
      [18n, 7000],
    ])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('allows other writes while it finishes, including writes that extend the same hash chain', async () => {
    const record = await beforeTheGap()
    const large = (seed: number) => Buffer.alloc(400_000, `${seed} of a value that takes long to prove `)
    const stagedChanges = Array.from({ length: 200 }, (_, i) =>
      staged(BigInt(11 + (i % 20)), `key-${i}`, { value: large(i), valueBytes: 400_000, ordinal: Math.floor(i / 20) }),
    )
    await resync(record, stagedChanges)
    let isEnded = false
    const ending = record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap }).then(() => {
      isEnded = true
    })
    await new Promise(setImmediate)
    await record.writer.setEpochClusterId(record.cluster, record.ownership, 'cdf818194e3a8c32')
    expect(isEnded).toBe(false)
    expect(await rows(record)).toEqual(recordedBefore)
    await ending
    expect(await rows(record)).toHaveLength(recordedBefore.length + stagedChanges.length)
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('does not count as write activity', async () => {
    const record = await beforeTheGap()
    await resync(record, [staged(20n, 'a', { atMs: 8000 })])
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 30n, gap })
    for (const stepMs of [10_000, 1_000]) {
      const query = { metric: 'changes', by: 'op', fromMs: 0, toMs: 20_000, stepMs, top: 9 } as const
      const { series } = await record.reader.activity(record.cluster, query)
      expect(series.flatMap((one) => one.points).reduce((sum, [, n]) => sum + n, 0)).toBe(4)
    }
  })
})
