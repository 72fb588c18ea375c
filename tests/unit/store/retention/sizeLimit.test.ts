// @module-tag slow

import { expect, it, vi } from 'vitest'
import { dayMs, hourMs } from '@/lib/core/time/lengths'
import { seededRandom } from '../../../support/generators/seededRandom'
import { runRetention } from '../../../support/history/agedHistory'
import { openTables } from '../../../support/history/databaseTables'
import { longestRetention } from '../../../support/history/longestRetention'
import { storedChanges } from '../../../support/history/prunedHistory'
import { bytes, change, testDatabase } from '../testDatabase'

const nowMs = 1_800_000_000_000
const count = 600
const valueBytes = 4_000
const marginBytes = 128 * 1024

/** Stores the writes in the given order. A write's key is created by its first write. */
async function stored(writes: readonly object[], seed = 1) {
  const record = await testDatabase()
  const random = seededRandom(seed)
  const known = new Map()
  const changes = writes.map(({ name, size = valueBytes, ...fields }, at) => {
    const revision = BigInt(at + 2)
    const { createRevision = revision, version = 0n } = known.get(name) ?? {}
    const identity = { key: bytes(`/app/${name}`), createRevision, version: version + 1n }
    known.set(name, identity)
    const value = Uint8Array.from({ length: size }, () => Math.floor(random() * 256))
    return change({ ...identity, revision, op: version === 0n ? 'create' : 'update', value, ...fields })
  })
  for (let at = 0; at < changes.length; at += 50) await record.append(changes.slice(at, at + 50))
  await record.writer.release(record.cluster, record.ownership)
  const usedBytes = async () => (await record.writer.usage()).usedBytes
  return {
    ...record,
    usedBytes,
    /** The second run follows the day of notice. */
    async limitTo(maxDatabaseBytes: number, hours = [0, 25], periods = {}) {
      for (const hour of hours)
        await runRetention(
          record.writer,
          nowMs + hour * hourMs,
          { ...longestRetention, ...periods, maxDatabaseBytes },
          'prod',
        )
      return (await record.reader.retentionState(record.cluster)).sizeLimit.state
    },
  }
}

const many = (length: number, writeOf) => Array.from({ length }, (_, at) => writeOf(at))
const agesOf: Record<string, (at: number) => number> = {
  'spread over six days': (at) => 6 * dayMs - at * 800_000,
  'all at the same time': () => 2 * dayMs,
  'in one burst after a slow start': (at) => (at < 10 ? (70 - at) * dayMs : 2 * hourMs - at),
  'in one burst before a slow end': (at) => (at < count - 10 ? 70 * dayMs : (count - at) * dayMs),
}

it.each(Object.keys(agesOf).flatMap((shape) => ['status', 'heartbeat', 'spec'].map((type) => [type, shape])))(
  'removes at most twice the excess of %s changes %s',
  async (significance, shape) => {
    const record = await stored([
      { name: 'old', significance, atMs: nowMs - 80 * dayMs },
      ...many(count, (at) => ({ name: `busy-${at % 5}`, significance, atMs: nowMs - agesOf[shape](at) })),
    ])
    const before = await record.usedBytes()
    const excess = Math.round(before * 0.05)
    expect(await record.limitTo(before - excess)).toBe(significance === 'spec' ? 'removed' : 'met')
    const freed = before - (await record.usedBytes())
    expect(freed).toBeGreaterThanOrEqual(excess)
    expect(freed).toBeLessThanOrEqual(2 * excess + marginBytes)
    const removed = count + 1 - (await storedChanges(record)).length
    expect(removed * valueBytes).toBeLessThanOrEqual(2 * excess + marginBytes)
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  },
)

it('counts a large version at the small write that replaces it', async () => {
  const record = await stored([
    ...many(count, (at) => ({ name: `key-${at}`, size: 10, atMs: nowMs - 90 * dayMs })),
    ...many(count, (at) => ({ name: `key-${at}`, significance: 'status', atMs: nowMs - 80 * dayMs })),
    ...many(count, (at) => ({ name: `key-${at}`, significance: 'none', size: 10, atMs: nowMs - dayMs })),
    ...many(count, (at) => ({ name: `key-${at}`, significance: 'none', size: 10, atMs: nowMs - dayMs })),
  ])
  const before = await record.usedBytes()
  const excess = Math.round(before * 0.1)
  expect(await record.limitTo(before - excess)).toBe('met')
  expect(before - (await record.usedBytes())).toBeLessThanOrEqual(2 * excess + marginBytes)
})

