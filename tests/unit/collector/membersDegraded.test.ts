// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { startMembers } from '@/lib/collector/members'
import { clockOffset } from '@/lib/collector/members/metrics/derivedSeries'
import {
  healthOf,
  memberListDeniedMessage,
  quorumOf,
  readFailuresMetric,
  readLatencyMetric,
  roleOf,
} from '@/lib/contract'
import type { LeaderChangeInput, SampleInput } from '@/lib/store'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { type FakeMembers, metricsOf, statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'

/** Watches the members that are given as endpoints, and lets the first polls pass. */
async function watching(world: FakeMembers = threeMembers(), configured = 'abc') {
  const samples: SampleInput[] = []
  const changes: LeaderChangeInput[] = []
  const watch = startMembers({
    settings: clusterSettings([...configured].map(urlOf)),
    cluster: { id: 1, name: 'test' },
    writer: {
      observeMembers: async () => undefined,
      newestLeader: async () => null,
      recordLeaderChange: async (_cluster, change) => void changes.push(change),
      writeSamples: async (_cluster, _atMs, written) => void samples.push(...written),
    },
    clock: world.clock,
    elapsedMs: world.clock.nowMs,
    transport: world,
    log: () => undefined,
    onView: () => undefined,
  })
  onTestFinished(() => world.during(watch.stop()))
  await world.clock.advance(15_000)
  const members = () => watch.view()?.members ?? []
  const values = (metric: string, id?: string) =>
    samples.flatMap((one) => (one.metric === metric && one.labels.member_id === id ? [one.value] : []))
  return { world, watch, changes, members, values, health: () => members().map(healthOf).join(' ') }
}

it('marks only the member with slow reads as degraded, until they are fast again', async () => {
  const { world, members, health, values } = await watching()
  world.readLatenciesMs.set(urlOf('c'), 1_600)
  await world.clock.advance(15_000)
  expect(health()).toBe('healthy healthy degraded')
  expect(members()[2]).toMatchObject({ healthy: true, degraded: 'Reads take 1.6 s', readLatencyMs: 1_600 })
  expect(quorumOf(members(), true)).toMatchObject({ state: 'available', healthy: 3, tolerates: 1 })
  expect([...'abc'].map((id) => values(readLatencyMetric, id).at(-1))).toEqual([0, 0, 1.6])
  world.readLatenciesMs.clear()
  await world.clock.advance(6_000)
  expect(health()).toBe('healthy healthy healthy')
})

it('tolerates one failed read, and marks a member as degraded after the second', async () => {
  const { world, members, health, values } = await watching()
  world.readLatenciesMs.set(urlOf('b'), 60_000)
  await world.clock.advance(5_000)
  expect(health()).toBe('healthy healthy healthy')
  await world.clock.advance(3_000)
  expect(members()[1]?.degraded).toBe('2 of the last 6 reads failed')
  await world.clock.advance(5_000)
  expect(values(readFailuresMetric, 'b')).toContain(1)
  expect(new Set(values(readFailuresMetric, 'c'))).toEqual(new Set([0]))
})

it('does not mark a member as degraded because of network latency alone', async () => {
  const world = threeMembers()
  world.delaysMs.set(urlOf('c'), 300)
  world.readLatenciesMs.set(urlOf('c'), 350)
  expect((await watching(world)).health()).toBe('healthy healthy healthy')
})

it('does not blame a member for the time in which etcdscope was paused', async () => {
  const { world, health, values } = await watching()
  world.readLatenciesMs.set(urlOf('c'), 20)
  for (let pause = 0; pause < 30; pause++) {
    await world.clock.advance(10)
    world.clock.skipTime(900)
  }
  await world.clock.advance(100)
  expect(health()).toBe('healthy healthy healthy')
  expect(Math.max(...values(readLatencyMetric, 'c'))).toBeLessThan(0.1)
})

it('reads through an idle follower every two seconds', async () => {
  const { world } = await watching()
  world.calls.length = 0
  await world.clock.advance(10_000)
  expect(world.calls.filter((call) => call === `read ${urlOf('b')}`)).toHaveLength(5)
})

it('marks a member as degraded from its third restart', async () => {
  const { world, members } = await watching()
  const reasons = []
  for (const start of [100, 200, 201, 300, 400]) {
    world.metrics.set(urlOf('b'), metricsOf('b', { etcd_server_has_leader: 1, process_start_time_seconds: start }))
    await world.clock.advance(7_000)
    reasons.push(members()[1]?.degraded)
  }
  expect(reasons).toEqual([null, null, null, null, 'Restarted 3 times in 15 minutes'])
  await world.clock.advance(15 * 60_000)
  expect(members()[1]?.degraded).toBeNull()
})

it('marks a member as degraded between its outages while it flaps', async () => {
  const { world, members } = await watching()
  const status = world.statuses.get(urlOf('c'))
  world.metrics.delete(urlOf('c'))
  for (let outage = 0; outage < 3; outage++) {
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(5_000)
    world.statuses.set(urlOf('c'), status)
    await world.clock.advance(7_000)
  }
  expect(members()[2]?.degraded).toBe('Stopped responding 3 times in 2 minutes')
  await world.clock.advance(120_000)
  expect(members()[2]?.degraded).toBeNull()
})

it('confirms the quorum while reads are slow, but not once they fail', async () => {
  const { world, watch } = await watching()
  for (const id of 'abc') world.readLatenciesMs.set(urlOf(id), 1_600)
  await world.clock.advance(15_000)
  expect(watch.view()).toMatchObject({ healthy: true, error: null })
  for (const id of 'abc') world.readLatenciesMs.set(urlOf(id), 60_000)
  await world.clock.advance(8_000)
  expect(watch.view()).toMatchObject({ healthy: false, error: expect.stringMatching(/^Linearizable reads fail/) })
})

it('reports no latency for a member that is blocked by defragmentation', async () => {
  const { world, members } = await watching()
  world.metrics.set(urlOf('b'), metricsOf('b', { etcd_server_has_leader: 1, etcd_disk_defrag_inflight: 1 }))
  world.statuses.set(urlOf('b'), 'hangs')
  await world.clock.advance(4_000)
  for (let poll = 0; poll < 6; poll++) {
    await world.clock.advance(1_000)
    expect(members()[1]).toMatchObject({ degraded: 'Busy with defragmentation', latencyMs: null, readLatencyMs: null })
  }
})

it('gives a member without a leader the role "no leader" instead of "follower"', async () => {
  const { world, members } = await watching()
  world.statuses.set(urlOf('b'), statusOf('b', null))
  world.statuses.delete(urlOf('c'))
  await world.clock.advance(5_000)
  expect(members().map((member) => roleOf(member, true))).toEqual(['leader', 'no leader', 'down'])
})

it.each([0, 700, 1_400, 2_100, 2_800])(
  'dates an election within a poll interval while the old leader is slow (%i ms)',
  async (offsetMs) => {
    const { world, changes } = await watching()
    world.delaysMs.set(urlOf('a'), 1_900)
    world.readLatenciesMs.set(urlOf('a'), 4_000)
    await world.clock.advance(15_000 + offsetMs)
    const electedMs = world.clock.nowMs()
    for (const id of 'abc') world.statuses.set(urlOf(id), statusOf(id, 'c', { raftTerm: 3n }))
    await world.clock.advance(10_000)
    expect(changes).toMatchObject([{ toMemberId: 'c' }])
    expect((changes[0]?.atMs ?? 0) - electedMs).toBeLessThanOrEqual(1_000)
    expect(changes[0]?.atMs).toBeGreaterThanOrEqual(electedMs)
  },
)

it.each([
  { delayMs: 0, transition: 'transfer' },
  { delayMs: 700, transition: 'inconclusive' },
])('calls a change $transition if the old leader responds after $delayMs ms', async ({ delayMs, transition }) => {
  const { world, changes } = await watching()
  world.delaysMs.set(urlOf('a'), delayMs)
  world.readLatenciesMs.set(urlOf('a'), delayMs)
  for (const id of 'abc') world.statuses.set(urlOf(id), statusOf(id, 'c', { raftTerm: 3n }))
  await world.clock.advance(5_000)
  expect(changes).toMatchObject([{ toMemberId: 'c', transition }])
})

it('reports a denied member list, and stores no member count until it is granted', async () => {
  const world = threeMembers()
  world.deniesMemberList = true
  const { watch, values } = await watching(world, 'b')
  expect(watch.view()?.restrictions).toEqual([
    {
      what: memberListDeniedMessage,
      remedy: 'env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http://b:2379 user grant-role USER root',
    },
  ])
  expect([...values('etcdscope_members'), ...values('etcdscope_failures_tolerated')]).toEqual([])
  world.deniesMemberList = false
  await world.clock.advance(70_000)
  expect(watch.view()?.restrictions).toEqual([])
  expect(values('etcdscope_members').at(-1)).toBe(3)
})

it.each([
  { dateMs: 10_000, sentMs: 10_900, receivedMs: 10_950, seconds: 0 },
  { dateMs: 11_000, sentMs: 10_000, receivedMs: 13_000, seconds: 0 },
  { dateMs: 15_000, sentMs: 10_000, receivedMs: 10_100, seconds: 4.9 },
  { dateMs: 5_000, sentMs: 10_000, receivedMs: 10_100, seconds: -4 },
])('derives a clock offset of $seconds s from the Date header', ({ dateMs, sentMs, receivedMs, seconds }) => {
  expect(clockOffset(dateMs, sentMs, receivedMs).series).toEqual([{ labels: {}, value: seconds }])
})

it('does not date the last known revision by a poll that no member answered', async () => {
  const { world, watch } = await watching()
  const [statuses, cutMs] = [[...world.statuses], world.clock.nowMs()]
  for (const [endpoint] of statuses) world.statuses.set(endpoint, 'hangs')
  world.metrics.clear()
  const timesMs = []
  for (let step = 0; step < 100; step++) {
    await world.clock.advance(100)
    if (watch.headRevision() !== null) timesMs.push(watch.polledMs())
  }
  expect(timesMs).not.toEqual([])
  expect(Math.max(...timesMs)).toBeLessThanOrEqual(cutMs)
  for (const [endpoint, status] of statuses) world.statuses.set(endpoint, status)
  await world.clock.advance(30_000)
  expect(watch.polledMs()).toBeGreaterThan(cutMs + 10_000)
})
