// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { evaluateRule, prepareRule } from '@/lib/alerts/evaluation/preparedRule'
import { recentIncidents } from '@/lib/alerts/notify/incidents/incidentAlerts'
import { incidentText } from '@/lib/alerts/notify/message/incidentText'
import { incidentDetail } from '@/lib/contract'
import { causesOf } from '@/lib/incidents/elections/causesOf'
import { overview } from '@/lib/query/allClusters/overview'
import { series } from '@/lib/query/members/series'
import type { ClusterRef } from '@/lib/store'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const { incident, incidents, operations } = db
afterAll(() => db.close())

const scopeAt = (nowMs: number, reader = db.reader) => ({ reader, nowMs, version: '' })
const listAt = async ({ name }: ClusterRef, nowMs: number, reader = db.reader, from = '-1h') =>
  (await incidents(scopeAt(nowMs, reader), { cluster: name, from, to: 'now' })).items

type Values = Partial<Record<Parameters<Model>[0], number | ((seconds: number) => number)>>
/** Sets these values on some members from second 60 to second 120. */
const fault =
  (members: string, values: Values, from = 60, to = 120): Model =>
  (signal, member, seconds) => {
    const value = members.includes(member) && seconds > from && seconds <= to ? values[signal] : undefined
    return typeof value === 'function' ? value(seconds - from) : value
  }
const all =
  (...models: Model[]): Model =>
  (...query) =>
    models.map((model) => model(...query)).find((value) => value !== undefined)
const link =
  (signal: string, from: string, to: string, value: number): Model =>
  (name, member, seconds, peer) =>
    name === signal && member === from && peer === to && seconds > 60 && seconds <= 120 ? value : undefined

it.each([
  [0, ['warning']],
  [40, []],
])('for two slow watchers during a recording lag of %i s, opens the incidents %j', async (lag, severities) => {
  const cluster = await db.addModel(fault('m0', { slowWatchers: 2 }))
  const sample = { metric: 'etcdscope_recording_lag_seconds', labels: {}, kind: 'gauge', spanMs: 0, value: lag }
  await db.writer.importSamples(cluster, [{ atMs: at(100), samples: [sample] }])
  const found = await listAt(cluster, at(150))
  expect(found.map((one) => one.severity)).toEqual(severities)
})

describe('the first cause', () => {
  it.each<[string, Model, string]>([
    ['all disks are slow', fault('m0 m1 m2', { fsync: 0.2, readLatency: 0.4 }), 'slow-disk m0,m1,m2'],
    [
      'an fsync never returns',
      fault('m2', { fsyncRate: 0, proposals: 0, peerBytesOut: 30, readLatency: 3 }),
      'slow-disk m2',
    ],
    [
      'a slow disk also blocks Status calls',
      fault('m2', { fsync: 0.3, statusLatency: (s) => 0.2 + s / 100 }),
      'slow-disk m2',
    ],
    [
      'the messages of a follower do not reach the leader',
      all(link('peerBytes', 'm0', 'm2', 0), fault('m2', { fsyncRate: 0, proposals: 0, readLatency: 3 })),
      'link-cut m0,m2',
    ],
    [
      'one link is slow',
      all(link('roundTrip', 'm1', 'm2', 0.3), link('roundTrip', 'm2', 'm1', 0.3)),
      'peer-latency m1,m2',
    ],
    [
      'all traffic of a host is delayed',
      all(
        fault('m2', { roundTrip: 0.2, statusLatency: 0.2, readLatency: 0.4 }),
        link('roundTrip', 'm0', 'm2', 0.2),
        link('roundTrip', 'm1', 'm2', 0.2),
      ),
      'peer-latency m2',
    ],
    ['logins use up the CPU', fault('m1', { logins: 15, cpu: 1, statusLatency: (s) => 0.1 + s / 100 }), 'auth-load m1'],
    ['a clock is ahead', fault('m1', { clockOffset: 4 }), 'clock-drift m1'],
    ['memory grows steadily', fault('m1', { memory: (s) => 100e6 + s * 30e6 }), 'memory-growth m1'],
    ['a compaction delays reads', fault('m0 m1 m2', { compactedKeys: 5_000, readLatency: 0.3 }), 'compaction m0,m1,m2'],
    ['a follower receives a snapshot', link('sentSnapshots', 'm0', 'm2', 0.02), 'snapshot-transfer m2,m0'],
    ['reads are slow everywhere and nothing else is unusual', fault('m0 m1 m2', { readLatency: 0.5 }), 'unknown '],
  ])('is found when %s', async (_, model, expected) => {
    const found = await listAt(await db.addModel(model), at(150))
    expect(found.map(({ causes: [first] }) => `${first.kind} ${first.members}`)).toEqual([expected])
  })

  it('is found in metrics that were scraped once per minute and have no probes', async () => {
    const withoutProbes: Model = (signal) => (/^read|^status|^clock/.test(signal) ? null : undefined)
    const cluster = await db.addModel(all(withoutProbes, fault('m1', { fsync: 0.29 }, 300, 480)), {
      to: 900,
      interval: 60,
    })
    expect(await listAt(cluster, at(90 * 86_400), db.reader, '-365d')).toMatchObject([
      {
        from: '2027-01-05T12:05:00.000Z',
        to: '2027-01-05T12:08:00.000Z',
        impact: { level: 'unknown' },
        causes: [
          {
            summary:
              'The disk of m1 is slow: fsync takes 290 ms, against 2 ms before and 2 ms on the other members. The evidence also fits a paused process or larger writes.',
          },
        ],
      },
    ])
  })
})

