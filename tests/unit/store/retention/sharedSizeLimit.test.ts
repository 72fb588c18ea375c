// @module-tag slow

import { expect, it, vi } from 'vitest'
import { superviseRetention } from '@/lib/collector/retention'
import { clusterDefaults } from '@/lib/config/clusters/clusterDefaults'
import { seededRandom } from '../../../support/generators/seededRandom'
import { longestRetention } from '../../../support/history/longestRetention'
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

async function runRetention(
  { writer },
  limits: Record<string, number | null>,
  hours: number,
  owner = 'test',
  forever = '',
) {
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
    retention: { ...longestRetention, ...(name === forever && { configurationMs: null }), maxDatabaseBytes },
  }))
  await superviseRetention({ clusters, writer, owner, clock, log: () => {}, signal: abort.signal })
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

const writeBytes = 8_000

/** Each cluster has one key, which is written at the given ages. Each cluster has its own collector if `isShared`. */
async function clustersWith(agesInDays: Record<string, number[]>, significance: string, isShared = false) {
  const record = await testDatabase()
  await record.writer.release(record.cluster, record.ownership)
  const random = seededRandom(7)
  const ownerOf = (name: string) => (isShared ? `collector-of-${name}` : 'test')
  const clusters = []
  for (const [name, ages] of Object.entries(agesInDays)) {
    const cluster = await record.writer.ensureCluster(name, 'etcd', false)
    const ownership = await record.writer.acquire(cluster, ownerOf(name), 1_000 * hourMs, startMs)
    const changes = ages.map((days, at) =>
      change({
        key: bytes('/app/large'),
        op: at === 0 ? 'create' : 'update',
        revision: BigInt(at + 2),
        version: BigInt(at + 1),
        createRevision: 2n,
        significance,
        atMs: Math.round(startMs - days * 24 * hourMs),
        value: Uint8Array.from({ length: writeBytes }, () => Math.floor(random() * 256)),
      }),
    )
    const { epoch } = await record.writer.cursor(cluster)
    await record.writer.append({ cluster, epoch, ownership, changes, through: changes.at(-1).revision })
    clusters.push({ cluster, name, changes })
  }
  const usedBytes = async () => (await record.reader.usage()).usedBytes
  return {
    writer: record.writer,
    usedBytes,
    states: () => Promise.all(clusters.map(({ cluster }) => record.reader.retentionState(cluster))),
    /** With `hasOwnFile`, a collector knows only the policy of its own cluster. */
    async limitTo(limit: number, hours: number[], hasOwnFile = false, forever = '') {
      const limits = Object.fromEntries(clusters.map(({ name }) => [name, limit]))
      for (const hour of hours) {
        for (const { cluster, name } of clusters)
          await record.writer.acquire(cluster, ownerOf(name), hourMs, startMs + hour * hourMs)
        for (const { name } of isShared ? clusters : clusters.slice(0, 1))
          await runRetention(record, hasOwnFile ? { [name]: limit } : limits, hour, ownerOf(name), forever)
      }
    },
    async losers() {
      const removed = (await this.writes()).filter(({ isKept }) => !isKept)
      return [...new Set(removed.map(({ name }) => name))]
    },
    /** Every write, oldest first. */
    async writes() {
      const writes = []
      for (const { cluster, name, changes } of clusters) {
        const stored = new Set((await storedChanges({ ...record, cluster })).map(({ revision }) => revision))
        writes.push(...changes.map(({ atMs, revision }) => ({ name, atMs, isKept: stored.has(revision) })))
      }
      return writes.sort((a, b) => a.atMs - b.atMs)
    },
  }
}

const between = (oldest: number, newest: number, count: number) =>
  Array.from({ length: count }, (_, at) => oldest - ((oldest - newest) * at) / count)

it.each([
  ['edits', 'prod', 'spec', 9, false],
  ['edits with two collectors', 'prod', 'spec', 9, true],
  ['rare writes', 'prod', 'heartbeat', 200, false],
  ['rare writes with two collectors', 'prod', 'heartbeat', 200, true],
  ['frequent heartbeats', 'staging', 'heartbeat', 3, false],
])('takes the space from the cluster that has the oldest %s', async (_, older, significance, oldestDays, isShared) => {
  const agesOf = (name: string) => between(oldestDays, 2, 80).map((days) => (name === older ? days + 300 : days))
  const record = await clustersWith({ prod: agesOf('prod'), staging: agesOf('staging') }, significance, isShared)
  const limit = (await record.usedBytes()) - 200_000
  await record.limitTo(limit, [0, 1, 25, 26])
  expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
  expect(await record.losers()).toEqual([older])
})

