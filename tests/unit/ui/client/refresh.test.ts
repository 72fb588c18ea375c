import { describe, expect, it } from 'vitest'
import { mergeFrames, planRefresh, type ReceivedFrame, type WatchedQuery } from '@/app/_client/live/refresh'
import { apiQuery } from '@/app/_client/useApi'
import type { ChangedFrame } from '@/lib/contract'

const frame = (topic: ChangedFrame['topic'], cluster: string, cursor = '1', order = 1): ReceivedFrame => ({
  topic,
  cluster,
  cursor,
  order,
})
const query = (key: readonly unknown[], more: Partial<WatchedQuery> = {}): WatchedQuery => ({
  key,
  topics: [],
  everyMs: 0,
  updatedAtMs: 0,
  lastFetchOrder: 0,
  fetching: false,
  ...more,
})

describe('refresh on a change event', () => {
  const list = query(['changes', 'a', 'list'])
  const otherCluster = query(['changes', 'b', 'list'])
  const clusters = query(['state', '*', 'clusters'], { topics: ['leader'] })
  const historical = query(['moment', 'a', 'revision', 1])
  const all = [list, otherCluster, clusters, historical]

  it.each([
    ['queries with the same topic and cluster', frame('changes', 'a'), [list]],
    ['all-cluster queries that subscribe to an extra topic', frame('leader', 'b'), [clusters]],
    ['all-cluster queries when the state of any cluster changes', frame('state', 'b'), [clusters]],
    ['nothing for an unrelated topic', frame('metrics', 'a'), []],
  ])('refreshes %s', (_, changed, expected) => {
    expect(planRefresh([changed], all, 1000).now).toEqual(expected)
  })

  it('refreshes a query of several clusters for each of them', () => {
    const several = query(['changes', ['a', 'b'], 'allChanges'])
    const refreshed = ['a', 'b', 'c'].map((name) => planRefresh([frame('changes', name)], [several], 1000).now)
    expect(refreshed).toEqual([[several], [several], []])
  })
})

describe('throttled query', () => {
  const heavy = query(['changes', 'a', 'activity'], { everyMs: 1000, updatedAtMs: 5000 })

  it('runs immediately once its interval has passed', () => {
    expect(planRefresh([frame('changes', 'a')], [heavy], 6000)).toEqual({ now: [heavy], laterMs: null })
  })

  it('waits for the rest of its interval', () => {
    const changed = frame('changes', 'a')
    expect(planRefresh([changed], [heavy], 5400)).toEqual({ now: [], laterMs: 600 })
  })

  it('waits while a fetch is in flight', () => {
    const changed = frame('changes', 'a')
    const plan = planRefresh([changed], [query(['changes', 'a', 'list'], { fetching: true })], 5400)
    expect(plan.now).toEqual([])
    expect(plan.laterMs).not.toBeNull()
  })

  it('applies a longer interval only to the topic that is throttled', () => {
    const lanes = query(['members', 'a', 'states'], {
      topics: ['metrics'],
      everyMsByTopic: { metrics: 60_000 },
      updatedAtMs: 5000,
    })
    const metrics = frame('metrics', 'a')
    const leader = frame('members', 'a')
    expect(planRefresh([metrics], [lanes], 10_000)).toEqual({ now: [], laterMs: 50_000 })
    expect(planRefresh([metrics, leader], [lanes], 10_000)).toEqual({ now: [lanes], laterMs: null })
  })

  it('is due at the same time in tabs that last read it at different times', () => {
    const laterMsOf = (updatedAtMs: number) =>
      planRefresh([frame('changes', 'a')], [{ ...heavy, updatedAtMs }], 5800).laterMs
    expect([5000, 5300, 5799].map(laterMsOf)).toEqual([200, 200, 200])
  })

  it('does not delay an unthrottled query', () => {
    const cheap = query(['changes', 'a', 'list'])
    expect(planRefresh([frame('changes', 'a')], [heavy, cheap], 5400).now).toEqual([cheap])
  })

  it('skips queries that were requested after the event', () => {
    const changed = frame('changes', 'a', '1', 7)
    const requestedLater = { lastFetchOrder: 8 }
    const cheap = query(['changes', 'a', 'list'], requestedLater)
    expect(planRefresh([changed], [{ ...heavy, ...requestedLater }, cheap], 5400)).toEqual({
      now: [],
      laterMs: null,
    })
    // This request started before the event arrived, so its response may not include the change.
    expect(planRefresh([changed], [{ ...cheap, lastFetchOrder: 6 }], 5400).now).toHaveLength(1)
  })
})

it('keeps only the newest event per topic and cluster', () => {
  const merged = mergeFrames([frame('changes', 'a', '1'), frame('leader', 'a'), frame('changes', 'a', '2')])
  expect(merged).toEqual([frame('changes', 'a', '2'), frame('leader', 'a')])
})

it.each([
  ['ledger', { from: '-5m', to: 'now' }, 2_000],
  ['ledger', { from: '-6h', to: 'now' }, 24_000],
  ['ledger', { from: '-90d', to: 'now' }, 60_000],
  ['ledger', { from: '1000000', to: '10000000' }, 10_000],
  ['growth', { from: '2026-01-01T00:00:00Z', to: '2026-01-01T10:00:00Z' }, 40_000],
  ['workloads', { from: '-90d' }, 10_000],
  ['workloadSummary', { from: '-90d', to: 'now' }, 10_000],
  ['workload', { from: '-90d', to: 'now' }, 1_000],
])('refreshes %s for %j every %i ms, because only sums wait for a pixel', (name, range, everyMs) => {
  expect(apiQuery(name, { cluster: 'a', ...range }).meta.everyMs).toBe(everyMs)
})
