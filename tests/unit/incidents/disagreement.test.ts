// @module-tag slow

import { afterAll, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { at, type Lanes, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

const m1IsDown: Lanes = {
  m1: [
    [0, 'follower'],
    [60, 'down'],
  ],
}

/** `agrees` has the verdict of each member from second 70 on. The empty name stands for the cluster. */
async function causesWith(agrees: Record<string, number>, lanes: Lanes = {}, log: object[] = [], isByRevision = false) {
  const cluster = await db.addModel((_, member, seconds) => (lanes[member] && seconds > 60 ? null : undefined), {
    lanes,
  })
  const samples = Object.entries(agrees).flatMap(([member, value]) => {
    const labels = member === '' ? {} : { member, member_id: `id-${member}` }
    const sample = { metric: 'etcdscope_hash_agrees', labels, kind: 'gauge', value, spanMs: 0 }
    return isByRevision && value === 0
      ? [sample, { ...sample, metric: 'etcdscope_only_revision_differs', value: 1 }]
      : sample
  })
  await db.writer.importSamples(
    cluster,
    Array.from({ length: 17 }, (_, step) => ({ atMs: at(70 + 5 * step), samples })),
  )
  const lines = log.map((line) =>
    JSON.stringify({ ts: new Date(at(62)).toISOString(), caller: 'etcdmain/etcd.go:204', ...line }),
  )
  await logStore.appendLog(cluster, createLogParser({ member: 'm1', timeZone: 'UTC' }).parse(lines, at(150)).entries)
  return causesOf(cluster)
}

async function causesOf(cluster: { name: string }) {
  const range = { from: new Date(at(0)).toISOString(), to: new Date(at(150)).toISOString() }
  const { items } = await db.incidents(
    { reader: db.reader, nowMs: at(150), version: '' },
    { cluster: cluster.name, ...range },
  )
  return items.flatMap(({ causes }) => causes)
}

it('names a member that a majority outvotes', async () => {
  expect(await causesWith({ m0: 1, m1: 1, m2: 0 })).toMatchObject([
    { kind: 'corruption', members: ['m2'], damagedMemberIds: ['id-m2'] },
  ])
})

it('names a member whose revision differs, but does not list it as damaged', async () => {
  const causes = await causesWith({ m0: 1, m1: 1, m2: 0 }, {}, [], true)
  expect(causes).toMatchObject([{ kind: 'corruption', members: ['m2'] }])
  expect(causes[0].damagedMemberIds).toBeUndefined()
})

it.each([
  ['a tie', { '': 0 }],
  ['a tie that release 1.3.0 stored', { m0: 0, m2: 0 }],
])('reports %s, and blames nobody', async (_, agrees) => {
  const causes = await causesWith(agrees, m1IsDown)
  expect(causes.filter(({ kind }) => kind === 'corruption')).toMatchObject([
    { members: [], nextStep: expect.stringMatching(/^Do not stop or replace/) },
  ])
  expect(causes.filter((one) => one.damagedMemberIds)).toEqual([])
})

it("does not take a mismatch with a peer for an error in the member's own files", async () => {
  const exit = { level: 'fatal', msg: 'discovery failed', error: 'a1 found data inconsistency with peers' }
  const causes = await causesWith({}, m1IsDown, [exit])
  expect(causes[0]).toMatchObject({
    kind: 'corruption',
    members: ['m1'],
    title: expect.stringContaining('refuses to start'),
  })
  expect(causes.filter((one) => one.damagedMemberIds)).toEqual([])
})

it('names the member at whose address another cluster responds', async () => {
  const cluster = await db.addModel((_, member, seconds) => (member === 'm1' && seconds > 60 ? null : undefined), {
    lanes: m1IsDown,
  })
  const labels = { endpoint: 'http://10.0.0.2:2379', owner: 'm1' }
  const samples = [{ metric: 'etcdscope_foreign_endpoint', labels, kind: 'gauge', value: 1, spanMs: 0 }]
  await db.writer.importSamples(
    cluster,
    Array.from({ length: 18 }, (_, step) => ({ atMs: at(65 + 5 * step), samples })),
  )
  expect((await causesOf(cluster))[0]).toMatchObject({
    kind: 'cluster-mismatch',
    members: ['m1'],
    fact: { kind: 'other-cluster-id' },
  })
})
