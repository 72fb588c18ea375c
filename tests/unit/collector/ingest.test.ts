// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { createIngest } from '@/lib/collector/ingest/ingest'
import { batchLimits } from '@/lib/collector/recording/eventBatch'
import { systemClock } from '@/lib/core/clock'
import type { KeyEvent } from '@/lib/etcd'
import type { StoreWriter } from '@/lib/store'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'
import { derivedRows } from '../workloads/derivedRows'

const options = { prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1), secretKey: Buffer.alloc(32, 8) }

async function follow(override: (writer: StoreWriter) => Partial<StoreWriter> = () => ({})) {
  const database = await openWorkloadDatabase()
  const { writer, cluster, ownership } = database
  const ingest = createIngest({ ...writer, ...override(writer) }, systemClock)
  const abort = new AbortController()
  const logged: unknown[] = []
  const following = ingest.follow(
    { cluster, ownership },
    options,
    async (entry) => void logged.push(entry),
    abort.signal,
  )
  const stop = async () => {
    abort.abort()
    await following
  }
  onTestFinished(async () => {
    await stop()
    await database.close()
    expect(logged).toEqual([])
  })
  return { database, ingest, stop, target: { cluster, ownership, epoch: 1 } }
}

function batchOf(events: readonly KeyEvent[], after = 0n) {
  const timing = { receivedAtMs: Date.now(), lastAtMs: null, catchingUp: false }
  return { events, timing, after, through: events.at(-1).modRevision }
}

/** 6 MB in one revision. */
const largeValues = Array.from({ length: 60 }, (_, at): KeyEvent => {
  const [key, value] = [Buffer.from(`/large/${100 + at}`), Buffer.alloc(100_000, `value ${at} `)]
  return { type: 'put', key, value, modRevision: 2n, createRevision: 2n, version: 1n, leaseId: 0n }
})

it('derives the same workloads from the batch in memory as from the database', async () => {
  const events = readRecordedHistory()
    .filter(({ modRevision }) => modRevision <= 1_500n)
    .map((event) => ({ ...event, type: event.op }))
  const sources = { memory: 0, database: 0 }
  const received = new Set<Uint8Array | null>(events.map(({ value }) => value))
  const live = await follow((writer) => ({
    async objectChanges(...query) {
      const found = await writer.objectChanges(...query)
      for (const { value } of found.rows) if (value !== null) sources[received.has(value) ? 'memory' : 'database']++
      return found
    },
  }))
  const batch = batchOf(events)
  await live.ingest.append(live.target, batch)
  await expect.poll(() => live.database.writer.underived()).toEqual([])
  await live.stop()
  expect(sources.memory).toBeGreaterThan(100)
  expect(sources.database).toBe(0)

  const later = await follow(() => ({ derivation: async () => [] }))
  await later.ingest.append(later.target, batch)
  await later.database.derive()
  expect(derivedRows(live.database.databaseUrl)).toEqual(derivedRows(later.database.databaseUrl))
})

it('writes the cluster status without waiting for a large batch that was submitted earlier', async () => {
  const { database, ingest, target } = await follow()
  const finished: string[] = []
  const status = { state: 'live', document: {}, atMs: 1 }
  await Promise.all([
    ingest.append(target, batchOf(largeValues)).then(() => finished.push('batch')),
    database.writer.writeStatusDocument(target.cluster, status).then(() => finished.push('status')),
  ])
  expect(finished).toEqual(['status', 'batch'])
})

it('stores a large page in bounded transactions, and numbers its changes across them', async () => {
  const transactions: number[] = []
  const { database, ingest, target } = await follow((writer) => ({
    appendResync(batch) {
      transactions.push(batch.changes.reduce((bytes, { valueBytes }) => bytes + valueBytes, 0))
      return writer.appendResync(batch)
    },
  }))
  const position = { fromKey: Buffer.of(), nextKey: null, pinned: 2n, recordedThrough: 0n, latestMs: Date.now() }
  expect(await ingest.appendPage(target, { kvs: largeValues, ...position })).toBeNull()
  await ingest.finishResync(target, { through: 2n, gap: null })
  expect(Math.max(...transactions)).toBeLessThan(batchLimits.bytes + 100_000)
  const rows = await database.reader.changes(target.cluster, {}, { order: 'asc', limit: 100, after: null })
  expect(rows.map(({ ordinal }) => ordinal)).toEqual(largeValues.map((_, at) => at))
})

it('rejects changes after the cluster is no longer followed', async () => {
  const { ingest, target, stop } = await follow()
  await stop()
  await expect(ingest.append(target, batchOf(largeValues))).rejects.toMatchObject({ code: 'NOT_OWNER' })
})
