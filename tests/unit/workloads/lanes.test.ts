import { expect, it } from 'vitest'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { workloadLanes } from '@/lib/query/workloads/lanes'
import { createDeriver } from '@/lib/workloads/deriver'
import { testDatabase } from '../store/testDatabase'
import { change, deployment, isoOf, timeOf } from './testObjects'

it('names new failures before old ones, running rollouts before finished ones, and merges the rest', async () => {
  const { writer, reader, cluster, ownership, append } = await testDatabase()
  const state = (revision: number, name: string, ready: number, deadline = false) =>
    change(revision, 'deployments', deployment(name, { generation: 1, replicas: 2, ready, deadline }), name)
  await append([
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
  const { signal } = new AbortController()
  await createDeriver({
    cluster,
    writer,
    ownership: () => ownership,
    clock: systemClock,
    signal,
    log: () => {},
  }).catchUp()
  const range = endpoints.workloadLanes.query.parse({ from: isoOf(1), to: isoOf(10), limit: 4 })
  const { items, others } = await workloadLanes({ reader, nowMs: timeOf(10) }, { cluster: 'prod', ...range })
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
