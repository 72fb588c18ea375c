import { expect, it } from 'vitest'
import { fillOf, prepareLanes } from '@/app/_charts/prepareLanes'
import { lanesSummary, prepareWorkloadLanes } from '@/app/_screens/overview/prepareWorkloadLanes'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { workloadLanes } from '@/lib/query/workloads/lanes'
import { createDeriver } from '@/lib/workloads/deriver'
import { openTables } from '../../support/history/databaseTables'
import { testDatabase } from '../store/testDatabase'
import { change, deployment, isoOf, job, timeOf } from './testObjects'

const state = (revision: number, name: string, ready: number, deadline = false) =>
  change(revision, 'deployments', deployment(name, { generation: 1, replicas: 2, ready, deadline }), name)

/** A revision is one second. The range ends with the last change. */
async function lanesOf(limit: number, changes: ReturnType<typeof change>[], { hasRuns = true } = {}) {
  const { writer, reader, cluster, ownership, append, databaseUrl } = await testDatabase()
  await append(changes)
  const { signal } = new AbortController()
  await createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    cluster,
    writer,
    ownership: () => ownership,
    clock: systemClock,
    signal,
    log: () => {},
  }).catchUp()
  if (!hasRuns) {
    const tables = openTables(databaseUrl)
    tables.exec('UPDATE workload_step SET run = NULL, series = NULL')
    tables.close()
  }
  const end = Number(changes.at(-1).revision)
  const range = endpoints.workloadLanes.query.parse({ from: isoOf(1), to: isoOf(end), limit })
  return workloadLanes({ reader, nowMs: timeOf(end) }, { cluster: 'prod', ...range })
}

it('names new failures before old ones, running rollouts before finished ones, and merges the rest', async () => {
  const { items, others } = await lanesOf(4, [
    state(1, 'healthy', 2),
    state(2, 'old-failure', 0, true),
    state(3, 'finished', 1),
    state(4, 'slow', 1),
    state(5, 'also-finished', 1),
    state(6, 'finished', 2),
    state(7, 'also-finished', 2),
    state(8, 'new-failure', 0, true),
    state(9, 'just-started', 1),
    state(10, 'healthy-too', 2),
  ])
  expect(items.map(({ name, health }) => `${name} ${health}`)).toEqual([
    'new-failure Degraded',
    'old-failure Degraded',
    'slow Progressing',
    'just-started Progressing',
  ])
  expect(items[0].spans).toEqual([{ from: isoOf(8), to: isoOf(10), health: 'Degraded' }])
  expect(others).toEqual({
    count: 2,
    health: 'Healthy',
    spans: [{ from: isoOf(3), to: isoOf(7), health: 'Progressing' }],
  })
})

it('gives the ready and desired replicas at the end of a lane and under the pointer, and none after a deletion', async () => {
  const stuck = deployment('stuck', { generation: 2, replicas: 3, ready: 3, updated: 1 })
  const response = await lanesOf(4, [
    state(1, 'web', 2),
    state(2, 'preview', 1),
    state(3, 'web', 0),
    state(5, 'web', 1, true),
    change(6, 'deployments', stuck, 'stuck'),
    change(7, 'deployments', null, 'preview'),
    state(9, 'healthy', 2),
  ])
  const lanesIf = (isConfirmed: boolean) =>
    prepareWorkloadLanes('prod', response, { endMs: timeOf(9), isConfirmed, shared: '' })
  const { links, differing } = lanesIf(true)
  expect([...links.values()].map(({ end }) => end)).toEqual(['1 of 2 ready', '1 of 3 updated', 'deleted'])
  expect([2, 4, 10].map((at) => links.get('0').detailAt(timeOf(at)))).toEqual(['2 of 2 ready', '0 of 2 ready', null])
  expect([3, 8].map((at) => links.get('2').detailAt(timeOf(at)))).toEqual(['1 of 2 ready', null])
  expect(differing[1]).toMatch(/stuck Progressing, 3 of 3 ready, 1 updated$/)
  expect(lanesIf(false).links.get('0').end).toBe('Unknown')
})

