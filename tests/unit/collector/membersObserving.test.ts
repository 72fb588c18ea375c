// @module-tag slow

import { describe, expect, it } from 'vitest'
import { Membership } from '@/lib/collector/etcd/membership'
import { type MemberWatch, startMembers } from '@/lib/collector/members'
import type { ClusterSettings } from '@/lib/config/settings'
import { AppError } from '@/lib/core/errors'
import { type FakeMembers, listedAs, metricsOf, statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'
import { createFakeWriter } from '../../support/fakes/fakeWriter'

/** Starts a complete member watch on a fake clock, with accessors for what it records. */
function watchOf(world: FakeMembers, settings: Partial<ClusterSettings> = {}, membership?: Membership) {
  const writer = createFakeWriter()
  const logs: string[] = []
  const watch: MemberWatch = startMembers({
    settings: {
      name: 'test',
      endpoints: ['a', 'b', 'c'].map(urlOf),
      tls: null,
      auth: { user: 'watcher', password: 'x' },
      metricsUrls: [],
      statusIntervalMs: 1_000,
      metricsIntervalMs: 5_000,
      hashIntervalMs: 3_600_000,
      kubernetesPrefixes: [],
      demo: false,
      ...settings,
    },
    cluster: { id: 1, name: 'test' },
    writer,
    clock: world.clock,
    elapsedMs: world.clock.nowMs,
    transport: world,
    membership,
    log: (message) => logs.push(message),
    onView: () => undefined,
  })
  const samples = (metric: string) =>
    writer.samples.flatMap(({ samples: observer }) => observer.filter((sample) => sample.metric === metric))
  return {
    writer,
    logs,
    view: () => watch.view(),
    member: (id: string) => watch.view()?.members.find((m) => m.id === id),
    samples,
    /** The sequence of distinct states that were stored for a member. */
    lane: (id: string) => {
      const states = writer.polls.flatMap((look) => look.states.filter((s) => s.memberId === id).map((s) => s.state))
      return states.filter((state, at) => state !== states[at - 1])
    },
    ups: (id: string) => [...new Set(samples('up').flatMap((s) => (s.labels.member_id === id ? s.value : [])))],
    stop: () => world.during(watch.stop()),
  }
}

const memberIds = ['a', 'b', 'c']

describe('polling live members', () => {
  it('marks no member down and no leader change after a collector stall, and stores the stall', async () => {
    const world = threeMembers()
    for (const id of memberIds) world.delaysMs.set(urlOf(id), 20)
    const observer = watchOf(world)
    await world.clock.advance(10_000)
    for (const pauseMs of [1_500, 4_000, 90_000, 3_600_000]) {
      world.clock.skipTime(pauseMs)
      await world.clock.advance(7_000)
    }
    for (const id of memberIds) {
      expect(observer.lane(id)).toEqual([id === 'a' ? 'leader' : 'follower'])
      expect(observer.ups(id)).toEqual([1])
    }
    expect(observer.writer.changes).toEqual([])
    expect(observer.view()).toMatchObject({ healthy: true, error: null, leader: { memberId: 'a' } })
    const seconds = observer.samples('etcdscope_standstill_seconds').map((sample) => Math.round(sample.value))
    expect(seconds).toEqual([2, 4, 90, 3_600])
    expect(observer.logs.filter((line) => line.includes('stalled'))).toHaveLength(2)
    await observer.stop()
  })

  it('detects a frozen member promptly after one slow response', async () => {
    const world = threeMembers()
    const observer = watchOf(world)
    await world.clock.advance(10_000)
    world.delaysMs.set(urlOf('b'), 3_500)
    await world.clock.advance(1_500)
    world.delaysMs.clear()
    await world.clock.advance(6_000)
    expect(observer.member('b')?.healthy).toBe(true)
    world.statuses.set(urlOf('b'), 'hangs')
    await world.clock.advance(5_000)
    expect(observer.member('b')?.healthy).toBe(false)
    await observer.stop()
  })

  it('marks no member down if every timer fires late on an overloaded machine', async () => {
    const world = threeMembers()
    for (const id of memberIds) world.delaysMs.set(urlOf(id), 300)
    const observer = watchOf(world)
    for (let i = 0; i < 120; i++) {
      world.clock.skipTime(700)
      await world.clock.advance(50)
    }
    expect(memberIds.flatMap(observer.ups)).toEqual([1, 1, 1])
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    expect(observer.writer.changes).toEqual([])
    await observer.stop()
  })

  it('marks no member down if the first responses are slow, as they are while a busy collector starts', async () => {
    const world = threeMembers()
    for (const id of memberIds) world.delaysMs.set(urlOf(id), 3_500)
    const membership = new Membership(memberIds.map(urlOf))
    membership.follow('c1')
    membership.observe(
      'c1',
      memberIds.map((id) => listedAs(id)),
      [],
    )
    const observer = watchOf(world, {}, membership)
    await world.clock.advance(3_000)
    for (const id of memberIds) world.delaysMs.set(urlOf(id), 5)
    await world.clock.advance(10_000)
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    await observer.stop()
  })

  it.each([
    { name: 'a distant cluster', delaysMs: [1_200, 1_300, 1_400] },
    { name: 'one loaded member', delaysMs: [5, 5, 1_900] },
  ])('uses the late responses of $name instead of marking it down', async ({ delaysMs }) => {
    const world = threeMembers()
    for (const [at, id] of memberIds.entries()) world.delaysMs.set(urlOf(id), delaysMs[at] ?? 0)
    const observer = watchOf(world)
    await world.clock.advance(60_000)
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    expect(memberIds.flatMap(observer.ups)).toEqual([1, 1, 1])
    expect(observer.member('c')).toMatchObject({ healthy: true, latencyMs: delaysMs[2], revision: '10' })
    await observer.stop()
  })

  it('marks a member down after two missed polls, backdated to the first', async () => {
    const world = threeMembers()
    const observer = watchOf(world)
    await world.clock.advance(10_500)
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(1_000)
    world.statuses.set(urlOf('c'), statusOf('c', 'a'))
    await world.clock.advance(5_000)
    expect(observer.lane('c')).toEqual(['follower'])

    const goneMs = world.clock.nowMs()
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(5_000)
    expect(observer.lane('c')).toEqual(['follower', 'down'])
    expect(observer.ups('c')).toEqual([1, 0])
    expect(observer.member('c')).toMatchObject({ healthy: false, error: 'http://c:2379 refused the connection' })
    const first = observer.writer.polls.find((look) => look.states.some((s) => s.state === 'down'))
    expect(first?.atMs).toBeLessThanOrEqual(goneMs + 1_000)
    await observer.stop()
  })

  it('reports a member as busy while defragmentation blocks Status', async () => {
    const world = threeMembers()
    const has = { etcd_server_has_leader: 1, etcd_server_is_leader: 0 }
    world.metrics.set(urlOf('c'), metricsOf('c', { ...has, etcd_disk_defrag_inflight: 1 }))
    const observer = watchOf(world)
    await world.clock.advance(10_000)
    world.statuses.set(urlOf('c'), 'hangs')
    await world.clock.advance(60_000)
    expect(observer.lane('c')).toEqual(['follower'])
    expect(observer.ups('c')).toEqual([1])
    expect(observer.member('c')).toMatchObject({ healthy: true, error: expect.stringMatching(/defragmentation/) })
    await observer.stop()
  })
})

it('suggests metricsUrls until the metrics can be scraped', async () => {
  const world = threeMembers()
  const hint = (id: string) => `${id}:2379 answers gRPC alone: say where, as in metricsUrls: [http://${id}:2381].`
  for (const id of memberIds) {
    world.metrics.set(urlOf(id), new AppError('UNREACHABLE', hint(id), { subject: 'metricsUrls' }))
  }
  const observer = watchOf(world)
  await world.clock.advance(10_000)
  const what = `Metrics are not recorded: ${hint('a').replace(/\.$/, '')}. The same applies to 2 more`
  expect(observer.view()?.restrictions).toEqual([{ what, remedy: null }])
  for (const id of memberIds) world.metrics.set(urlOf(id), metricsOf(id, {}))
  await world.clock.advance(10_000)
  expect(observer.view()?.restrictions).toEqual([])
  await observer.stop()
})

describe('alarms', () => {
  it('keeps the alarm of a removed member, with its name, until it is disarmed', async () => {
    const world = threeMembers()
    const raised = `memberID:${0xc} alarm:NOSPACE `
    const setStatusErrors = (ids: readonly string[], errors: readonly string[]) => {
      for (const id of ids) world.statuses.set(urlOf(id), statusOf(id, 'a', { errors }))
    }
    const observer = watchOf(world)
    await world.clock.advance(5_000)
    setStatusErrors(memberIds, [raised])
    await world.clock.advance(20_000)
    world.list = world.list.filter(({ id }) => id !== 'c')
    world.statuses.delete(urlOf('c'))
    await world.clock.advance(60_000)
    expect(observer.view()?.members.map(({ id }) => id)).toEqual(['a', 'b'])
    /** Returns member c's alarm samples from the next ten seconds. */
    const nextAlarmSamples = async () => {
      const before = observer.samples('etcdscope_alarm').length
      await world.clock.advance(10_000)
      const later = observer.samples('etcdscope_alarm').slice(before)
      return later.flatMap(({ labels, value }) =>
        labels.member_id === 'c' ? [`${labels.member} ${labels.type} ${value}`] : [],
      )
    }
    expect(new Set(await nextAlarmSamples())).toEqual(new Set(['m-c NOSPACE 1']))
    setStatusErrors(['a', 'b'], [])
    expect((await nextAlarmSamples()).at(-1)).toBe('m-c NOSPACE 0')
    await observer.stop()
  })
})

describe('one address for several members', () => {
  it("shows each member's own values without flapping as the backend changes", async () => {
    const world = threeMembers()
    const balancer = 'http://balancer:2379'
    for (const id of memberIds) world.statuses.delete(urlOf(id))
    const observer = watchOf(world, { endpoints: [balancer] })
    const order = 'abcabbcabacacbbacbaacccabb'
    for (let second = 0; second < 90; second++) {
      const id = order[second % order.length] ?? 'a'
      world.statuses.set(balancer, statusOf(id, 'a', { revision: BigInt(100 + id.charCodeAt(0)) }))
      await world.clock.advance(1_000)
    }
    expect(memberIds.map((id) => observer.member(id)?.revision)).toEqual(['197', '198', '199'])
    expect(observer.view()?.members.every((m) => m.healthy && m.observed)).toBe(true)
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    expect(observer.writer.changes).toEqual([])
    expect(observer.view()?.restrictions).toEqual([])

    world.statuses.delete(balancer)
    world.readError = new AppError('UNREACHABLE', 'refused')
    await world.clock.advance(20_000)
    expect(observer.view()).toMatchObject({
      leader: null,
      error: expect.stringMatching(/^No member responds: .*balancer/),
    })
    expect(observer.view()?.members.some((m) => m.healthy)).toBe(false)
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    await observer.stop()
  })

  it('reports no error until the first requests are overdue', async () => {
    const world = threeMembers()
    for (const id of memberIds) world.delaysMs.set(urlOf(id), 60_000)
    const observer = watchOf(world)
    await world.clock.advance(9_000)
    expect(observer.view()).toMatchObject({ error: null, healthy: null })
    await world.clock.advance(3_000)
    expect(observer.view()?.error).toMatch(/^No member responds: /)
    await observer.stop()
  })

  it('marks an unreachable member as unobserved instead of down, and logs it once', async () => {
    const world = threeMembers()
    const balancer = 'http://balancer:2379'
    for (const id of memberIds) world.statuses.delete(urlOf(id))
    world.statuses.set(balancer, statusOf('a', 'a'))
    const observer = watchOf(world, { endpoints: [balancer] })
    await world.clock.advance(60_000)
    expect(observer.lane('b')).toEqual([])
    expect(observer.ups('b')).toEqual([])
    expect(observer.member('b')).toMatchObject({ observed: false, healthy: false })
    expect(observer.view()?.restrictions).toEqual([{ what: expect.stringContaining('m-b, m-c'), remedy: null }])
    expect(observer.logs.filter((line) => line.includes('Cannot poll these members'))).toHaveLength(1)
    await observer.stop()
  })

  it('takes the members from the responses if a gRPC proxy lists only itself', async () => {
    const world = threeMembers()
    const proxy = 'http://proxy:23790'
    world.list = [{ ...listedAs('0'), name: 'proxy-host', clientUrls: [proxy] }]
    const observer = watchOf(world, { endpoints: [proxy] })
    for (let second = 0; second < 30; second++) {
      world.statuses.set(proxy, statusOf('abc'[second % 3] ?? 'a', 'a'))
      await world.clock.advance(1_000)
    }
    expect(
      observer
        .view()
        ?.members.map((m) => m.id)
        .sort(),
    ).toEqual(memberIds)
    expect(memberIds.flatMap(observer.ups)).toEqual([1, 1, 1])
    await observer.stop()
  })
})

describe('a read-only user', () => {
  function unprivileged() {
    const world = threeMembers()
    world.unprivileged = true
    const lead = (leader: string, term: bigint) => {
      for (const id of memberIds) {
        world.statuses.set(urlOf(id), statusOf(id, null, { raftTerm: term, hasLeader: null, version: null }))
        const isLeader = id === leader ? 1 : 0
        const values = {
          etcd_server_has_leader: 1,
          etcd_server_is_leader: isLeader,
          etcd_mvcc_db_total_size_in_bytes: 5,
        }
        world.metrics.set(urlOf(id), metricsOf(id, values))
      }
    }
    lead('a', 4n)
    return { world, lead }
  }

  it('sees leader, term, head, version and size, rarely retries Status, and logs the restriction once', async () => {
    const { world } = unprivileged()
    const observer = watchOf(world)
    await world.clock.advance(120_000)
    expect(observer.view()).toMatchObject({ leader: { memberId: 'a' }, raftTerm: 4n, revision: 10n, version: '3.5.30' })
    expect(observer.member('b')).toMatchObject({ healthy: true, dbSizeBytes: 5, version: '3.5.30', error: null })
    expect(memberIds.flatMap(observer.lane)).toEqual(['leader', 'follower', 'follower'])
    expect(world.calls.filter((call) => call.startsWith('Status'))).toHaveLength(3)
    const remedy =
      'env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http://a:2379,http://b:2379,http://c:2379 user grant-role watcher root'
    expect(observer.view()).toMatchObject({
      alarmsKnown: false,
      restrictions: [{ what: expect.stringContaining('Alarms'), remedy }],
    })
    expect(observer.logs.filter((line) => line.includes(remedy))).toHaveLength(1)
    await observer.stop()
  })

  it.each([
    { learners: ['c'], tolerated: 0 },
    { learners: [], tolerated: 1 },
  ])('counts voters from the member list without metrics (learners: $learners)', async ({ learners, tolerated }) => {
    const { world } = unprivileged()
    world.metrics.clear()
    world.list = memberIds.map((id) => listedAs(id, learners.includes(id)))
    const observer = watchOf(world)
    await world.clock.advance(10_000)
    expect(observer.view()?.members.flatMap(({ id, isLearner }) => (isLearner ? [id] : []))).toEqual(learners)
    expect(observer.samples('etcdscope_failures_tolerated').at(-1)?.value).toBe(tolerated)
    await observer.stop()
  })

  it('gets the member list although unrecognised learners reject the request', async () => {
    const { world } = unprivileged()
    world.metrics.clear()
    const learners = ['a', 'b']
    world.list = memberIds.map((id) => listedAs(id, learners.includes(id)))
    world.rejectsMemberList = new Set(learners.map(urlOf))
    const observer = watchOf(world)
    await world.clock.advance(5_000)
    expect(observer.view()?.members.map(({ name, isLearner }) => `${name} ${isLearner}`)).toEqual([
      'm-a true',
      'm-b true',
      'm-c false',
    ])
    await observer.stop()
  })

  it('sees every leader change with its term', async () => {
    const { world, lead } = unprivileged()
    const observer = watchOf(world)
    await world.clock.advance(10_300)
    lead('b', 5n)
    await world.clock.advance(10_000)
    lead('c', 8n)
    await world.clock.advance(10_000)
    const printed = observer.writer.changes.map((c) => `${c.fromName}>${c.toName} ${c.term} ${c.elections}`)
    expect(printed).toEqual(['m-a>m-b 5 1', 'm-b>m-c 8 3'])
    await observer.stop()
  })
})
