// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { overdueWorkloads } from '@/lib/history/workloads/deadlines'
import { createDeriver } from '@/lib/workloads/deriver'
import { FakeClock } from '../../support/fakes/fakeClock'
import { counted } from '../../support/history/objectChanges'
import { replayedCluster } from '../../support/history/replayedCluster'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'
import { change, deployment, isoOf, replicaSet, startMs, type TestObject, timeOf } from './testObjects'
import { podStates } from './timedPods'

/** Every reader shows a change of health at its own time, although no workload is written then. */

const write = (at: number, folder: string, object: TestObject) => ({
  atMs: timeOf(at),
  key: `/registry/${folder}/shop/${object.metadata.name}`,
  value: Buffer.from(JSON.stringify(object)),
})
const web = (generation: number, replicas: number, ready: number) => deployment('web', { generation, replicas, ready })
const setup = [write(0, 'deployments', web(1, 2, 2)), write(0, 'replicasets', replicaSet('web-1', 'web'))]
const shortfall = [
  write(100, 'deployments', web(2, 3, 2)),
  write(100, 'pods', podStates.unschedulable('web-1-c', 'web-1', 100)),
]
const renewals = Array.from({ length: 90 }, (_, index) => {
  const at = 110 + 10 * index
  const metadata = { name: 'node-1', uid: 'lease' }
  return write(at, 'leases', {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata,
    spec: { renewTime: isoOf(at) },
  })
})
const page = { kind: 'Deployment', namespace: 'shop', name: 'web' }
const secondOf = (time: string | number) => (new Date(time).getTime() - startMs) / 1000

async function shown({ request, problems }: Awaited<ReturnType<typeof replayedCluster>>) {
  const from = isoOf(50)
  const list = await request('workloads')
  const { current, timeline } = await request('workload', { ...page, from })
  const lanes = await request('workloadLanes', { from })
  const summary = await request('workloadSummary', { from })
  return {
    healths: [list.items[0].health, current.health],
    degraded: [list.healthCounts.Degraded, summary.cluster.healthCounts.Degraded],
    timeline: timeline.slice(1).map(({ at, health }) => `${secondOf(at)} ${health}`),
    lanes: lanes.items.flatMap(({ spans }) =>
      spans.map((one) => `${secondOf(one.from)}-${secondOf(one.to)} ${one.health}`),
    ),
    explained: (await request('explain', { key: setup[0]?.key })).state,
    problems: (await problems()).length,
  }
}

it.each([
  ['nothing', []],
  ['only Lease renewals', renewals],
])('is Degraded when a Pod has been unschedulable for 15 seconds, in a cluster that writes %s', async (_, later) => {
  const cluster = await replayedCluster({ setup, startMs, writes: [...shortfall, ...later], rules: [] })
  await cluster.runUntil(timeOf(114))
  expect(await shown(cluster)).toMatchObject({ healths: ['Progressing', 'Progressing'], degraded: [0, 0] })
  for (const at of [116, 400]) {
    await cluster.runUntil(timeOf(at))
    expect(await shown(cluster)).toEqual({
      healths: ['Degraded', 'Degraded'],
      degraded: [1, 1],
      timeline: ['100 Progressing', '115 Degraded'],
      lanes: ['100-115 Progressing', `115-${at} Degraded`],
      explained: 'problem',
      problems: 1,
    })
  }
})

it('keeps the time of a shortfall after a scaling has ended it, and fits the range to it', async () => {
  const recovery = [write(1_000, 'deployments', web(3, 2, 2)), { ...shortfall[1], atMs: timeOf(1_000), value: null }]
  const cluster = await replayedCluster({ setup, startMs, writes: [...shortfall, ...recovery], rules: [] })
  await cluster.runUntil(timeOf(1_030), 200_000)
  expect(await shown(cluster)).toMatchObject({
    timeline: ['100 Progressing', '115 Degraded', '1000 Healthy'],
    lanes: ['100-115 Progressing', '115-1000 Degraded'],
  })
  const stored = await cluster.reader.troubledLanes(cluster.cluster, 1, 'workload', { from: 3n, to: 100n })
  expect(stored[0]?.steps.map(({ atMs }) => secondOf(atMs))).toEqual([0, 100, 115, 1000])
  const { timeline, lastRolloutFollows } = await cluster.request('workload', { ...page, fit: 'true' })
  expect(secondOf(lastRolloutFollows)).toBe(100)
  expect(timeline.map(({ health }) => health)).toEqual(['Healthy', 'Progressing', 'Degraded', 'Healthy'])
})

it('ends a crash loop when the container has outlived its last run, and sends no alert', async () => {
  const writes = [write(100, 'pods', podStates.restarted('web-1-a', 'web-1', 100))]
  const cluster = await replayedCluster({ setup, startMs, writes })
  await cluster.runUntil(timeOf(139))
  expect(await shown(cluster)).toMatchObject({ healths: ['Degraded', 'Degraded'], problems: 1 })
  await cluster.runUntil(timeOf(1_500), 60_000)
  expect(await shown(cluster)).toEqual({
    healths: ['Healthy', 'Healthy'],
    degraded: [0, 0],
    timeline: ['100 Degraded', '140 Healthy'],
    lanes: ['100-140 Degraded'],
    explained: 'healthy',
    problems: 0,
  })
  expect(await cluster.fired()).toEqual([])
})

it('takes time that was not recorded as no evidence', async () => {
  const cluster = await replayedCluster({ setup, startMs, writes: shortfall, rules: [] })
  await cluster.runUntil(timeOf(105))
  const row = await cluster.reader.cluster('prod')
  expect(await overdueWorkloads(cluster.reader, row, { epoch: 1, revision: 5n, atMs: timeOf(3_600) })).toEqual([])
})

it('commits once when a change is due, so that open pages read it', async () => {
  const database = await openWorkloadDatabase()
  const [clock, stop, calls] = [new FakeClock(), new AbortController(), [] as string[]]
  const at = Math.ceil((clock.nowMs() - startMs) / 1000)
  await database.append([
    change(1, 'deployments', web(2, 3, 2), 'web', { atMs: timeOf(at) }),
    change(2, 'replicasets', replicaSet('web-1', 'web'), 'web-1', { atMs: timeOf(at) }),
    change(3, 'pods', podStates.unschedulable('web-1-c', 'web-1', at), 'web-1-c', { atMs: timeOf(at) }),
  ])
  const running = createDeriver({
    cluster: database.cluster,
    writer: counted(database.writer, calls),
    ownership: () => database.ownership,
    fingerprintKey: Buffer.alloc(32, 1),
    clock,
    signal: stop.signal,
    log: console.log,
  }).run()
  onTestFinished(async () => {
    stop.abort()
    await running
    await database.close()
  })
  await expect.poll(() => database.reader.derivedThrough(database.cluster, 1)).toBe(3n)
  const commitsWithin = async (seconds: number) => {
    calls.length = 0
    for (let second = 0; second < seconds; second++) await clock.advance(1_000)
    return calls.filter((call) => call === 'writeDerived').length
  }
  expect([await commitsWithin(14), await commitsWithin(10), await commitsWithin(120)]).toEqual([0, 1, 0])
})
