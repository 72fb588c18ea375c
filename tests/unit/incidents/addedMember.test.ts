// @module-tag slow

import { afterAll, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

const added = 'f0ff6c5c66be38f0'

it.each([
  ['the added member', 'cluster-mismatch', added],
  ['another peer', 'membership-change', '2995c3a5a37ea39b'],
])('with a logged cluster ID mismatch for %s, an unstarted member is reported as %s', async (_, kind, peer) => {
  const cluster = await db.addModel((signal) => (signal === 'voting' ? null : undefined))
  const labels = { member: added, member_id: added }
  const samples = [{ metric: 'etcdscope_member_voting', labels, kind: 'gauge', spanMs: 0, value: 1 }]
  await db.writer.importSamples(
    cluster,
    Array.from({ length: 12 }, (_, step) => ({ atMs: at(60 + 5 * step), samples })),
  )
  const line = JSON.stringify({
    level: 'error',
    ts: new Date(at(70)),
    caller: 'rafthttp/util.go:99',
    msg: 'request sent was ignored due to cluster ID mismatch',
    'remote-peer-id': peer,
  })
  await logStore.appendLog(cluster, createLogParser({ member: 'm0', timeZone: 'UTC' }).parse([line], at(150)).entries)
  const scope = { reader: db.reader, nowMs: at(150), version: '' }
  const { items } = await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })
  expect(items).toMatchObject([
    { causes: [{ kind, members: [added], confidence: kind === 'cluster-mismatch' ? 'possible' : 'confirmed' }] },
  ])
})

it.each([
  ['voter', 1, 'starting an etcd server', 'warning', 'failed-start'],
  ['learner', 0, 'starting an etcd server', 'info', 'failed-start'],
  ['voter', 1, 'the member has been permanently removed from the cluster', 'info', 'membership-change'],
])(
  'an unstarted %s (%i) beside a process that exits after "%s" is %s and %s',
  async (_, value, msg, severity, kind) => {
    const cluster = await db.addModel((signal) => (signal === 'voting' ? null : undefined))
    const labels = { member: added, member_id: added }
    const samples = [{ metric: 'etcdscope_member_voting', labels, kind: 'gauge', spanMs: 0, value }]
    await db.writer.importSamples(
      cluster,
      Array.from({ length: 12 }, (_, step) => ({ atMs: at(60 + 5 * step), samples })),
    )
    const lines = [
      { level: 'info', ts: new Date(at(70)), msg },
      { level: 'fatal', ts: new Date(at(71)), msg: 'discovery failed', error: 'member count is unequal' },
    ].map((line) => JSON.stringify({ ...line, caller: 'etcdmain/etcd.go:204' }))
    await logStore.appendLog(cluster, createLogParser({ member: 'm3', timeZone: 'UTC' }).parse(lines, at(150)).entries)
    const scope = { reader: db.reader, nowMs: at(150), version: '' }
    const { items } = await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })
    expect(items).toMatchObject([{ severity, causes: [{ kind }] }])
  },
)
