// @module-tag slow

import { expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { timeOf } from '@/lib/core/time/instant'
import { dayMs, minuteMs } from '@/lib/core/time/lengths'
import { analyzeStored } from '@/lib/history/analysis/analyzeStored'
import { problemsWithin } from '@/lib/history/problems/read/problemsWithin'
import { ProblemRecorder } from '@/lib/history/problems/record/problemRecorder'
import { openIncidentStore } from '@/lib/store'
import { kindsOf } from '../../support/history/caveats'
import { replayedCluster } from '../../support/history/replayedCluster'

const startMs = Date.UTC(2026, 0, 1)
const at = (seconds: number) => timeOf(startMs + seconds * 1_000)

const write = (seconds: number, path: string, apiVersion: string, kind: string, { labels, ...content }) => {
  const [name, namespace] = path.split('/').reverse()
  const metadata = { name, namespace, uid: path, labels, generation: 1 }
  const value = Buffer.from(JSON.stringify({ apiVersion, kind, metadata, ...content }))
  return { atMs: startMs + seconds * 1_000, key: `/registry/${path}`, value }
}
const service = (name: string) =>
  write(0, `services/specs/shop/${name}`, 'v1', 'Service', { spec: { type: 'NodePort', selector: { app: name } } })
const endpoints = (seconds: number, name: string, ready: boolean) =>
  write(seconds, `endpointslices/shop/${name}-x1`, 'discovery.k8s.io/v1', 'EndpointSlice', {
    labels: { 'kubernetes.io/service-name': name },
    endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready } }],
  })
const starting = (seconds: number, ready: number) =>
  write(seconds, 'deployments/shop/web', 'apps/v1', 'Deployment', {
    spec: { replicas: 1, template: { metadata: { labels: { app: 'web' } } } },
    status: {
      ...{ observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: ready, availableReplicas: ready },
      conditions: [
        { type: 'Available', status: 'True' },
        { type: 'Progressing', status: 'True', reason: ready ? 'NewReplicaSetAvailable' : 'ReplicaSetUpdated' },
      ],
    },
  })

async function replayed(writes, { names = ['web'], setup = [], settings = {} } = {}) {
  const initial = [...names.flatMap((name) => [service(name), endpoints(0, name, true)]), ...setup]
  const day = await replayedCluster({ startMs, setup: initial, writes, rules: [], settings })
  const periods = async () =>
    (await day.request('incidents', { about: 'kubernetes', from: '-30d' })).items.map(({ from, to, problem }) => [
      from,
      to,
      problem.isEndUnseen,
    ])
  return {
    ...day,
    periods,
    runTo: (seconds: number, stepMs = 10_000) => day.runUntil(startMs + seconds * 1_000, stepMs),
  }
}

it.each([10_000, 20 * minuteMs])('takes its times from the history if it searches every %i ms', async (stepMs) => {
  const { runTo, periods } = await replayed([endpoints(63.2, 'web', false), endpoints(1_517.7, 'web', true)])
  await runTo(3_600, stepMs)
  expect(await periods()).toEqual([[at(63.2), at(1_517.7), false]])
})

it.each([
  ['a minute', 120, []],
  ['ten minutes', 660, [[at(60), at(660), false]]],
])('waits for a Service whose Pod starts in %s', async (_, readyAt, expected) => {
  const writes = [starting(60, 0), endpoints(60, 'web', false), starting(readyAt, 1), endpoints(readyAt, 'web', true)]
  const { runTo, periods } = await replayed(writes, { setup: [starting(0, 1)] })
  await runTo(900)
  expect(await periods()).toEqual(expected)
})

it('keeps an incident open while the resource that showed it is unreadable', async () => {
  const settings = {}
  const { runTo, periods } = await replayed([endpoints(60, 'web', false), endpoints(600, 'web', true)], { settings })
  await runTo(120)
  settings.unreadable = [{ resource: 'endpointslices', since: at(125), reason: 'forbidden', message: 'Forbidden' }]
  await runTo(400)
  expect(await periods()).toEqual([[at(60), null, false]])
  settings.unreadable = []
  await runTo(700)
  expect(await periods()).toEqual([[at(60), at(600), false]])
})

