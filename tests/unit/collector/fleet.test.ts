// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { startMembers } from '@/lib/collector/members'
import { detectOverload } from '@/lib/collector/overload'
import { RenewalTracker } from '@/lib/collector/recording/renewalTracker'
import type { ClusterSettings } from '@/lib/config/settings'
import { healthOf } from '@/lib/contract'
import { untilSlotMs } from '@/lib/core/time/scheduler'
import type { LeaderChangeInput, SampleInput } from '@/lib/store'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { FakeClock } from '../../support/fakes/fakeClock'
import { statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'
import { leaseKey, leaseValue, writeOf } from '../../support/fakes/fakeWrites'

/** Watches three healthy members until they count as quiet. */
async function watching(settings: Partial<ClusterSettings> = {}, renewals?: RenewalTracker) {
  const world = threeMembers()
  const stored = { changes: [] as LeaderChangeInput[], samples: [] as SampleInput[], observedMs: 0, gaps: 0 }
  const collector = { slowdown: 1, fleetFactor: 1 }
  const watch = startMembers({
    settings: {
      ...clusterSettings([...'abc'].map(urlOf)),
      statusIntervalMs: 1_000,
      metricsIntervalMs: 5_000,
      ...settings,
    },
    cluster: { id: 1, name: 'test' },
    writer: {
      observeMembers: async (_cluster, _states, atMs, maxGapMs) => {
        if (stored.observedMs > 0 && atMs - stored.observedMs > maxGapMs) stored.gaps++
        stored.observedMs = atMs
      },
      newestLeader: async () => null,
      recordLeaderChange: async (_cluster, change) => void stored.changes.push(change),
      writeSamples: async (_cluster, _atMs, samples) => void stored.samples.push(...samples),
    },
    clock: world.clock,
    elapsedMs: world.clock.nowMs,
    transport: world,
    renewals,
    overload: {
      pollSlowdown: () => collector.slowdown,
      intervalFactor: () => Math.max(collector.slowdown, collector.fleetFactor),
    },
    log: () => undefined,
    onView: () => undefined,
  })
  onTestFinished(() => world.during(watch.stop(), 1_000))
  await world.clock.advance(35_500)
  return {
    world,
    watch,
    stored,
    collector,
    health: () => watch.view()?.members.map(healthOf).join(' '),
    report(leader: string, more: Parameters<typeof statusOf>[2]) {
      for (const id of 'abc') world.statuses.set(urlOf(id), statusOf(id, leader, more))
    },
    async callsIn(ms: number) {
      world.calls.length = 0
      await world.clock.advance(ms)
      return (verb: string) => world.calls.filter((call) => call.startsWith(verb)).length
    },
  }
}

describe('a quiet cluster', () => {
  it('gets one read per second and a full poll every five seconds, and stays observed', async () => {
    const { world, stored, callsIn, health } = await watching()
    const count = await callsIn(20_000)
    expect([count('Status'), count('read'), count('metrics')]).toEqual([12, 20, 12])
    expect(health()).toBe('healthy healthy healthy')
    expect(world.clock.nowMs() - stored.observedMs).toBeLessThan(2_000)
  })

  it('is polled at every interval if the interval is configured', async () => {
    const { callsIn } = await watching({ fixedIntervals: ['status'] })
    expect((await callsIn(20_000))('Status')).toBeGreaterThanOrEqual(60)
  })

  it.each([0, 1, 2, 3, 4])('loses no leader change that happens %i s after a full poll', async (seconds) => {
    const { world, watch, stored, report } = await watching()
    await world.clock.advance(seconds * 1_000)
    report('b', { raftTerm: 3n })
    await world.clock.advance(1_000)
    expect(watch.view()?.leader?.memberId).toBe('b')
    report('a', { raftTerm: 4n })
    await world.clock.advance(2_000)
    expect(stored.changes.map(({ term, toMemberId }) => `${term} ${toMemberId}`)).toEqual(['3 b', '4 a'])
    expect(stored.changes[0]?.leaderlessMs).toBeLessThanOrEqual(1_000)
  })

  it('does not revive a dead member when its last events are stored late', async () => {
    const { world, watch, health } = await watching()
    const receivedMs = world.clock.nowMs()
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(5_000)
    watch.noteActivity(urlOf('c'), receivedMs)
    await world.clock.advance(1_000)
    expect(health()).toBe('healthy healthy unhealthy')
  })

  it('shows a write within a second, and a failed follower within four', async () => {
    const { world, watch, report, health } = await watching()
    report('a', { revision: 11n })
    await world.clock.advance(1_000)
    expect(watch.headRevision()).toBe(11n)
    await world.clock.advance(3_000)
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(4_000)
    expect(health()).toBe('healthy healthy unhealthy')
  })
})

/** Watches a cluster that has renewed one Lease per second for some time. */
async function renewing() {
  const renewals = new RenewalTracker([])
  const watched = await watching({}, renewals)
  const { world } = watched
  /** `ahead` adds revisions to single members. */
  const cluster = { revision: 10n, isWatched: true, ahead: {} as Record<string, bigint>, status: {}, leader: 'a' }
  async function write(seconds: number, key = leaseKey) {
    world.calls.length = 0
    for (let second = 0; second < seconds; second++) {
      cluster.revision++
      if (cluster.isWatched) renewals.note(writeOf(cluster.revision, key, leaseValue()))
      for (const id of [...'abc'].filter((one) => world.statuses.has(urlOf(one)))) {
        const [revision, index] = [cluster.revision + (cluster.ahead[id] ?? 0n), 2n * cluster.revision]
        const status = { revision, raftIndex: index, raftAppliedIndex: index, ...cluster.status }
        world.statuses.set(urlOf(id), statusOf(id, cluster.leader, status))
      }
      await world.clock.advance(1_000)
    }
    return (verb: string) => world.calls.filter((call) => call.startsWith(verb)).length
  }
  await write(20)
  return { ...watched, cluster, write }
}

describe('a cluster that only renews Leases', () => {
  it('gets the calls of a cluster without writes', async () => {
    const count = await (await renewing()).write(20)
    expect([count('Status'), count('read')]).toEqual([12, 20])
  })

  it('is polled every second while anything else is written', async () => {
    const count = await (await renewing()).write(20, '/registry/pods/default/web')
    expect(count('Status')).toBeGreaterThanOrEqual(60)
  })

  it('shows the revisions that a stalled watch misses within a second', async () => {
    const { cluster, watch, write } = await renewing()
    cluster.isWatched = false
    await write(1)
    expect(watch.headRevision()).toBe(cluster.revision)
  })

  it('shows a leader change within a second, and a failed follower within four', async () => {
    const { cluster, world, watch, health, write } = await renewing()
    world.statuses.delete(urlOf('c'))
    await write(4)
    expect(health()).toBe('healthy healthy unhealthy')
    const other = await renewing()
    Object.assign(other.cluster, { leader: 'b', status: { raftTerm: 3n } })
    await other.write(1)
    expect([watch.view()?.leader?.memberId, other.watch.view()?.leader?.memberId]).toEqual([cluster.leader, 'b'])
  })

  it.each([0, 4, 9])('shows an alarm that stops its writes %i s after a full poll of a fleet', async (seconds) => {
    const { cluster, collector, world, watch, report, write } = await renewing()
    collector.fleetFactor = 3
    await write(15 + seconds)
    report('a', { revision: cluster.revision, errors: ['memberID:1 alarm:NOSPACE '] })
    await world.clock.advance(2_000)
    expect(watch.view()?.alarms).toMatchObject([{ type: 'NOSPACE' }])
  })

  it.each([1n, -1n])('finds a member whose revision differs by %i', async (difference) => {
    const { cluster, watch, write } = await renewing()
    cluster.ahead.c = difference
    await write(15)
    expect(watch.view()?.members.map(({ agrees }) => agrees === false)).toEqual([false, false, true])
  })
})

describe('a quiet cluster in a fleet', () => {
  it('gets one read per second, a full poll and a scrape every 15 seconds, and stays observed', async () => {
    const { collector, stored, callsIn, health } = await watching()
    collector.fleetFactor = 3
    await callsIn(5_000)
    const count = await callsIn(60_000)
    expect([count('Status'), count('read'), count('metrics')]).toEqual([12, 60, 12])
    expect(health()).toBe('healthy healthy healthy')
    expect(stored.gaps).toBe(0)
  })

  it('keeps its leader and healthy members if a full poll is a second late', async () => {
    const { world, watch, collector, health } = await watching()
    collector.fleetFactor = 3
    for (const id of 'abc') world.delaysMs.set(urlOf(id), 1_500)
    const seen = new Set<string>()
    for (let tick = 0; tick < 100; tick++) {
      await world.clock.advance(200)
      seen.add(`${watch.view()?.leader?.memberId} ${health()}`)
    }
    expect([...seen]).toEqual(['a healthy healthy healthy'])
  })

  it.each([0, 4, 9, 14])('shows a leader change %i s after a full poll within a second', async (seconds) => {
    const { world, watch, collector, report } = await watching()
    collector.fleetFactor = 3
    await world.clock.advance(seconds * 1_000)
    report('b', { raftTerm: 3n })
    await world.clock.advance(1_000)
    expect(watch.view()?.leader?.memberId).toBe('b')
  })
})

describe('an overloaded collector', () => {
  it('leaves no gap in the member timeline when its polls are slow', async () => {
    const { world, collector, stored } = await watching()
    collector.slowdown = 4
    for (const id of 'abc') world.delaysMs.set(urlOf(id), 6_000)
    await world.clock.advance(60_000)
    expect(stored.gaps).toBe(0)
    expect(world.clock.nowMs() - stored.observedMs).toBeLessThanOrEqual(20_000)
  })

  it('lengthens the default intervals, but not the configured ones', async () => {
    const { collector, callsIn } = await watching({ fixedIntervals: ['status'] })
    collector.slowdown = 4
    await callsIn(5_000)
    const count = await callsIn(40_000)
    expect(count('metrics')).toBe(6)
    expect(count('Status')).toBeGreaterThanOrEqual(120)
  })

  it.each([
    [1, true],
    [2, false],
  ])('with a slowdown of %i, counts responses that take 8 s as member failures: %s', async (slowdown, isBlamed) => {
    const { world, stored, collector } = await watching()
    collector.slowdown = slowdown
    for (const id of 'abc') for (const delays of [world.delaysMs, world.readLatenciesMs]) delays.set(urlOf(id), 8_000)
    await world.clock.advance(60_000)
    const has = (name: string, isBad: (value: number) => boolean) =>
      stored.samples.some(({ metric, value }) => metric === name && isBad(value))
    expect(has('up', (value) => value === 0)).toBe(isBlamed)
    expect(has('etcdscope_has_quorum', (value) => value === 0)).toBe(isBlamed)
    expect(has('etcdscope_read_probe_failures_total', (value) => value > 0)).toBe(isBlamed)
    expect(stored.changes).toEqual([])
  })

  it.each([
    [1, true],
    [2, false],
  ])(
    'with a slowdown of %i, stores a slow Status call as the latency of its member: %s',
    async (slowdown, isStored) => {
      const { world, stored, collector } = await watching({ fixedIntervals: ['status'] })
      collector.slowdown = slowdown
      world.delaysMs.set(urlOf('b'), 500)
      await world.clock.advance(30_000)
      const latencies = stored.samples.filter(({ metric }) => metric === 'etcdscope_status_latency_seconds')
      expect(latencies.some(({ value }) => value >= 0.5)).toBe(isStored)
    },
  )

  it('still reports a member that refuses connections', async () => {
    const { world, collector, health } = await watching()
    collector.slowdown = 4
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(15_000)
    expect(health()).toBe('healthy healthy unhealthy')
  })
})

describe('overload detection', () => {
  function detecting() {
    const clock = new FakeClock()
    const timers = { lateMs: 0 }
    const logged: string[] = []
    const late = {
      nowMs: clock.nowMs,
      sleep: (ms: number, signal?: AbortSignal) => clock.sleep(ms + timers.lateMs, signal),
    }
    const overload = detectOverload(late, (message) => logged.push(message))
    const abort = new AbortController()
    void overload.run(abort.signal)
    onTestFinished(() => abort.abort())
    return { clock, timers, overload, logged }
  }

  it('slows down in steps while timers are late, and recovers in steps', async () => {
    const { clock, timers, overload, logged } = detecting()
    const slowdowns: number[] = []
    for (const [lateMs, forMs] of [
      [300, 30_000],
      [1_000, 6_000],
      [1_000, 60_000],
      [0, 70_000],
      [0, 60_000],
    ]) {
      timers.lateMs = lateMs
      await clock.advance(forMs)
      slowdowns.push(overload.slowdown())
    }
    expect(slowdowns).toEqual([1, 2, 4, 2, 1])
    expect(logged.at(-1)).toBe('the collector is no longer overloaded')
  })

  it('does not count a single pause of the process', async () => {
    const { clock, timers, overload } = detecting()
    timers.lateMs = 20_000
    await clock.advance(600)
    timers.lateMs = 0
    await clock.advance(25_000)
    expect(overload.slowdown()).toBe(1)
  })

  it('counts a slow status write before the status becomes stale, but does not slow the polls for it', async () => {
    const { clock, overload } = detecting()
    void overload.timed(() => clock.sleep(4_000))
    await clock.advance(3_000)
    expect([overload.slowdown(), overload.intervalFactor(), overload.pollSlowdown()]).toEqual([2, 2, 1])
  })
})

it('spreads twenty consecutive clusters evenly over an interval, and then keeps the interval', () => {
  const startedMs = 1_000_123
  const nextMs = Array.from({ length: 20 }, (_, slot) => startedMs + untilSlotMs(startedMs, 5_000, slot))
  expect(new Set(nextMs.map((atMs) => atMs % 5_000)).size).toBe(20)
  expect(nextMs.map((atMs, slot) => untilSlotMs(atMs + 30, 5_000, slot))).toEqual(Array(20).fill(4_970))
})
