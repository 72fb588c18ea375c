// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { factsOf } from '@/lib/incidents/facts/factsOf'
import { listFacts } from '@/lib/incidents/facts/listFacts'
import { datedChangesOf } from '@/lib/incidents/timeline/datedChanges'
import { SampleGrid } from '@/lib/incidents/timeline/sampleGrid'
import { readTimeline } from '@/lib/incidents/timeline/timeline'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

const added = '654a5a9dbdf4251c'
const gauge = (metric: string, member: string, value: number, more = {}) => {
  return {
    metric,
    labels: { member, member_id: member === added ? added : `id-${member}`, ...more },
    kind: 'gauge',
    spanMs: 0,
    value,
  }
}

/** From 60 s on, m2 is replaced by a member that does not start, and m1 has a lower quota and an alarm. */
async function changedCluster(firstSeconds: number, interval: number) {
  const cluster = await db.addModel((signal) => (signal === 'voting' ? null : undefined))
  const polls = []
  for (let seconds = firstSeconds; seconds <= 150; seconds += interval) {
    const isAfter = seconds >= 60
    const samples = [
      ...['m0', 'm1', isAfter ? added : 'm2'].map((member) => gauge('etcdscope_member_voting', member, 1)),
      gauge('etcd_server_quota_backend_bytes', 'm1', isAfter ? 2 ** 22 : 2 ** 31),
      gauge('etcdscope_alarm', 'm1', Number(isAfter), { type: 'NOSPACE' }),
    ]
    polls.push({ atMs: at(seconds), samples })
  }
  await db.writer.importSamples(cluster, polls)
  return { cluster, seenMs: polls.find(({ atMs }) => atMs >= at(60)).atMs }
}

const timelineOf = (cluster) =>
  readTimeline(db.reader, cluster, new SampleGrid({ fromMs: at(0), toMs: at(150) }), at(150))

async function log(cluster, member: string, lines: readonly (readonly [number, object])[]) {
  const texts = lines.map(([seconds, line]) =>
    JSON.stringify({ level: 'warn', ts: new Date(at(seconds)), caller: 'etcdserver/server.go:1', ...line }),
  )
  await logStore.appendLog(cluster, createLogParser({ member, timeZone: 'UTC' }).parse(texts, at(150)).entries)
}

async function incidentsOf(cluster) {
  const scope = { reader: db.reader, nowMs: at(150), version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })).items
}

it.each([
  [1, 5],
  [2, 5],
  [4, 5],
  [7, 15],
])('a fact has the time of the sample that showed it (first at %i s, every %i s)', async (first, interval) => {
  const { cluster, seenMs } = await changedCluster(first, interval)
  const timeline = await timelineOf(cluster)
  const { facts } = listFacts(factsOf(timeline, []))
  const kinds = ['nospace-alarm', 'member-unstarted', 'setting-changed', 'member-removed', 'member-added']
  expect(facts.map(({ kind, from }) => [kind, Date.parse(from)])).toEqual(kinds.map((kind) => [kind, seenMs]))
  const seats = datedChangesOf(timeline).filter(({ kind }) => kind === 'membership')
  expect(seats).toMatchObject(['m2', added].map((member) => ({ members: [member], knownMs: seenMs })))
})

it('an alarm that is logged and then polled is one occurrence, with the time of its line', async () => {
  const { cluster } = await changedCluster(4, 5)
  await log(cluster, 'm1', [[60, { msg: 'alarm raised', alarm: 'NOSPACE' }]])
  const { facts } = listFacts(factsOf(await timelineOf(cluster), []))
  expect(facts[0]).toMatchObject({ kind: 'nospace-alarm', count: 1, from: new Date(at(60)).toISOString() })
})

describe('the next step', () => {
  it.each([
    ['tls: private key does not match public key', /^Install the key that belongs to the certificate of m1/],
    ['transport: certificate serial 0750ba3510d61171 revoked', /^Replace the revoked certificate/],
    ['tls: failed to verify certificate: x509: certificate has expired or is not yet valid', /validity dates/],
    ['tls: failed to verify certificate: x509: certificate signed by unknown authority', /the trusted CA/],
    ['remote error: tls: bad certificate', /^Read the error that the other end reports/],
  ])('fits the handshake error "%s", which is a fact', async (error, step) => {
    const cluster = await db.addModel(() => undefined)
    const line = { msg: 'rejected connection on client endpoint', 'remote-addr': '127.0.0.1:51580', error }
    await log(
      cluster,
      'm1',
      Array.from({ length: 30 }, (_, index) => [60 + index, line]),
    )
    const incident = (await incidentsOf(cluster)).find(({ causes }) => causes[0].kind === 'client-tls')
    expect(incident.causes[0].nextStep).toMatch(step)
    expect(incident.facts).toMatchObject([{ kind: 'handshake-rejected', members: ['m1'] }])
  })

  const start = { level: 'info', msg: 'starting an etcd server' }
  const refusal = { msg: 'data-dir used by this member must be removed' }
  it.each([
    ['a refused start', [start, refusal], /^m2 starts with the data of a removed member.*with an empty one/],
    ['only the exit at the removal', [refusal], /^Start it with the peer URL/],
    ['a later start that is not refused', [start, refusal, start], /^Start it with the peer URL/],
  ])('for an added member fits %s', async (_, lines, step) => {
    const { cluster } = await changedCluster(5, 5)
    await log(
      cluster,
      'm2',
      lines.map((line, index) => [70 + index, line]),
    )
    const causes = (await incidentsOf(cluster)).flatMap((one) => one.causes)
    expect(causes.find(({ members }) => members.includes(added)).nextStep).toMatch(step)
  })
})
