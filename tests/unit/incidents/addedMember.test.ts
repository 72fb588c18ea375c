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