/** A heartbeat every two days is rare. */
const rareAndEdits = () =>
  stored(
    many(200, (at) => ({
      ...(at % 2 === 0 ? { name: 'edited' } : { name: 'rare', significance: 'heartbeat' }),
      atMs: nowMs - (300 - at) * dayMs,
    })),
  )
const countsOf = async (record) =>
  Promise.all(
    ['edited', 'rare'].map(async (name) => (await storedChanges(record, { key: bytes(`/app/${name}`) })).length),
  )

it('removes the oldest rare writes before any edit', async () => {
  const record = await rareAndEdits()
  expect(await record.limitTo((await record.usedBytes()) - 160_000)).toBe('met')
  const [edits, rare] = await countsOf(record)
  expect(edits).toBe(100)
  expect(rare).toBeGreaterThan(30)
  expect(rare).toBeLessThan(80)

  expect(await record.limitTo((await record.usedBytes()) - 330_000, [26])).toBe('announced')
  expect(await countsOf(record)).toEqual([100, 2])
})

it('keeps rare writes if their removal cannot meet the limit', async () => {
  const record = await rareAndEdits()
  expect(await record.limitTo(50_000)).toBe('unreachable')
  expect(await countsOf(record)).toEqual([100, 100])
})

it('keeps edits and rare writes if configuration is kept forever', async () => {
  const record = await rareAndEdits()
  expect(await record.limitTo((await record.usedBytes()) - 160_000, [0, 25], { configurationMs: null })).toBe(
    'unreachable',
  )
  expect(await countsOf(record)).toEqual([100, 100])
})

it('keeps a routine class that is kept forever with the counts of charts, and removes the other classes', async () => {
  const significances = ['status', 'heartbeat', 'spec']
  const record = await stored(
    many(count, (at) => ({
      name: significances[at % 3],
      significance: significances[at % 3],
      atMs: nowMs - 3 * dayMs + at * 200_000,
    })),
  )
  const limit = (await record.usedBytes()) - (count / 3 + 50) * valueBytes
  expect(await record.limitTo(limit, [0, 25], { statusMs: null })).toBe('removed')
  const [status, heartbeats, edits] = await Promise.all(
    significances.map(async (name) => (await storedChanges(record, { key: bytes(`/app/${name}`) })).length),
  )
  expect([status, heartbeats < 5, edits < count / 3]).toEqual([count / 3, true, true])
  expect((await record.reader.cluster('prod')).epochs[0]).not.toHaveProperty('derivedFromMs')
})

it('looks for rare writes among the same edits only once', async () => {
  const record = await stored(many(count, (at) => ({ name: `key-${at % 5}`, atMs: nowMs - (count - at) * dayMs })))
  const nextRemoval = vi.spyOn(record.writer, 'nextRemoval')
  expect(await record.limitTo((await record.usedBytes()) - 200_000, [0, 1, 2])).toBe('announced')
  const requests = nextRemoval.mock.calls.filter(([, { kind }]) => kind === 'rare')
  expect(requests.length).toBeLessThan(10)
})

it('counts the sums of a quiet cluster when it chooses how many days of counts to remove', async () => {
  const record = await stored(
    many(90, (at) => ({ name: 'flag', size: 10, significance: 'spec', atMs: nowMs - (90 - at) * dayMs })),
  )
  await record.limitTo(2 ** 40, [0])
  // PostgreSQL knows the free space of a table only after this, which a real server does by itself.
  const tables = openTables(record.path)
  tables.exec('ANALYZE')
  tables.close()
  const before = await record.usedBytes()
  const excess = Math.round(before * 0.05)
  expect(await record.limitTo(before - excess, [2])).toBe('met')
  expect(before - (await record.usedBytes())).toBeLessThanOrEqual(2 * excess + marginBytes)
})

it.each([
  [1.05, false],
  [2, true],
])('adds sums under a limit of %f times the size: %s', async (factor, hasSums) => {
  const record = await stored(
    many(60, (at) => ({ name: 'flag', significance: 'spec', atMs: nowMs - (60 - at) * hourMs })),
  )
  expect(await record.limitTo(Math.round(factor * (await record.usedBytes())), [0])).toBe('met')
  const tables = openTables(record.path)
  const sums = Number(tables.cell('SELECT count(*) FROM period_sum'))
  tables.close()
  expect(sums > 0).toBe(hasSums)
})
