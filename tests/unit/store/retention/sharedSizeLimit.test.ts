import { expect, it } from 'vitest'
import { superviseRetention } from '@/lib/collector/retention'
import { clusterDefaults } from '@/lib/config/clusters/clusterDefaults'
import { keepAll } from '@/lib/contract'
import { seededRandom } from '../../../support/generators/seededRandom'
import { storedChanges } from '../../../support/history/prunedHistory'
import { bytes, change, testDatabase } from '../testDatabase'

const hourMs = 3_600_000
const startMs = 1_800_000_000_000

/** Twenty incompressible versions of one key, 800 kB in all. */
const largeWrites = (significance: string, seed: number) =>
  Array.from({ length: 20 }, (_, at) => {
    const random = seededRandom(seed + at)
    return change({
      key: bytes('/app/large'),
      op: at === 0 ? 'create' : 'update',
      revision: BigInt(at + 2),
      version: BigInt(at + 1),
      createRevision: 2n,
      significance,
      atMs: startMs - (100 - at * 4) * hourMs,
      value: Uint8Array.from({ length: 40_000 }, () => Math.floor(random() * 256)),
    })
  })

/** `prod` has twenty edits. The limit is 250 kB below the used size. */
async function twoClusters(ofStaging) {
  const record = await testDatabase()
  await record.append(largeWrites('spec', 1))
  const cluster = await record.writer.ensureCluster('staging', 'etcd', false)
  const ownership = await record.writer.acquire(cluster, 'test', hourMs, startMs)
  const { epoch } = await record.writer.cursor(cluster)
  await record.writer.append({ cluster, epoch, ownership, changes: ofStaging, through: ofStaging.at(-1).revision })
  return { ...record, staging: cluster, limit: (await record.reader.usage()).usedBytes - 250_000 }
}

async function runRetention({ writer }, limits: Record<string, number | null>, hours: number) {
  const abort = new AbortController()
  const clock = {
    nowMs: () => startMs + hours * hourMs,
    sleep: async (ms: number) => {
      if (ms >= 4_000) abort.abort()
      else if (ms >= 1_000) await new Promise(() => {})
    },
  }
  const clusters = Object.entries(limits).map(([name, maxDatabaseBytes]) => ({
    ...clusterDefaults,
    name,
    retention: { ...keepAll, maxDatabaseBytes },
  }))
  await superviseRetention({ clusters, writer, owner: 'test', clock, log: () => {}, signal: abort.signal })
}

const smallEdits = Array.from({ length: 1_500 }, (_, at) =>
  change({ revision: BigInt(at + 2), significance: 'spec', atMs: startMs - 1_000 * hourMs + at * 600_000 }),
)

it.each([
  ['heartbeats that fill the database', largeWrites('heartbeat', 100), true],
  ['heartbeats that are less than the missing space', largeWrites('heartbeat', 100).slice(0, 4), true],
  ['chart counts', smallEdits, true],
  ['only edits', largeWrites('spec', 100), false],
])('decides whether to keep edits while a cluster without a limit has %s', async (_, ofStaging, isKept) => {
  const record = await twoClusters(ofStaging)
  for (const hours of [0, 25]) await runRetention(record, { prod: record.limit, staging: null }, hours)
  expect((await storedChanges(record)).length === 20).toBe(isKept)
})

it('keeps the warning and its deadline when two clusters resume after a night', async () => {
  const record = await twoClusters(largeWrites('spec', 100))
  const limits = { prod: record.limit, staging: record.limit }
  const read = () =>
    Promise.all(
      [record.cluster, record.staging].map(async (one) => (await record.reader.retentionState(one)).sizeLimit),
    )
  for (const hours of [0, 1]) await runRetention(record, limits, hours)
  const before = await read()
  expect(before, 'before the night').toMatchObject([{ state: 'announced' }, { state: 'announced' }])
  await runRetention(record, limits, 12)
  expect(await read()).toEqual(before)
})

it('removes only a part of a burst of edits', async () => {
  const record = await testDatabase()
  await record.append(largeWrites('spec', 1).map((one, at) => ({ ...one, atMs: startMs - 50 * hourMs + at * 100 })))
  const limit = (await record.reader.usage()).usedBytes - 200_000
  for (const hours of [0, 25]) await runRetention(record, { prod: limit }, hours)
  expect((await record.reader.usage()).usedBytes).toBeLessThanOrEqual(limit)
  expect((await storedChanges(record)).length).toBeGreaterThan(11)
})
