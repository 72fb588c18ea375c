// @module-tag slow

import { expect, it, onTestFinished, vi } from 'vitest'
import { superviseAudit } from '@/lib/collector/audit/superviseAudit'
import { createLifecycle } from '@/lib/collector/lifecycle'
import { followNamedMetrics } from '@/lib/collector/members/metrics/namedMetrics'
import { superviseRetention } from '@/lib/collector/retention'
import { clusterDefaults } from '@/lib/config/clusters/clusterDefaults'
import { keepAll } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import { openAuditStore, openOperatorWriter } from '@/lib/store'
import { FakeClock } from '../../support/fakes/fakeClock'
import { readAuditRequests } from '../../support/history/recordedAudit'
import { until } from '../../support/until'
import { change, testDatabase } from '../store/testDatabase'

const minuteMs = 60_000
const prod = { ...clusterDefaults, name: 'prod' }

async function setUp() {
  const [clock, stop] = [new FakeClock(), new AbortController()]
  const record = await testDatabase(clock)
  const options = { databaseUrl: record.databaseUrl, clock }
  const [operator, store] = [await openOperatorWriter(options), await openAuditStore(options)]
  const jobs: Promise<void>[] = []
  onTestFinished(async () => {
    stop.abort()
    await Promise.all(jobs)
    await Promise.all([operator.close(), store.close()])
  })
  return { ...record, operator, store, jobs, clock, signal: stop.signal, log: () => {}, owner: 'test' }
}

it('erases a deleted cluster without polling, also if an attempt fails or is unfinished', async () => {
  const parts = await setUp()
  const { writer, operator, clock, jobs } = parts
  const lines: string[] = []
  const erase = vi.fn(writer.eraseDeletedClusters)
  const log = (line: string) => void lines.push(line)
  jobs.push(createLifecycle({ ...parts, log, writer: { ...writer, eraseDeletedClusters: erase } }).run())
  await clock.advance(5 * minuteMs)
  expect(erase).toHaveBeenCalledTimes(1)

  erase.mockRejectedValueOnce(new Error('The disk is full.')).mockResolvedValueOnce(null)
  await operator.deleteCluster(await writer.ensureCluster('old', 'etcd', false))
  await until('the first attempt', () => erase.mock.calls.length === 2)
  await until('the erasure', () => clock.advance(1_000).then(() => lines.some((line) => line.startsWith('erased'))))
  await clock.advance(minuteMs)
  expect(erase).toHaveBeenCalledTimes(4)
})

it('reads retention policies only after a change, a reload, a failure or an hour', async () => {
  const parts = await setUp()
  const { writer, operator, cluster, clock, jobs } = parts
  const uiPolicies = vi.fn(writer.uiPolicies)
  const takeCensus = vi.fn(async () => {})
  const retain = vi.fn(async () => ({ removedChanges: 0, removedKeys: 0, problem: null }))
  const options = { ...parts, clusters: [prod], writer: { ...writer, uiPolicies, takeCensus, retain } }
  const censused = () => takeCensus.mock.calls.map(([{ name }]) => name)
  jobs.push(superviseRetention(options))
  await clock.advance(5 * minuteMs)
  expect([uiPolicies.mock.calls.length, censused()]).toEqual([1, ['prod']])

  uiPolicies.mockRejectedValueOnce(new Error('The database is busy.'))
  await operator.setRetentionPolicy(cluster, { ...keepAll, heartbeatsMs: 60 * minuteMs }, 1)
  await until('the failed read', () => uiPolicies.mock.calls.length === 2)
  await clock.advance(4_000)
  expect(censused()).toEqual(['prod', 'prod'])

  options.clusters = [prod, { ...prod, name: 'added' }]
  await clock.advance(minuteMs)
  await writer.ensureCluster('added', 'etcd', false)
  await clock.advance(4_000)
  expect(censused()).toEqual(['prod', 'prod', 'added'])

  // Timers stand still while the machine sleeps.
  clock.skipTime(60 * minuteMs)
  await clock.advance(4_000)
  expect(censused().slice(3)).toEqual(['added', 'prod'])
})

it('looks for audit requests only after some were stored, and until the recording has passed them', async () => {
  const parts = await setUp()
  const { store, cluster, clock, jobs, append } = parts
  const openPages = vi.fn(store.openPages)
  const countOpen = async () => (await store.openPages(cluster, { before: null, limit: 9 })).length
  jobs.push(superviseAudit({ ...parts, clusters: [prod], store: { ...store, openPages } }))
  await clock.advance(5 * minuteMs)
  // At the start, and after the first cleanup.
  expect(openPages).toHaveBeenCalledTimes(2)

  const [request] = readAuditRequests()
  await store.append(cluster, [request])
  await until('the announcement', () => openPages.mock.calls.length > 2)
  await clock.advance(minuteMs)
  expect(await countOpen()).toBe(1)
  await append([change({ revision: 5n, atMs: request.atMs + 60 * minuteMs })])
  await clock.advance(4_000)
  expect(await countOpen()).toBe(0)

  await clock.advance(4_000)
  openPages.mockClear()
  await clock.advance(5 * minuteMs)
  expect(openPages).not.toHaveBeenCalled()
  // An announcement can be lost.
  await clock.advance(60 * minuteMs)
  expect(openPages).toHaveBeenCalledTimes(1)
})

it('has a counter of the settings that changes even if no cluster is left', async () => {
  const { reader, writer, operator, cluster, ownership } = await setUp()
  const counter = async () => (await reader.topicCounters()).find(({ topic }) => topic === 'settings').seq
  await writer.release(cluster, ownership)
  const before = await counter()
  await operator.deleteCluster(cluster)
  expect(await counter()).not.toBe(before)
})

it('reads the metrics that rules name only after a rule was saved', async () => {
  const { writer, operator, clock, signal } = await setUp()
  const ruleDocuments = vi.fn(writer.ruleDocuments)
  const named = followNamedMetrics({ ruleDocuments }, clock, signal, () => {})
  await clock.advance(5 * minuteMs)
  expect([named().families.size, ruleDocuments.mock.calls.length]).toEqual([0, 1])
  const document = { measure: { kind: 'promql', expr: 'rate(go_memstats_frees_total[5m]) > 100' } }
  await operator.saveAlertRule({ id: 'frees', name: 'Frees', source: 'database', document })
  await until('the metric', () => named().families.has('go_memstats_frees_total'))
})

it.each([
  ['a bug', new TypeError('broken'), [expect.stringContaining('broken'), expect.stringContaining('resolved')]],
  ['no failure of the database', new AppError('STORE_UNWRITABLE', 'The disk is full.'), []],
])('logs %s while it reads the metrics that rules name, and tries again', async (_, error, expected) => {
  const { clock, signal } = await setUp()
  const ruleDocuments = vi.fn(async () => []).mockRejectedValueOnce(error)
  const lines: string[] = []
  followNamedMetrics({ ruleDocuments }, clock, signal, (line) => lines.push(line))
  await clock.advance(minuteMs)
  expect(ruleDocuments).toHaveBeenCalledTimes(2)
  expect(lines.filter((line) => line !== error.stack)).toEqual(expected)
})
