// @module-tag slow

import { describe, expect, it } from 'vitest'
import { sizeLimitReached } from '@/lib/alerts/evaluation/states/sizeLimitState'
import { superviseRetention } from '@/lib/collector/retention'
import type { RetentionOptions } from '@/lib/collector/retentionRun'
import { clusterDefaults } from '@/lib/config/clusters/clusterDefaults'
import type { ClusterSettings } from '@/lib/config/settings'
import { keepAll, type RetentionPolicy, recommendedRetention } from '@/lib/contract'
import { openOperatorWriter } from '@/lib/store'
import { seededRandom } from '../../support/generators/seededRandom'
import { longestRetention } from '../../support/history/longestRetention'
import { bytes, change, type TestDatabase, testDatabase } from '../store/testDatabase'

const hourMs = 3_600_000
const startMs = 1_800_000_000_000
const policy = (given: Partial<RetentionPolicy>): RetentionPolicy => ({ ...keepAll, ...given })

/** Creates 200 heartbeats of one key and 20 edits of another, over the last 100 hours. */
async function hundredHours(): Promise<TestDatabase> {
  const record = await testDatabase()
  for (let hour = 0; hour < 100; hour++) {
    const revision = BigInt(hour * 3) + 2n
    const atMs = startMs - (100 - hour) * hourMs
    const beat = {
      key: bytes('/registry/leases/a'),
      resource: 'leases',
      name: 'a',
      significance: 'heartbeat',
      atMs,
      op: 'update',
    }
    const version = BigInt(hour * 2)
    await record.append([
      change({ revision, ...beat, version: version + 1n, createRevision: 2n }),
      change({ revision: revision + 1n, ...beat, version: version + 2n, createRevision: 2n }),
      ...(hour % 5 === 0 ? [edit(revision + 2n, hour / 5, atMs)] : []),
    ])
  }
  return record
}

/** An edit with an incompressible value, so that it takes its full size in the database. */
function edit(revision: bigint, nth: number, atMs: number) {
  const random = seededRandom(nth + 1)
  const value = Uint8Array.from({ length: 40_000 }, () => Math.floor(random() * 256))
  const identity = { key: bytes('/app/config'), op: 'update' as const, version: BigInt(nth) + 1n, createRevision: 4n }
  return change({ revision, ...identity, atMs, value })
}

const settings = (given: Partial<ClusterSettings> = {}): ClusterSettings => ({
  ...clusterDefaults,
  name: 'prod',
  endpoints: ['http://127.0.0.1:1'],
  tls: null,
  auth: null,
  metricsUrls: [],
  demo: false,
  ...given,
})

/** Runs the supervisor with a frozen clock until its first long sleep. */
async function runSupervisorOnce(
  record: TestDatabase,
  given: Partial<RetentionOptions> = {},
  laterMs = 0,
): Promise<string[]> {
  const abort = new AbortController()
  const lines: string[] = []
  const clock = {
    nowMs: () => startMs + laterMs,
    sleep: async (ms: number) => {
      if (ms >= 4_000) abort.abort()
      // The sleep before the next lease renewal never ends.
      else if (ms >= 1_000) await new Promise(() => {})
    },
  }
  await superviseRetention({
    clusters: [settings()],
    writer: record.writer,
    owner: 'test',
    clock,
    log: (line) => void lines.push(line),
    signal: abort.signal,
    ...given,
  })
  return lines
}

async function setUiPolicy(record: TestDatabase, uiPolicy: RetentionPolicy): Promise<void> {
  const operator = await openOperatorWriter({
    databaseUrl: record.databaseUrl,
    clock: { nowMs: () => 1, sleep: async () => {} },
  })
  await operator.setRetentionPolicy(record.cluster, uiPolicy, 1)
  await operator.close()
}

const counts = async ({ reader, cluster }: TestDatabase) => {
  const cost = await reader.retentionCost(cluster, {
    heartbeats: null,
    events: null,
    status: null,
    configuration: null,
  })
  return { heartbeats: cost.heartbeats.changes, configuration: cost.configuration.changes }
}

