// @module-tag replay

import { afterAll, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { type ClusterRef, openAuditStore } from '@/lib/store'
import type { LogEntry } from '@/lib/store/interfaces/logs'
import { at, type Lanes, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const { incidents, operations } = db
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

const scope = { reader: db.reader, nowMs: at(150), version: '' }
const rangeOf = ({ name }: ClusterRef) => ({ cluster: name, from: '-1h', to: 'now' })
const listOf = async (cluster: ClusterRef) => (await incidents(scope, rangeOf(cluster))).items
let digest = 0
const line = (seconds: number, member: string, kind: LogEntry['kind'], fields: LogEntry['fields'] = {}): LogEntry => {
  return { atMs: at(seconds), member, level: 'warn', kind, message: kind, fields, digest: ++digest }
}
/** Sets these values on m2 from second 60 on. Null omits a signal. */
const onM2 =
  (values: Partial<Record<Parameters<Model>[0], number | null>>): Model =>
  (signal, member, seconds) =>
    member === 'm2' && seconds > 60 ? values[signal] : undefined

it.each([
  ['slow-disk', { fsync: 0.3, hostDiskBusy: 0.98 }, "Utilization of the host's busiest disk on m2: 98"],
  ['cpu-starvation', { statusLatency: 0.4, cpu: 0.01, hostCpuPressure: 0.9 }, 'Host CPU pressure on m2: 90'],
  ['cpu-starvation', { statusLatency: 0.4, cpu: 0.01, hostCpuSteal: 0.5 }, 'Host CPU steal on m2: 50'],
  ['clock-drift', { clockOffset: 3, hostClockOffset: 3 }, "Offset of the host's clock from its time source on m2: 3"],
])('adds host metrics to the evidence for %s', async (kind, values, text) => {
  const [{ causes }] = await listOf(await db.addModel(onM2(values)))
  expect(causes[0].kind).toBe(kind)
  expect(causes[0].evidence).toContainEqual(
    expect.objectContaining({ supports: true, text: expect.stringContaining(text) }),
  )
})

it.each<[string, Model, string[]]>([
  ['is blamed on the member that all reports have in common', onM2({ clockOffset: null }), ['clock-drift m2']],
  ['is no cause if the measured clocks agree', onM2({}), []],
  ['is no cause if the link is slow', onM2({ clockOffset: null, roundTrip: 0.57 }), ['peer-latency m2']],
])('logged clock drift %s', async (_, model, expected) => {
  const isUnmeasured = model('clockOffset', 'm2', 90) === null
  const cluster = await db.addModel((signal, ...rest) =>
    signal === 'clockOffset' && isUnmeasured ? null : model(signal, ...rest),
  )
  await logStore.appendLog(
    cluster,
    ['m0', 'm1'].map((peer) => line(90, 'm2', 'clock-drift', { peer, driftMs: 2_620 })),
  )
  const causes = (await listOf(cluster)).flatMap((one) => one.causes)
  expect(causes.map(({ kind, members }) => `${kind} ${members}`)).toEqual(expected)
})

it.each([
  ['reports accepted writes of 665 kB', 0, true],
  ['does not mistake rejected writes of 30 kB for large values', 32, false],
])('the size of writes: %s', async (_, failedCalls, isLarge) => {
  const found = await listOf(await db.addModel(onM2({ bytesIn: 1e6, failedCalls })))
  expect(found[0].causes.some(({ kind }) => kind === 'large-values')).toBe(isLarge)
})

it('a member that commits nothing is not called stalled inside while its peer connections time out', async () => {
  const model = onM2({ applied: 0, proposals: 0 })
  const stallOf = async (cluster: ClusterRef) =>
    (await listOf(cluster))
      .flatMap(({ causes }) => causes)
      .find(({ kind, score }) => kind === 'apply-stall' && score >= 0.5)
  expect((await stallOf(await db.addModel(model))).nextStep).toContain('Check the MTU')
  const cluster = await db.addModel(model)
  await logStore.appendLog(cluster, [{ ...line(90, 'm2', 'peer-inactive'), message: 'write tcp: i/o timeout' }])
  expect(await stallOf(cluster)).toBeUndefined()
})

it('members that started but cannot reach their peers are not to be started again', async () => {
  const from60 = (state: string): Lanes[string] => [
    [0, state === 'down' ? 'follower' : 'leader'],
    [60, state],
  ]
  const cluster = await db.addModel((_, member, seconds) => (member !== 'm0' && seconds > 60 ? null : undefined), {
    lanes: { m0: from60('no-leader'), m1: from60('down'), m2: from60('down') },
  })
  const failure = { ...line(90, 'm2', 'peer-unhealthy'), message: 'dial tcp: lookup m0: no such host' }
  await logStore.appendLog(cluster, [line(62, 'm2', 'starting'), failure])
  const [{ causes }] = await listOf(cluster)
  expect(causes[0].nextStep).toMatch(/^m2 started, but could not join.*no such host.*Check that etcd runs on m1\./)
})

it('the impact of running out of file descriptors is unknown, even if an open connection still works', async () => {
  const cluster = await db.addModel((signal, member, seconds) =>
    signal === 'openFiles' && member === 'm2' && seconds >= 60 ? (seconds === 60 ? 801 : null) : undefined,
  )
  const [{ impact, causes }] = await listOf(cluster)
  expect(impact).toMatchObject({ level: 'unknown', summary: expect.stringContaining('New connections to m2') })
  expect(causes[0].summary).toMatch(
    /801 open files before its metrics became unavailable.*at most 874 client connections/,
  )
})

it.each([
  ['id-m2', 'member-crash'],
  ['id-other', 'member-down'],
])('matches a log under another name by its member ID %s, and finds %s', async (memberId, kind) => {
  const lanes: Lanes = {
    m2: [
      [0, 'follower'],
      [60, 'down'],
    ],
  }
  const cluster = await db.addModel((_, member, seconds) => (member === 'm2' && seconds > 60 ? null : undefined), {
    lanes,
  })
  await logStore.appendLog(cluster, [line(1, 'etcd-c', 'ready', { memberId }), line(60, 'etcd-c', 'panic')])
  const [{ causes }] = await listOf(cluster)
  expect(causes[0]).toMatchObject({ kind, members: ['m2'] })
})

it('advises replacing a member that lost its data, and lists only its successful start as an operation', async () => {
  const cluster = await db.addModel((signal, member, seconds) =>
    signal === 'processStart' && member === 'm2' && seconds > 60 ? (seconds > 120 ? at(119) / 1000 : null) : undefined,
  )
  const state = (name: string, kind: 'leader' | 'follower' | 'down', from: number, to: number) => {
    return { memberId: name, name, state: kind, term: 2n, fromMs: at(from), toMs: at(to) }
  }
  const states = [
    state('m0', 'leader', 0, 150),
    state('m1', 'follower', 0, 150),
    state('m2', 'follower', 0, 60),
    state('m2', 'down', 60, 120),
    state('m2', 'follower', 120, 150),
  ]
  const reader = { ...db.reader, memberStates: async () => states }
  const error = 'member 20c9e08e21ae99c9 has already been bootstrapped'
  await logStore.appendLog(cluster, [
    line(59, 'm2', 'signal'),
    line(62, 'm2', 'starting'),
    line(63, 'm2', 'fatal', { error }),
  ])
  const [{ causes }] = (await incidents({ ...scope, reader }, rangeOf(cluster))).items
  // No earlier start is known, so a changed data directory is not ruled out.
  expect(causes[0]).toMatchObject({ kind: 'data-loss', title: 'Suspected: the data of m2 is missing' })
  expect(causes[0].nextStep).toContain('etcdscope recover')
  expect((await operations({ ...scope, reader }, rangeOf(cluster))).items).toMatchObject([
    { from: '2027-01-05T12:02:00.000Z', summary: 'm2 started after failed attempts.' },
  ])
})

/** A cluster in which m2 is down from second 60 on. */
async function withM2Down() {
  const cluster = await db.addModel(onM2({ processStart: null }))
  const states = (await db.reader.memberStates(cluster, at(0), at(150))).flatMap((one) =>
    one.name === 'm2'
      ? [
          { ...one, toMs: at(60) },
          { ...one, state: 'down', fromMs: at(60) },
        ]
      : one,
  )
  return { cluster, reader: { ...db.reader, memberStates: async () => states } }
}

it('points to the lock on the database file if a member logs that it waits for it', async () => {
  const { cluster, reader } = await withM2Down()
  const logged = {
    level: 'info',
    ts: '2027-01-05T12:01:12Z',
    msg: 'db file is flocked by another process, or taking too long',
  }
  const { entries } = createLogParser({ member: 'm2' }).parse(
    [JSON.stringify({ ...logged, caller: 'storage/backend.go:88' })],
    at(150),
  )
  await logStore.appendLog(cluster, [line(59, 'm2', 'signal'), line(62, 'm2', 'starting'), ...entries])
  const [{ causes }] = (await incidents({ ...scope, reader }, rangeOf(cluster))).items
  expect(causes[0]).toMatchObject({
    kind: 'failed-start',
    confidence: 'possible',
    nextStep: expect.stringContaining('fuser'),
  })
})

it('does not say that a member waits for its peers if it panicked before a poll found it down', async () => {
  const { cluster, reader } = await withM2Down()
  await logStore.appendLog(cluster, [line(58.5, 'm2', 'starting'), line(59, 'm2', 'panic')])
  const [{ causes }] = (await incidents({ ...scope, reader }, rangeOf(cluster))).items
  expect(causes.map(({ kind }) => kind)).toEqual(['member-crash'])
})

it('does not confirm a snapshot transfer, which can be the repair of another problem', async () => {
  const cluster = await db.addModel((signal, member, seconds, peer) =>
    signal === 'sentSnapshots' && member === 'm0' && peer === 'm2' && seconds === 90 ? 0.2 : undefined,
  )
  expect(await listOf(cluster)).toMatchObject([{ causes: [{ kind: 'snapshot-transfer', confidence: 'possible' }] }])
})

/** Returns the first cause after m2 has stopped responding at second 60 and etcd 3.5 has logged these records. */
async function causeAfter(...records: [seconds: number, record: object][]) {
  const cluster = await db.addModel((_, member, seconds) => (member === 'm2' && seconds > 60 ? null : undefined), {
    lanes: {
      m2: [
        [0, 'follower'],
        [60, 'down'],
      ],
    },
  })
  const lines = records.map(([seconds, record]) =>
    JSON.stringify({ level: 'warn', ts: new Date(at(seconds)), caller: 'etcdserver/server.go:1', ...record }),
  )
  await logStore.appendLog(cluster, createLogParser({ member: 'm2', timeZone: 'UTC' }).parse(lines, at(150)).entries)
  return (await listOf(cluster))[0].causes[0]
}

it.each([
  ['request sent was ignored by remote peer due to cluster ID mismatch', 'its cluster ID differs'],
  ['request cluster ID mismatch', 'It may be unable to reach its peers'],
])('a member that never becomes ready and logs "%s" is described as "%s"', async (msg, text) => {
  const cause = await causeAfter([62, { level: 'info', msg: 'starting an etcd server' }], [63, { msg }])
  expect(cause).toMatchObject({ kind: 'failed-start', confidence: 'possible', summary: expect.stringContaining(text) })
})

it('a member that exited without file descriptors is to be started again', async () => {
  const error = 'open /var/lib/etcd/member/wal: too many open files'
  expect(await causeAfter([60, { level: 'fatal', msg: 'failed to purge wal file', error }])).toMatchObject({
    summary: expect.stringMatching(/^m2 exited because it ran out of file descriptors\./),
    nextStep: expect.stringContaining('start etcd on m2'),
  })
})