it.each([
  ['stops', true, async () => ({ removedChanges: 0, removedKeys: 0, problem: 'damaged' })],
  ['stops', false, async () => ({ removedChanges: 0, removedKeys: 0, problem: 'damaged' })],
  ['throws', false, () => Promise.reject(new Error('damaged'))],
])('waits three hours if the removal of older edits %s (two collectors: %s)', async (_, isShared, fail) => {
  const record = await clustersWith({ prod: between(300, 200, 80), staging: between(9, 2, 80) }, 'spec', isShared)
  const limit = (await record.usedBytes()) - 200_000
  await record.limitTo(limit, [0, 1])
  const { retain } = record.writer
  vi.spyOn(record.writer, 'retain').mockImplementation((cluster, options) =>
    cluster.name === 'prod' && options.cutoffs.step?.kind === 'configuration' ? fail() : retain(cluster, options),
  )
  await record.limitTo(limit, [26, 27])
  expect(await record.losers()).toEqual([])
  expect((await record.states()).map(({ problem }) => problem.includes('damaged'))).toEqual([true, false])
  await record.limitTo(limit, [28, 29, 30])
  expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
})

it('keeps edits whose values another cluster also has', async () => {
  for (const staging of [null, 'same']) {
    const record = await twoClusters(largeWrites('spec', 1))
    const limit = staging === null ? record.limit : record.limit - 650_000
    for (const hours of [0, 25]) await runRetention(record, { prod: limit, staging: staging && limit }, hours)
    expect(await storedChanges(record), `the limit of staging is ${staging}`).toHaveLength(20)
  }
})

it('does not remove rare writes for growth after routine data has met the limit', async () => {
  const record = await clustersWith({ prod: between(3, 2, 80), staging: [5] }, 'heartbeat')
  const limit = (await record.usedBytes()) - 100_000
  const { usage, removableBytes } = record.writer
  let growth = 0
  vi.spyOn(record.writer, 'usage').mockImplementation(async () => ({ usedBytes: (await usage()).usedBytes + growth }))
  vi.spyOn(record.writer, 'removableBytes').mockImplementation((...args) => {
    growth = 150_000
    return removableBytes(...args)
  })
  await runRetention(record, { prod: limit, staging: 1_000 }, 0)
  expect((await record.states())[0].sizeLimit.state).toBe('met')
})

it('lets collectors with their own configuration files meet a limit together', async () => {
  const record = await clustersWith({ prod: between(99, 2, 60), staging: between(90, 2, 60) }, 'spec', true)
  const limit = (await record.usedBytes()) - 70 * writeBytes
  await record.limitTo(limit, [0, 1, 2, ...between(27, 35, 8)], true)
  expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
})

it('waits for the older edits of a collector that was paused too', async () => {
  const record = await clustersWith({ prod: between(9, 2, 80), staging: between(300, 200, 80) }, 'spec', true)
  await record.limitTo((await record.usedBytes()) - 200_000, [0, 1, 2, 28], true)
  expect(await record.losers()).toEqual(['staging'])
})

it('removes at most twice the excess while several collectors run at once', async () => {
  const names = ['prod', 'a', 'b', 'c', 'd', 'e', 'f', 'g']
  const ages = Object.fromEntries(names.map((name) => [name, between(3, 2, 40)]))
  const record = await clustersWith(ages, 'heartbeat', true)
  const before = await record.usedBytes()
  const limits = Object.fromEntries(names.map((name) => [name, before - 400_000]))
  await Promise.all(names.map((name) => runRetention(record, limits, 0, `collector-of-${name}`)))
  expect(before - (await record.usedBytes())).toBeGreaterThanOrEqual(400_000)
  expect(before - (await record.usedBytes())).toBeLessThanOrEqual(800_000)
})

it.each([1, 2, 3, 4])('removes only edits that are among the oldest of all clusters (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const ages = () => between(20 + random() * 300, 2 + random() * 10, 20 + Math.floor(random() * 100))
  const record = await clustersWith({ prod: ages(), staging: ages(), east: ages(), west: ages() }, 'spec')
  const excess = 300_000 + Math.floor(random() * 300_000)
  const limit = (await record.usedBytes()) - excess
  await record.limitTo(limit, [0, 23])
  expect((await record.writes()).every(({ isKept }) => isKept)).toBe(true)
  await record.limitTo(limit, [25])
  expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
  const writes = await record.writes()
  const newestRemoved = writes.findLastIndex(({ isKept }) => !isKept)
  expect(newestRemoved * writeBytes).toBeLessThanOrEqual(1.5 * excess)
  const losers = new Set(await record.losers())
  const states = (await record.states()).map(({ sizeLimit }) => sizeLimit.state)
  expect(states).toEqual(['prod', 'staging', 'east', 'west'].map((name) => (losers.has(name) ? 'removed' : 'met')))
})

it('meets a limit that needs the edits of several clusters', async () => {
  const record = await clustersWith({ prod: between(99, 2, 60), staging: between(90, 2, 60) }, 'spec')
  const limit = (await record.usedBytes()) - 70 * writeBytes
  await record.limitTo(limit, [0, 25])
  expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
})

it.each([false, true])(
  'spares the older edits of a cluster that keeps them forever (two collectors: %s)',
  async (isShared) => {
    const record = await clustersWith({ prod: between(300, 200, 80), staging: between(9, 2, 80) }, 'spec', isShared)
    const limit = (await record.usedBytes()) - 200_000
    await record.limitTo(limit, [0, 1, 2, 26, 27], isShared, 'prod')
    expect(await record.usedBytes()).toBeLessThanOrEqual(limit)
    expect(await record.losers()).toEqual(['staging'])
    expect((await record.states())[0].sizeLimit.state).toBe('met')
  },
)