it('lets other work run while it ends a large outage', { timeout: 120_000 }, async () => {
  const names = Array.from({ length: 30 }, (_, index) => `app${index}`)
  const writes = [false, true].flatMap((ready) => names.map((name) => endpoints(ready ? 205 : 60, name, ready)))
  const { runTo, periods } = await replayed(writes, { names })
  await runTo(200)
  const yields = vi.spyOn(globalThis, 'setImmediate')
  onTestFinished(() => yields.mockRestore())
  await runTo(210)
  expect(yields.mock.calls.length).toBeGreaterThanOrEqual(names.length)
  expect(await periods()).toEqual(names.map(() => [at(60), at(205), false]))
})

it('stores an incident once if two instances search at the same time', async () => {
  const day = await replayed([endpoints(60, 'web', false), endpoints(200, 'web', true)])
  const store = await openIncidentStore({ databaseUrl: day.databaseUrl, clock: { nowMs: day.nowMs } })
  onTestFinished(() => store.close())
  const others = [0, 1].map(() => new ProblemRecorder(day.reader, store, day.cluster))
  for (let seconds = 20; seconds <= 400; seconds += 20)
    await Promise.all([day.runTo(seconds, 20_000), ...others.map((one) => one.catchUp(day.nowMs()))])
  expect(await day.periods()).toEqual([[at(60), at(200), false]])
})

it('analyzes the last seven days of a history that it meets first, and names the rest', {
  timeout: 120_000,
}, async () => {
  const day = 86_400
  const writes = [1, 5].flatMap((days) => [
    endpoints(days * day, 'web', false),
    endpoints(days * day + 900, 'web', true),
  ])
  const replay = await replayedCluster({
    ...{ startMs, writes, rules: [], withoutProblems: true },
    setup: [service('web'), endpoints(0, 'web', true)],
  })
  await replay.runUntil(startMs + 10 * dayMs, 10 * dayMs)
  const found = await replay.request('incidents', { about: 'kubernetes', from: '-30d' })
  expect(found.items.map(({ from, to }) => [from, to])).toEqual([[at(5 * day), at(5 * day + 900)]])
  expect(found.caveats).toContainEqual(expect.objectContaining({ kind: 'scope', to: at(3 * day) }))
  expect(kindsOf(found)).not.toContain('unfinished')
  // A question about an earlier time is still answered.
  const { items } = await replay.request('problems', { at: at(day + 60) })
  expect(items.map(({ incident, symptoms }) => [incident, symptoms[0].name])).toEqual([[undefined, 'web']])
  const early = await replay.request('summary', { from: at(2 * day), to: at(2.5 * day) })
  expect(early.lanes).toMatchObject([{ isRecorded: true, unanalyzed: [{ from: at(2 * day), to: at(2.5 * day) }] }])
})

it('leaves the past for later if its time is up, and says so', async () => {
  const writes = [endpoints(600, 'web', false), endpoints(1_500, 'web', true)]
  const setup = [service('web'), endpoints(0, 'web', true)]
  const replay = await replayedCluster({ startMs, writes, setup, rules: [], withoutProblems: true })
  await replay.runUntil(startMs + 60 * minuteMs, 60 * minuteMs)
  const { databaseUrl, reader, cluster, nowMs } = replay
  async function analyzed(untilMs: number) {
    await analyzeStored({ databaseUrl, reader, clock: { ...systemClock, nowMs }, untilMs }, cluster.name)
    const scope = { reader, nowMs: nowMs(), version: 'test' }
    const range = { fromMs: startMs, toMs: nowMs() }
    const { records, unanalyzed } = await problemsWithin(scope, await reader.cluster(cluster.name), range, 10)
    return { incidents: records.length, isComplete: unanalyzed.length === 0 }
  }
  expect(await analyzed(nowMs())).toEqual({ incidents: 0, isComplete: false })
  expect(await analyzed(nowMs() + 1)).toEqual({ incidents: 1, isComplete: true })
})

it('lets a rule wait for the first search, and gives it an error only if that does not come', async () => {
  const setup = [service('web'), endpoints(0, 'web', true)]
  const day = await replayedCluster({ startMs, setup, writes: [endpoints(5, 'web', false)], withoutProblems: true })
  await day.runUntil(startMs + 40_000)
  expect(await day.reader.ruleErrors()).toEqual([])
  await day.runUntil(startMs + 2 * minuteMs)
  expect(await day.reader.ruleErrors()).toContainEqual(
    expect.objectContaining({ error: expect.stringContaining('still being examined') }),
  )
})