it.each<[string, Model]>([
  ['one slow scrape', fault('m2', { fsync: 0.5, readLatency: 0.6 }, 60, 65)],
  ['members that are always far apart', fault('m0 m1 m2', { roundTrip: 0.12, readLatency: 0.13 }, 0, 150)],
  ['a slow network between etcdscope and all members', fault('m0 m1 m2', { statusLatency: 0.4, readLatency: 0.45 })],
  ["a wrong clock on etcdscope's host", fault('m0 m1 m2', { clockOffset: 30 })],
  ['a client that opens all of its watches at once', fault('m1', { watchers: (s) => 3_000 + 2 * s }, 60, 150)],
])('no incident is opened by %s', async (_, model) => {
  expect(await listAt(await db.addModel(model), at(150))).toEqual([])
})

it('a chronic condition does not hide a later problem', async () => {
  const model = all(fault('m1', { clockOffset: 4 }, 20, 300), fault('m2', { fsync: 0.3 }, 200, 300))
  const found = await listAt(await db.addModel(model, { to: 300 }), at(300))
  expect(found.map(({ title, to }) => [title, to])).toEqual([
    ['Suspected: slow disk on m2', null],
    ['Suspected: clock drift on m1', null],
  ])
})

it('a long incident keeps its ID, comes first in the overview and fires one alert', async () => {
  const model = fault('m2', { fsync: 0.29, readLatency: 1.6 }, 570, 1_500)
  const cluster = await db.addModel(model, { from: 540, to: 1_620, interval: 10 })
  const id = '20270105T120930Z'
  const rule = prepareRule(builtInRules.find(({ name }) => name === 'etcdIncident'))
  const view = openClusterView(db.reader, cluster)
  view.setDependencies([rule.dependencies])
  const transitions: string[] = []
  let state = null
  for (let seconds = 560; seconds <= 1_620; seconds += 20) {
    await db.analyze(scopeAt(at(seconds)), cluster.name)
    if (seconds === 1_480) {
      const { items } = await overview(scopeAt(at(seconds)), { cluster: [cluster.name], from: '-1h', to: 'now' })
      expect(items[0].incidents).toMatchObject([{ id, to: null }])
    }
    const result = evaluateRule(rule, await view.at(at(seconds), AbortSignal.any([])), state, { maxStepMs: 30_000 })
    transitions.push(
      ...result.steps.map(({ kind, alert }) => `${seconds} ${kind} ${alert.labels.incident} ${alert.details.title}`),
    )
    state = result.state
  }
  expect(transitions).toEqual(
    ['600 pending', '620 firing', '1560 resolved'].map((step) => `${step} ${id} Suspected: slow disk on m2`),
  )
  const [open] = await recentIncidents(db.reader, cluster, at(620))
  expect(incidentText(open)).toMatch(
    /^Likely cause: The disk of m2 is slow: .*\nTo confirm: .*\nImpact: Reads through m2 took about 1\.6 s\.\nNext step: Run iostat/s,
  )

  const finished = { id, from: '2027-01-05T12:09:30.000Z', to: '2027-01-05T12:25:00.000Z' }
  // The range covers only the middle of the incident.
  const middle = { cluster: cluster.name, from: String(at(900)), to: String(at(910)) }
  expect((await incidents(scopeAt(at(7_200)), middle)).items).toMatchObject([finished])
  const byId = (wanted: string) => incident(scopeAt(at(7_200)), { cluster: cluster.name, id: wanted })
  expect(await byId(id)).toMatchObject(finished)
  for (const missing of ['20270105T120900Z', '20271399T000000Z', '7']) {
    await expect(byId(missing)).rejects.toMatchObject({ code: 'NOT_FOUND' })
  }
})

