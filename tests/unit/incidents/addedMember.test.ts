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

const listed = (value: number, from: number, to: number) =>
  Array.from({ length: (to - from) / 5 }, (_, step) => ({
    atMs: at(from + 5 * (step + 1)),
    samples: [
      {
        metric: 'etcdscope_member_voting',
        labels: { member: added, member_id: added },
        kind: 'gauge',
        spanMs: 0,
        value,
      },
    ],
  }))

async function causesAt(seconds: number, { name }: { name: string }) {
  const scope = { reader: db.reader, nowMs: at(seconds), version: '' }
  const { items } = await db.incidents(scope, { cluster: name, from: '-1h', to: 'now' })
  return items.flatMap(({ causes }) => causes)
}

it.each([
  ['a learner has been added', 0, 450, `Start the added member ${added}`],
  ['a voter has been added', 1, 450, `Start the added member ${added}`],
  ['the added member was removed again', 1, 300, 'Add a member'],
])('after a removal that leaves no spare voter, gives the right step if %s', async (_, value, until, step) => {
  const cluster = await db.addModel((_, member, seconds) => (member === 'm2' && seconds > 100 ? null : undefined), {
    to: 450,
    lanes: {
      m2: [
        [0, 'follower'],
        [100, 'removed'],
      ],
    },
  })
  await db.writer.importSamples(cluster, listed(value, 200, until))
  const causes = await causesAt(450, cluster)
  expect(causes.find(({ title }) => title.startsWith('No failure is tolerated')).nextStep).toMatch(
    new RegExp(`^${step}`),
  )
})

it.each([
  ['the added member', added, `If the member list is wrong, run .* member update ${added} --peer-urls http://h4:2380`],
  ['a running member', 'a1', 'The member list has http://h9:2380 for a1, but `--initial-cluster` of m3 does not'],
])('names the side to correct if the peer URL of %s does not match', async (_, id, step) => {
  const cluster = await db.addModel((signal) => (signal === 'voting' ? null : undefined))
  await db.writer.importSamples(cluster, listed(1, 55, 115))
  const error = `error validating peerURLs {}: PeerURLs: no match found for existing member (${id}, [http://h9:2380]), last resolver error`
  const logs = {
    other: [{ level: 'info', ts: new Date(at(10)), msg: 'ready to serve client requests', 'local-member-id': 'a1' }],
    m3: [
      {
        level: 'info',
        ts: new Date(at(70)),
        msg: 'starting an etcd server',
        'initial-advertise-peer-urls': ['http://h4:2380'],
      },
      { level: 'fatal', ts: new Date(at(71)), msg: 'discovery failed', error },
    ],
  }
  for (const [member, records] of Object.entries(logs)) {
    const lines = records.map((line) => JSON.stringify({ ...line, caller: 'etcdmain/etcd.go:204' }))
    await logStore.appendLog(cluster, createLogParser({ member, timeZone: 'UTC' }).parse(lines, at(150)).entries)
  }
  expect((await causesAt(150, cluster))[0].nextStep).toMatch(new RegExp(step))
})
