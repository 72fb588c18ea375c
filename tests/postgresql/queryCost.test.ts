// @module-tag postgresql

import { MessagePort } from 'node:worker_threads'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openReader, openWriter, type StoreReader } from '@/lib/store'
import { openTables } from '../support/history/databaseTables'
import { until } from '../support/until'
import { bytes, change, noEnd, testDatabase } from '../unit/store/testDatabase'
import { usePostgresql } from './usePostgresql'

usePostgresql()

/** These tests count database round trips and scanned rows. They measure no times. */

async function countRoundTrips<T>(work: () => Promise<T>): Promise<[roundTrips: number, result: T]> {
  const posted = vi.spyOn(MessagePort.prototype, 'postMessage')
  try {
    const result = await work()
    const roundTrips = posted.mock.calls.filter(([message]) => message?.request).length
    expect(roundTrips).toBeGreaterThan(0)
    return [roundTrips, result]
  } finally {
    posted.mockRestore()
  }
}

const keys = 200
const keyOf = (at: number) => bytes(`/registry/pods/shop/web-${at % keys}`)

/** Returns `count` changes for every key, starting at revision 1. Each round writes every key once. */
const rounds = (count: number) =>
  Array.from({ length: count * keys }, (_, at) =>
    change({
      revision: BigInt(at + 1),
      key: keyOf(at),
      op: at < keys ? 'create' : 'update',
      createRevision: BigInt((at % keys) + 1),
      version: BigInt(Math.floor(at / keys) + 1),
      value: bytes(`${'much alike '.repeat(20)}${at}`),
      resource: 'pods',
      significance: 'status',
      summary: `step ${at}`,
    }),
  )

const allTime = { fromMs: 0, toMs: 1_800_000_000_000 }
const everyKey = { from: noEnd, to: noEnd }
const pods = { resources: new Set(['pods']), withHeartbeats: new Set<string>(), custom: false }
const between = (from: bigint, to: bigint) => ({ from: { epoch: 1, revision: from }, to: { epoch: 1, revision: to } })

describe('round trips', () => {
  it('reads hundreds of keys in a few round trips', async () => {
    const { reader, writer, cluster, append } = await testDatabase()
    await append(rounds(3))
    const queries = {
      values: () => Promise.all(rounds(1).map(({ key }) => reader.valueAt(cluster, 1, key, 500n))),
      tree: () => reader.treeAt(cluster, 1, 500n, bytes('/registry/pods/shop/'), 0x2f, { limit: 500, afterKey: null }),
      topWriters: () => reader.topWriters(cluster, { ...allTime, by: 'key', limit: 500 }),
      versions: () => reader.lastVersions(cluster, 1, everyKey, { from: 0n, to: 600n, limit: 500 }),
      objects: async () => (await writer.objectChanges(cluster, 1, { after: 400n, through: 600n }, pods, 500)).rows,
      compared: async () =>
        (await reader.differences(cluster, between(200n, 600n), everyKey, { limit: 500, fromKey: null })).rows,
    }
    for (const [name, query] of Object.entries(queries)) {
      const [roundTrips, found] = await countRoundTrips<readonly unknown[]>(query)
      expect(found.filter(Boolean), name).toHaveLength(keys)
      expect(roundTrips, name).toBeLessThan(16)
    }
    expect(await countRoundTrips(() => reader.revisionAt(cluster, 1, change({ revision: 333n }).atMs))).toEqual([
      5,
      333n,
    ])
  })

  it('appends a batch in two round trips, and verifies or prunes an 800-change history in fewer than 100', async () => {
    const { reader, writer, cluster, ownership, append } = await testDatabase()
    const all = rounds(4)
    await append(all.slice(0, keys))
    const each: number[] = []
    for (let at = keys; at < all.length; at += 3) {
      const batch = { cluster, epoch: 1, ownership, changes: all.slice(at, at + 3), through: BigInt(at + 3) }
      each.push((await countRoundTrips(() => writer.append(batch)))[0])
    }
    expect(each.sort((a, b) => a - b)[each.length / 2]).toBe(2)

    const run = { pause: async () => {}, signal: new AbortController().signal }
    const cutoffs = { heartbeats: null, events: null, status: allTime.toMs, configuration: null }
    const [verifyTrips, proof] = await countRoundTrips(() => reader.verify(cluster))
    const [retainTrips, removed] = await countRoundTrips(() =>
      writer.retain(cluster, { ...run, ownership: () => ownership, cutoffs, nowMs: () => allTime.toMs }),
    )
    const [sweepTrips, swept] = await countRoundTrips(() => writer.sweepValues(run))
    expect([proof.checkedChanges, removed.removedChanges, swept.bytes > 0]).toEqual([800, 600, true])
    expect(Math.max(verifyTrips, retainTrips, sweepTrips)).toBeLessThan(100)
    expect((await reader.verify(cluster)).firstBad).toBeNull()
  })

  it('stores, reads and rolls up the samples of 300 series in fewer than 80 round trips', async () => {
    const { reader, writer, cluster } = await testDatabase()
    const atMs = allTime.toMs
    const samples = Array.from({ length: 300 }, (_, at) => ({
      metric: 'size',
      labels: { at: `${at}` },
      kind: 'gauge' as const,
      value: at,
      spanMs: 0,
    }))
    const [storing] = await countRoundTrips(() => writer.writeSamples(cluster, atMs, samples))
    const [reading, series] = await countRoundTrips(() =>
      reader.samples(cluster, { metrics: ['size'], afterMs: 0, toMs: atMs }),
    )
    const [rolling, { rolledUp }] = await countRoundTrips(() => writer.maintainSamples(atMs + 630_000))
    expect([series.length, rolledUp]).toEqual([300, 600])
    expect(storing + reading + rolling).toBeLessThan(80)
  })
})

