import { describe, expect, it } from 'vitest'
import { statusSamples } from '@/lib/collector/members/metrics/statusSamples'
import { MemberRoutes } from '@/lib/collector/members/polling/memberRoutes'
import { StatusPoller } from '@/lib/collector/members/polling/statusPoller'
import { VitalsTracker } from '@/lib/collector/members/polling/vitals'
import { AppError } from '@/lib/core/errors'
import { type FakeMembers, listedAs, statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'

function pollerOf(world: FakeMembers, ...endpoints: string[]) {
  const { timing, clock } = world
  const poller = new StatusPoller({
    routes: new MemberRoutes(endpoints, world),
    vitals: new VitalsTracker(world, [], clock),
    timing,
    responseTimeoutMs: null,
    pausedAfterMs: () => 10_000,
    resumed: null,
  })
  return { poll: (withRead = true) => world.during(poller.poll(withRead)) }
}

describe('StatusPoller', () => {
  it('discovers all members from one endpoint, sorted by name', async () => {
    const world = threeMembers()
    const poller = pollerOf(world, urlOf('a'))
    await poller.poll()
    const { observed, leader, read } = await poller.poll()
    expect(observed.members.map((m) => [m.name, m.status !== null])).toEqual([
      ['m-a', true],
      ['m-b', true],
      ['m-c', true],
    ])
    expect(leader).toMatchObject({ name: 'm-a', isLeading: true })
    expect(read).toMatchObject({ ok: true, memberId: 'a' })
  })

  it('waits only once for a hanging member, and marks it down after a few seconds', async () => {
    const world = threeMembers()
    const { clock } = world
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    world.statuses.set(urlOf('c'), 'hangs')
    const before = clock.nowMs()
    const { observed, leader } = await poller.poll()
    expect(clock.nowMs() - before).toBe(800)
    expect(observed.members[2]).toMatchObject({ liveness: 'awaited', healthy: true, error: null })
    expect(leader?.isLeading).toBe(true)
    await clock.advance(1_300)
    const again = clock.nowMs()
    const later = await poller.poll()
    expect(clock.nowMs() - again).toBeLessThanOrEqual(50)
    const error = 'http://c:2379 did not respond within 2.1 s'
    expect(later.observed.members[2]).toMatchObject({ liveness: 'silent', healthy: false, status: null, error })
    expect(later.stateUpdates[0]).toMatchObject({ atMs: before, states: [{ memberId: 'c', state: 'down' }] })
  })

  it.each([
    ['the transfer dropped one read', 0, [5_000], 'transfer'],
    ['Status was as slow as the read', 600, [700, 700], 'transfer'],
    ['every read stalled', 0, [5_000, 5_000], 'timeout'],
  ])('classifies a leader change after a poll in which %s', async (_name, statusMs, readDelaysMs, transition) => {
    const world = threeMembers()
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    await poller.poll()
    world.readDelaysMs = readDelaysMs
    world.delaysMs.set(urlOf('b'), statusMs)
    await poller.poll()
    world.delaysMs.clear()
    for (const id of ['a', 'b', 'c']) world.statuses.set(urlOf(id), statusOf(id, 'b', { raftTerm: 3n }))
    await poller.poll()
    expect((await poller.poll()).changes).toMatchObject([{ transition }])
  })

  it('resets without a leader change when a different cluster responds', async () => {
    const world = threeMembers()
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    world.list = ['x', 'y'].map((id) => listedAs(id))
    world.statuses.set(urlOf('a'), statusOf('x', 'x', { raftTerm: 7n, clusterId: 'c2' }))
    world.statuses.set(urlOf('b'), statusOf('y', 'x', { raftTerm: 7n, clusterId: 'c2' }))
    world.statuses.delete(urlOf('c'))
    const { observed, changes, leader } = await poller.poll()
    expect(observed.clusterId).toBe('c2')
    expect(observed.members.map((m) => m.name)).toEqual(['m-x', 'm-y'])
    expect(changes).toEqual([])
    expect(leader).toMatchObject({ name: 'm-x', isLeading: true })
  })

  it('refreshes the member list every two seconds, and immediately for an unknown member', async () => {
    const world = threeMembers()
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    for (let i = 0; i < 9; i++) {
      await poller.poll()
      await world.clock.advance(1_000)
    }
    const listRequests = () => world.calls.filter((call) => call.startsWith('MemberList')).length
    expect(listRequests()).toBe(5)
    world.list = ['a', 'b', 'd'].map((id) => listedAs(id))
    world.statuses.set(urlOf('c'), statusOf('d', 'a'))
    const { observed } = await poller.poll()
    expect(listRequests()).toBe(6)
    expect(observed.members.map((m) => m.name)).toEqual(['m-a', 'm-b', 'm-d'])
  })

  it('marks the cluster unhealthy after two failed reads, and sends the reads to different members', async () => {
    const world = threeMembers()
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    expect((await poller.poll()).read?.ok).toBe(true)
    world.readError = new AppError('UNREACHABLE', 'no quorum')
    expect((await poller.poll()).read?.ok).toBe(true)
    const readers = new Set<string | undefined>()
    for (let i = 0; i < 4; i++) {
      const { read } = await poller.poll()
      expect(read).toMatchObject({ ok: false, error: 'no quorum' })
      readers.add(read?.memberId)
    }
    expect(readers.size).toBeGreaterThan(1)
    world.readError = new AppError('PERMISSION_DENIED', 'may not read')
    expect((await poller.poll()).read?.ok).toBe(true)
  })

  it('sends only Status to a learner', async () => {
    const world = threeMembers()
    world.list = [listedAs('a'), listedAs('b'), listedAs('c', true)]
    world.statuses.set(urlOf('c'), statusOf('c', 'a', { isLearner: true }))
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    world.readError = new AppError('UNREACHABLE', 'no quorum')
    for (let i = 0; i < 15; i++) {
      await poller.poll()
      await world.clock.advance(1_000)
    }
    expect(new Set(world.calls.filter((call) => call.endsWith(urlOf('c'))))).toEqual(new Set(['Status http://c:2379']))
  })
})

describe('statusSamples', () => {
  it('reports up, term, lag and latency, and only up = 0 for a member that is down', async () => {
    const world = threeMembers()
    world.statuses.set(urlOf('b'), statusOf('b', 'a', { raftAppliedIndex: 15n }))
    const poller = pollerOf(world, urlOf('a'), urlOf('b'), urlOf('c'))
    await poller.poll()
    world.statuses.delete(urlOf('c'))
    const printedNow = async () => {
      const { observed } = await poller.poll()
      return statusSamples(observed.members).map((s) => `${s.labels.member} ${s.metric} ${s.value}`)
    }
    // The first missed poll produces no sample.
    expect((await printedNow()).filter((line) => line.startsWith('m-c'))).toEqual([])
    const printed = await printedNow()
    expect(printed).toContain('m-a up 1')
    expect(printed).toContain('m-b etcdscope_raft_lag_entries 5')
    expect(printed).toContain('m-a etcdscope_raft_lag_entries 0')
    expect(printed.filter((line) => line.startsWith('m-c'))).toEqual(['m-c up 0'])
  })
})