describe('retention in the collector', () => {
  it('removes nothing without a policy', async () => {
    const record = await hundredHours()
    expect(await runSupervisorOnce(record)).toEqual([])
    expect(await counts(record)).toEqual({ heartbeats: 200, configuration: 20 })
    expect(await record.reader.retentionState(record.cluster)).toBeNull()
  })

  it('applies the policy from Settings and stores the result', async () => {
    const record = await hundredHours()
    await setUiPolicy(record, policy({ heartbeatsMs: 24 * hourMs }))
    await runSupervisorOnce(record)
    const left = await counts(record)
    // The 77 hours up to the cutoff have two heartbeats each. Only the last is kept, as it was current at the cutoff.
    expect(left).toEqual({ heartbeats: 200 - (2 * 77 - 1), configuration: 20 })
    expect(await record.reader.retentionState(record.cluster)).toMatchObject({
      removedChanges: 200 - left.heartbeats,
      problem: null,
      endedAt: new Date(startMs).toISOString(),
    })
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
  })

  it('does not fall back to an older Settings policy when the cluster leaves the configuration file', async () => {
    const record = await hundredHours()
    const recordedAt = (atMs: number) => {
      const document = { hasFileRetention: true, since: new Date(atMs).toISOString() }
      return record.writer.writeStatusDocument(record.cluster, { state: 'stopped', document, atMs })
    }
    await setUiPolicy(record, policy({ heartbeatsMs: 24 * hourMs }))
    await recordedAt(2)
    await runSupervisorOnce(record, {
      clusters: [settings({ name: 'former-name', retention: policy({ eventsMs: hourMs }) })],
    })
    expect((await counts(record)).heartbeats).toBe(200)
    expect((await record.reader.clusters()).map(({ name }) => name)).toEqual(['prod'])
    // Backdates the last use of the file's policy. The policy from the Settings screen is now newer, so it applies.
    await recordedAt(0)
    await runSupervisorOnce(record, { clusters: [] })
    expect((await counts(record)).heartbeats).toBeLessThan(200)
  })

  it('keeps the charts of a retired cluster until it is recorded again', async () => {
    const record = await hundredHours()
    await setUiPolicy(record, recommendedRetention)
    const range = { by: 'op', fromMs: startMs - hourMs, toMs: startMs - 10_000, limit: 1 }
    const written = () => record.reader.topWriters(record.cluster, range)
    await runSupervisorOnce(record, { clusters: [] }, 401 * 24 * hourMs)
    expect(await written()).toMatchObject([{ changes: 2 }])
    expect((await record.reader.cluster('prod')).epochs[0]).not.toHaveProperty('derivedFromMs')
    await runSupervisorOnce(record, {}, 402 * 24 * hourMs)
    expect(await written()).toEqual([])
  })

  it('prefers the policy in the configuration file to the one from Settings', async () => {
    const record = await hundredHours()
    await setUiPolicy(record, policy({ configurationMs: hourMs }))
    await runSupervisorOnce(record, { clusters: [settings({ retention: policy({ heartbeatsMs: 48 * hourMs }) })] })
    const left = await counts(record)
    expect(left.configuration).toBe(20)
    expect(left.heartbeats).toBeLessThan(110)
  })

  const limitTo = (record: TestDatabase, maxDatabaseBytes: number | null, hoursLater = 0, names = ['prod']) => {
    const clusters = names.map((name) => settings({ name, retention: { ...longestRetention, maxDatabaseBytes } }))
    return runSupervisorOnce(record, { clusters }, hoursLater * hourMs)
  }
  const usedBytes = async ({ reader }: TestDatabase) => (await reader.usage()).usedBytes
  async function alertsOf({ reader, cluster }: TestDatabase) {
    const evaluate = await sizeLimitReached.read(reader, cluster, { isNow: true })
    return evaluate({ nowMs: startMs }).flatMap(({ value, labels }) => (value > 0 ? labels.state : []))
  }

  it('removes the oldest configuration for the size limit only a day after it has warned', async () => {
    const record = await hundredHours()
    const limit = Math.round((await usedBytes(record)) * 0.7)
    for (const hours of [0, 23]) {
      await limitTo(record, limit, hours)
      expect([await counts(record), await alertsOf(record)]).toEqual([
        { heartbeats: 1, configuration: 20 },
        ['announced'],
      ])
    }
    await limitTo(record, limit, 24)
    const left = await counts(record)
    expect(left.configuration).toBeGreaterThan(5)
    expect(left.configuration).toBeLessThan(20)
    expect(await usedBytes(record)).toBeLessThanOrEqual(limit)
    expect(await alertsOf(record)).toEqual(['removed'])
    expect((await record.reader.verify(record.cluster)).firstBad).toBeNull()
    const newest = await record.reader.valueAt(record.cluster, 1, bytes('/app/config'), 10_000n)
    expect(newest?.value?.byteLength).toBe(40_000)
  })

  it.each([2 ** 30, null])('ends the warning and keeps the configuration if the limit becomes %s', async (raised) => {
    const record = await hundredHours()
    await limitTo(record, Math.round((await usedBytes(record)) * 0.7))
    await limitTo(record, raised, 25)
    expect([(await counts(record)).configuration, await alertsOf(record)]).toEqual([20, []])
  })

  it("removes only routine data under the chart's policy, and says that the limit cannot be met", async () => {
    const record = await hundredHours()
    const retention = { ...recommendedRetention, maxDatabaseBytes: Math.round((await usedBytes(record)) * 0.7) }
    for (const hours of [0, 25, 50]) {
      const lines = await runSupervisorOnce(record, { clusters: [settings({ retention })] }, hours * hourMs)
      expect([await counts(record), await alertsOf(record)]).toEqual([
        { heartbeats: 1, configuration: 20 },
        ['unreachable'],
      ])
      expect(lines.join()).toMatch(/exceeds its limit .* kept forever/)
    }
  })

  it('keeps the configuration and alerts if its removal cannot meet the limit', async () => {
    const record = await hundredHours()
    for (const hours of [0, 25]) await limitTo(record, 50_000, hours)
    expect([(await counts(record)).configuration, await alertsOf(record)]).toEqual([20, ['unreachable']])
    expect((await record.reader.retentionState(record.cluster)).problem).toMatch(/exceeds its limit of 1 MiB/)
  })

  it("removes another cluster's routine changes and chart counts before any configuration", async () => {
    const record = await hundredHours()
    const limit = (await usedBytes(record)) + 150_000
    const cluster = await record.writer.ensureCluster('staging', 'etcd', false)
    const ownership = await record.writer.acquire(cluster, 'test', hourMs, startMs)
    const changes = Array.from({ length: 4_000 }, (_, at) => {
      const identity = { key: bytes('/lease'), op: 'update', version: BigInt(at + 1), createRevision: 2n }
      return change({
        ...identity,
        revision: BigInt(at + 2),
        significance: 'heartbeat',
        atMs: startMs - (4_100 - at) * 60_000,
      })
    })
    const { epoch } = await record.writer.cursor(cluster)
    await record.writer.append({ cluster, epoch, ownership, changes, through: 4_001n })
    for (const hours of [0, 25]) {
      await limitTo(record, limit, hours, ['prod', 'staging'])
      expect([(await counts(record)).configuration, await alertsOf(record)]).toEqual([20, []])
    }
    expect(await usedBytes(record)).toBeLessThanOrEqual(limit)
    expect((await record.reader.cluster('staging')).epochs[0].derivedFromMs).toBeGreaterThan(changes[0].atMs)
  })

  it('removes nothing for a size limit if free space cannot be estimated, and reports that', async () => {
    const record = await hundredHours()
    const before = await counts(record)
    const writer = { ...record.writer, usage: async () => ({ ...(await record.writer.usage()), tellsFreed: false }) }
    await runSupervisorOnce(
      { ...record, writer },
      { clusters: [settings({ retention: { ...longestRetention, maxDatabaseBytes: 50_000 } })] },
    )
    expect(await counts(record)).toEqual(before)
    expect(await record.reader.retentionState(record.cluster)).toMatchObject({
      problem: expect.stringMatching(/Use age-based retention/),
    })
  })

  it.each([
    ['retain', 'test', 1],
    ['takeCensus', 'test', 1],
    ['retain', 'another', 200],
  ])('reports no failure if the lease is taken again before %s, by %s', async (method, owner, heartbeats) => {
    const record = await hundredHours()
    const { writer, cluster, ownership } = record
    await setUiPolicy(record, policy({ heartbeatsMs: hourMs }))
    let restarted: Promise<unknown> | undefined
    async function afterRestart(...args: unknown[]) {
      // A reload restarts the recording, which releases the lease and takes it with a new token.
      restarted ??= writer.release(cluster, ownership).then(() => writer.acquire(cluster, owner, 10 ** 9, startMs))
      await restarted
      return writer[method](...args)
    }
    const lines = await runSupervisorOnce(record, { writer: { ...writer, [method]: afterRestart } })
    expect(restarted).toBeDefined()
    expect(lines.filter((line) => !line.includes('retention removed'))).toEqual([])
    expect((await counts(record)).heartbeats).toBe(heartbeats)
    expect((await record.reader.retentionState(cluster))?.problem ?? null).toBeNull()
  })

  it('does nothing while another collector owns the cluster', async () => {
    const record = await hundredHours()
    await setUiPolicy(record, policy({ heartbeatsMs: hourMs }))
    await record.writer.acquire(record.cluster, 'other', 1, startMs + 10 ** 12)
    await record.writer.release(record.cluster, record.ownership)
    await record.writer.acquire(record.cluster, 'another', 10 ** 9, startMs)
    await runSupervisorOnce(record)
    expect(await counts(record)).toEqual({ heartbeats: 200, configuration: 20 })
  })
})