it('reads all objects of a revision that is larger than the page limit', async () => {
  const { writer, cluster, append } = await testDatabase()
  await append(rounds(1).map((one, ordinal) => ({ ...one, revision: 1n, createRevision: 1n, ordinal })))
  expect((await writer.objectChanges(cluster, 1, { after: 0n, through: 1n }, pods, 50)).rows).toHaveLength(keys)
})

it('uses indexes for a cluster that was added after the last ANALYZE', async () => {
  const { writer, reader: first, databaseUrl, append } = await testDatabase()
  const tables = openTables(databaseUrl)
  onTestFinished(tables.close)
  await append(rounds(10))
  tables.exec('ALTER TABLE change SET (autovacuum_enabled = false); ANALYZE')
  const cluster = await writer.ensureCluster('later', 'etcd', false)
  const ownership = (await writer.acquire(cluster, 'test', 60_000, Date.now())) ?? expect.unreachable()
  await writer.append({ cluster, epoch: 1, ownership, changes: rounds(10), through: 2_000n })
  /** Closes the connections before it counts index reads, because PostgreSQL updates the counters when they end. */
  const indexReadsAfterClosing = async (...closed: Pick<StoreReader, 'close'>[]) => {
    for (const one of closed) await one.close()
    const open = 'SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND client_port IS NOT NULL'
    await until('the other connections to end', () => tables.cell(open) === 1)
    return Number(tables.cell(`SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'change'`))
  }
  const before = await indexReadsAfterClosing(writer, first)
  const reader = await openReader({ databaseUrl })
  expect(await reader.keysAt(cluster, 1, 1_500n, everyKey, { limit: 500, afterKey: null })).toHaveLength(keys)
  expect(
    (await reader.differences(cluster, between(900n, 1_500n), everyKey, { limit: 500, fromKey: null })).rows,
  ).toHaveLength(keys)
  expect(await reader.storedSizes(cluster, allTime)).toHaveLength(1)
  const read = (await indexReadsAfterClosing(reader)) - before
  expect(read).toBeGreaterThan(2_000)
  expect(read).toBeLessThan(12_000)
})

it.each(['before', 'after'])(
  'reads few index entries to find a few of 20,000 keys if ANALYZE ran %s the keys were added',
  async (when) => {
    const { writer, reader: first, cluster, ownership, databaseUrl, append } = await testDatabase()
    const tables = openTables(databaseUrl)
    onTestFinished(tables.close)
    const numbered = (at: number) => bytes(`/app/${String(at).padStart(5, '0')}`)
    const put = (revision: number, at: number) =>
      change({ revision: BigInt(revision), key: numbered(at), namespace: `n${at % 500}` })
    tables.exec('ALTER TABLE key SET (autovacuum_enabled = false)')
    await append(Array.from({ length: 20 }, (_, at) => put(at + 1, at)))
    if (when === 'before') tables.exec('ANALYZE')
    await append(Array.from({ length: 19_980 }, (_, at) => put(at + 21, at + 20)))
    if (when === 'after') tables.exec('ANALYZE')
    const indexes = "('key_cluster_id_key_key', 'key_kind', 'label_text_key')"
    /** Closes the connections before it counts index reads, because PostgreSQL updates the counters when they end. */
    const indexReadsAfterClosing = async (...closed: Pick<StoreReader, 'close'>[]) => {
      for (const one of closed) await one.close()
      const open =
        'SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND client_port IS NOT NULL'
      await until('the other connections to end', () => tables.cell(open) === 1)
      return Number(tables.cell(`SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE indexrelname IN ${indexes}`))
    }
    let before = await indexReadsAfterClosing(writer, first)
    const expectFewReads = async (what: string, maxReads: number, connection: Pick<StoreReader, 'close'>) => {
      const after = await indexReadsAfterClosing(connection)
      expect.soft(after - before, what).toBeLessThan(maxReads)
      before = after
    }
    const range = { from: numbered(5_000), to: numbered(5_010) }
    const prefix = { from: bytes('/app/'), to: bytes('/app0') }
    const page = { order: 'asc', limit: 10, after: null } as const
    const queries: Record<string, [maxReads: number, query: (reader: StoreReader) => Promise<unknown>]> = {
      value: [300, (reader) => reader.valueAt(cluster, 1, numbered(7), 20_000n)],
      history: [300, (reader) => reader.changes(cluster, { key: numbered(7) }, page)],
      range: [300, (reader) => reader.keysAt(cluster, 1, 20_000n, range, { limit: 10, afterKey: null })],
      // These limits are higher, because a key listing scans 4,000 keys per step.
      prefix: [4_300, (reader) => reader.keysAt(cluster, 1, 20_000n, prefix, { limit: 10, afterKey: null })],
      firstPage: [4_300, (reader) => reader.keysAt(cluster, 1, 20_000n, everyKey, { limit: 10, afterKey: null })],
    }
    for (const [name, [maxReads, query]] of Object.entries(queries)) {
      const reader = await openReader({ databaseUrl })
      await query(reader)
      await expectFewReads(name, maxReads, reader)
    }
    const restarted = await openWriter({ databaseUrl, clock: systemClock })
    await restarted.append({
      cluster,
      epoch: 1,
      ownership,
      changes: [put(20_001, 1), put(20_002, 2)],
      through: 20_002n,
    })
    await expectFewReads('append', 300, restarted)
  },
)