describe('on recordings of real etcd', () => {
  async function replay(name: string) {
    const [recording] = faultRecordings(name)
    const { name: cluster, id } = await replayFault(db.writer, recording)
    const { truth } = recording
    const range = { cluster, from: String(truth.fromMs), to: String(truth.toMs) }
    return { ...recording, ref: { id, name: cluster }, range, scope: scopeAt(truth.toMs) }
  }

  it('a starved leader has the longest round trips and less CPU time than before', async () => {
    const { truth, range, scope, ref, leaderChanges } = await replay('starved-leader-1')
    const [starved] = truth.members
    const [{ id }] = (await incidents(scope, range)).items
    const { comparison } = incidentDetail.parse(await incident(scope, { cluster: range.cluster, id }))
    const row = (metric: RegExp) => comparison.find((one) => metric.test(one.metric))?.members ?? []
    const cpu = row(/cpu/).find(({ member }) => member === starved)
    expect(cpu.during).toBeLessThan(cpu.before)
    expect(row(/round_trip/).toSorted((a, b) => b.during - a.during)[0].member).toBe(starved)

    const metric = 'etcd_network_peer_round_trip_time_seconds'
    const lines = (await series(scope, { ...range, metric, agg: 'avg', by: 'destination' })).series
    const peakOf = ({ points }: (typeof lines)[number]) => Math.max(...points.map(([, value]) => value ?? 0))
    expect(lines.toSorted((a, b) => peakOf(b) - peakOf(a))[0].labels.member).toBe(starved)
    const election = {
      ...leaderChanges[0],
      atMs: leaderChanges[0].atMs + 1,
      planned: false,
      transition: 'timeout' as const,
    }
    expect((await causesOf(db.reader, ref, election, scope.nowMs))[0].kind).toBe('freeze')
  })

  it.each([
    ['rolling-restart-1', 'restart', 3],
    ['slow-defragmentation-1', 'defragmentation', 1],
  ])('%s is marked as an operation', async (name, kind, count) => {
    const { range, scope } = await replay(name)
    expect((await operations(scope, range)).items.filter((one) => one.kind === kind)).toHaveLength(count)
  })

  it('expired leases are reported with their prefix, and not as deletions', async () => {
    const { range, scope } = await replay('mass-lease-expiry-1')
    const [{ causes }] = (await incidents(scope, range)).items
    expect(causes).toMatchObject([{ kind: 'lease-expiry', prefix: expect.stringContaining('/sessions/') }])
    expect((await operations(scope, range)).items.map(({ kind }) => kind)).toContain('lease-expiry')
  })
})
