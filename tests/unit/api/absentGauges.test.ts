// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { channelInput } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { member } from '../ui/membersFixtures'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

const target = { kind: 'webhook', url: 'http://127.0.0.1:9/' }

async function serving(source: string, given = {}, channels = []) {
  const record = await openTemporaryStore()
  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  const atMs = Date.now()
  const unknown = { error: null, version: null, clusterId: null, endpoint: null, healthy: null, raftTerm: null }
  const revisions = { revision: '900', compactRevision: null, storedRevision: '900', lagMs: 0, eventsPerSecond: 0 }
  const members = { leader: null, members: [], alarms: [], alarmsKnown: false }
  // A long interval keeps the snapshot fresh on a slow machine.
  const state = { state: 'live', since: new Date(atMs).toISOString(), intervalFactor: 100 }
  const document = { ...state, ...unknown, ...revisions, ...members, ...given }
  const cluster = await record.writer.ensureCluster('prod', source, false)
  await record.writer.writeStatusDocument(cluster, { state: document.state, atMs, document })
  const withdraw = provideServerContext({
    access: openToAll,
    notify: { ...noChannels, settings: { ...noChannels.settings, channels } },
    reader: record.reader,
    operator,
    version: '1.0.0',
    startedAtMs: atMs,
    settings: { databaseUrl: record.databaseUrl, clusters: [] },
  })
  onTestFinished(async () => {
    withdraw()
    await operator.close()
    await record.close()
  })
  return operator
}

async function samplesWith(label: string) {
  const text = await (await callRoute('exposition')).text()
  const lines = [...text.matchAll(new RegExp(String.raw`^etcdscope_(\w+)\{${label}.*\} (.*)$`, 'gm'))]
  return Object.fromEntries(lines.map(([, name, value]) => [name, Number(value)]))
}

it('exports nothing about the members of a managed cluster, and no guessed quota', async () => {
  const storage = { dbSizeBytes: 5, quotaBytes: 2 ** 31, quotaAssumed: true, quotaGuessed: true }
  await serving('apiserver', { storage })
  expect(Object.keys(await samplesWith('cluster="prod"')).sort()).toEqual([
    'collector_overloaded',
    'collector_state',
    'db_size_bytes',
    'head_revision',
    'lag_seconds',
    'record_gaps',
  ])
})

it("exports a provider's known quota", async () => {
  await serving('apiserver', { storage: { dbSizeBytes: 5, quotaBytes: 8, quotaAssumed: true } })
  expect(await samplesWith('cluster="prod"')).toMatchObject({ quota_bytes: 8 })
})

it.each([
  ['its endpoints', 'etcd', { state: 'reconnecting' }],
  ['its configured metrics ports', 'apiserver', { readsMemberMetrics: true }],
  ['the members that were found', 'apiserver', { members: [member('a', { healthy: false, observed: false })] }],
  ['the members from before a restart', 'apiserver', { formerMembers: [member('a')] }],
])('exports 0 for a cluster if %s do not answer', async (_name, source, given) => {
  await serving(source, given)
  expect(await samplesWith('cluster="prod"')).toMatchObject({ cluster_up: 0, has_leader: 0, members_healthy: 0 })
})

it.each([true, false])('exports the last delivery of a channel only if it is enabled (%s)', async (enabled) => {
  const operator = await serving('etcd', {}, [channelInput.parse({ name: 'fixed', target, enabled })])
  const { id } = await (await callRoute('createChannel', {}, { body: { name: 'saved', target, enabled } })).json()
  for (const one of [id, 'settings-fixed']) await operator.recordChannelTest(one, { atMs: 1, error: 'refused' })
  for (const name of ['saved', 'fixed'])
    expect(await samplesWith(`channel="${name}"`)).toEqual(enabled ? { channel_up: 0 } : {})
})
