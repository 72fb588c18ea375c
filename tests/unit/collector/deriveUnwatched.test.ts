// @module-tag slow

import { afterEach, beforeEach, expect, it } from 'vitest'
import { deriveUnwatched } from '@/lib/collector/deriveUnwatched'
import { createIngest } from '@/lib/collector/ingest/ingest'
import { systemClock } from '@/lib/core/clock'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { openWorkloadDatabase, recordedChanges, type WorkloadDatabase } from '../../support/history/workloadDatabase'

/** The history of an unwatched cluster, which an older version left without derived workloads. */
let record: WorkloadDatabase
beforeEach(async () => {
  record = await openWorkloadDatabase()
  await record.append(recordedChanges(readRecordedHistory().slice(0, 1_500)))
})
afterEach(() => record.close())

const derive = (watched: readonly string[], owner = 'collector') =>
  deriveUnwatched({
    fingerprintKey: Buffer.alloc(32, 1),
    clusters: watched.map((name) => ({ name })),
    writer: record.writer,
    ingest: createIngest(record.writer, systemClock),
    owner,
    clock: systemClock,
    log: (line) => {
      throw new Error(line)
    },
    signal: new AbortController().signal,
  })
const isDerived = async () => (await record.writer.underived()).length === 0

it('derives an unowned cluster completely and releases its lease', async () => {
  await record.writer.release(record.cluster, record.ownership)
  await derive(['other'])
  expect(await isDerived()).toBe(true)
  expect(await record.writer.acquire(record.cluster, 'next', 10_000, systemClock.nowMs())).not.toBeNull()
})

it('skips a cluster whose lease another collector holds', async () => {
  await derive(['other'])
  expect(await isDerived()).toBe(false)
})

it('skips a watched cluster', async () => {
  await record.writer.release(record.cluster, record.ownership)
  await derive(['prod'])
  expect(await isDerived()).toBe(false)
})