it.each([7, 30, 90])('states and draws only the time that happened, over %i days', async (days) => {
  const seconds = days * 86_400
  const starts = Array.from({ length: 300 }, (_, at) => 100 + (at * seconds) / 300)
  const changes = [
    ...starts.flatMap((at) => [state(at, 'busy', 1), state(at + 30, 'busy', 2)]),
    ...[state(1, 'stuck', 0, true), state(3_601, 'stuck', 2)],
    ...[state(2, 'quiet', 1), state(3, 'quiet', 2)],
    ...[state(4, 'preview', 1), change(50_001, 'deployments', null, 'preview')],
    state(seconds + 1, 'new', 2),
  ]
  const response = await lanesOf(
    2,
    changes.sort((a, b) => a.atMs - b.atMs),
  )
  const { spans } = response.items[1]
  expect(spans.length).toBeLessThanOrEqual(101)
  expect(spans.reduce((sum, one) => sum + (one.totalMs ?? Date.parse(one.to) - Date.parse(one.from)), 0)).toBe(
    300 * 30_000,
  )

  const { states, order } = prepareWorkloadLanes('prod', response, {
    endMs: timeOf(seconds),
    isConfirmed: true,
    shared: '',
  })
  const [stuck, busy, others] = prepareLanes(states, order, { positionOf: (ms) => (ms - timeOf(1)) / seconds / 1000 })
  expect(stuck.segments.map((one) => [one.caption, fillOf(one, 800)])).toEqual([['Degraded 1 h', 1]])
  const filledPx = busy.segments.reduce((sum, one) => sum + Math.max(3, one.width * 800) * fillOf(one, 800), 0)
  expect(filledPx).toBeCloseTo((800 * 300 * 30) / seconds)
  expect(busy.segments[50]).toMatchObject({
    caption: '',
    label: expect.stringMatching(/Progressing for (90 s|1 min 30 s) of /),
  })
  expect(others.name).toBe('1 other, 1 past')
  expect(others.segments.map(({ caption }) => caption).join('')).toBe('')
})

it('does not state the duration of overlapping slow runs as that of one run', async () => {
  const day = 86_400
  const changes = [1, 2, 3].flatMap((nth) => [
    change(nth * day, 'jobs', job(`backup-${nth}`, nth * day), `backup-${nth}`),
    change((nth + 1.5) * day, 'jobs', null, `backup-${nth}`),
  ])
  const response = await lanesOf(
    1,
    changes.sort((a, b) => a.atMs - b.atMs),
  )
  const { states, order } = prepareWorkloadLanes('prod', response, {
    endMs: timeOf(5 * day),
    isConfirmed: true,
    shared: '',
  })
  const [{ segments }] = prepareLanes(states, order, { positionOf: (ms) => (ms - timeOf(0)) / (5_000 * day) })
  expect(segments).toMatchObject([{ caption: '', label: expect.stringContaining('at least one Progressing') }])
})

it('names a rollout before the deleted Jobs that an older version derived, but after a present failure', async () => {
  const changes = [
    change(1, 'jobs', job('backup-1', 1, 'Failed'), 'backup-1'),
    change(10, 'jobs', null, 'backup-1'),
    change(11, 'jobs', job('backup-2', 11, 'Failed'), 'backup-2'),
    ...[state(12, 'web', 1), state(13, 'web', 2)],
  ]
  const { items } = await lanesOf(3, changes, { hasRuns: false })
  expect(items.map(({ name }) => name)).toEqual(['backup-2', 'web', 'backup-1'])
})

it('names a failed run before the rollouts that have just started', async () => {
  const rollouts = ['a', 'b', 'c', 'd'].map((name, at) => state(2 + at, name, 1))
  const { items } = await lanesOf(4, [change(1, 'jobs', job('backup', 1, 'Failed'), 'backup'), ...rollouts])
  expect(items.map(({ name }) => name)).toEqual(['backup', 'a', 'b', 'c'])
})

it('ends the lane of a deleted failure as healthy only if the same work has succeeded', async () => {
  const failure = [change(1, 'jobs', job('backup-1', 1, 'Failed'), 'backup-1'), change(10, 'jobs', null, 'backup-1')]
  const healthAfter = async (last: ReturnType<typeof change>) => (await lanesOf(1, [...failure, last])).items[0].health
  expect(await healthAfter(change(20, 'jobs', job('backup-2', 20, 'Complete'), 'backup-2'))).toBe('Healthy')
  expect(await healthAfter(state(20, 'web', 2))).toBe('Degraded')
})

it('gives no all-clear above the lanes for a time or a workload that is unknown', async () => {
  const summaryOf = (response, isConfirmed: boolean) => {
    const { differing } = prepareWorkloadLanes('prod', response, { endMs: timeOf(2), isConfirmed, shared: '' })
    return lanesSummary(response, differing, { end: '10:00', isConfirmed, live: true })
  }
  const calm = await lanesOf(4, [state(1, 'web', 2), state(2, 'api', 2)])
  expect(summaryOf(calm, true)).toMatch(/^No recorded workload differed/)
  expect(summaryOf(calm, false)).toMatch(/^Unknown since 10:00/)
  const lost = { kind: 'Deployment', namespace: 'shop', name: 'web', health: 'Unknown', spans: [] }
  expect(summaryOf({ ...calm, items: [lost] }, true)).toBe('Now: shop/web Unknown')
})
