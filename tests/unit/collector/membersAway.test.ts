import { describe, expect, it, onTestFinished } from 'vitest'
import { Membership } from '@/lib/collector/etcd/membership'
import { startMembers } from '@/lib/collector/members'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { type FakeMembers, metricsOf, statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'
import { createFakeWriter } from '../../support/fakes/fakeWriter'

/** What the collector stores when a member goes away and returns. `members/maintenance` does the same on real etcd. */

async function watching(world: FakeMembers, endpoints = ['a', 'b', 'c'].map(urlOf)) {
  const open = new Map<string, (end: string) => void>()
  const connectionEnd = (url: string, signal: AbortSignal) =>
    new Promise<string>((resolve) => {
      if (!world.statuses.has(url)) return resolve('failed')
      open.set(url, resolve)
      signal.addEventListener('abort', () => resolve('closed'))
    })
  const writer = createFakeWriter()
  const membership = new Membership(endpoints)
  membership.follow('c1')
  const watch = startMembers({
    settings: clusterSettings(endpoints, { statusIntervalMs: 1_000 }),
    cluster: { id: 1, name: 'test' },
    writer,
    clock: world.clock,
    elapsedMs: world.clock.nowMs,
    transport: Object.assign(world, { connectionEnd }),
    membership,
    log: () => undefined,
    onView: () => undefined,
  })
  onTestFinished(() => world.during(watch.stop()))
  await world.clock.advance(4_000)
  const samples = (metric: string, id: string) =>
    writer.samples.flatMap((one) => one.samples).filter((one) => one.metric === metric && one.labels.member_id === id)
  return {
    open,
    samples,
    exits: (id: string) => samples('etcdscope_member_exits_total', id).map(({ labels }) => labels.exit),
    member: (id: string) => watch.view().members.find((one) => one.id === id),
    async end(id: string, how: 'announced' | 'closed' | null) {
      world.statuses.delete(urlOf(id))
      if (how !== null) open.get(urlOf(id))(how)
      await world.clock.advance(4_000)
    },
    /** Returns the endpoints that are read through in the next seconds. */
    async readEndpoints() {
      world.calls.length = 0
      await world.clock.advance(5_000)
      return [...new Set(world.calls.flatMap((call) => /^read (.*)/.exec(call)?.[1] ?? []))].sort()
    },
  }
}

function advertise(world: FakeMembers, urls: Record<string, string>) {
  world.list = world.list.map((one) => (urls[one.id] ? { ...one, clientUrls: [urls[one.id]] } : one))
  for (const [id, url] of Object.entries(urls)) world.statuses.set(url, statusOf(id, 'a'))
}

describe('the exit of a follower', () => {
  it.each([
    ['3.5.30', 'announced', 'announced'],
    ['3.5.30', 'closed', 'unannounced'],
    ['3.5.30', null, 'unannounced'],
    ['3.4.23', 'closed', 'unknown'],
    ['3.4.23', null, 'unannounced'],
  ] as const)('of etcd %s whose connection ends as %s is stored once, as %s', async (version, how, exit) => {
    const world = threeMembers()
    world.statuses.set(urlOf('c'), statusOf('c', 'a', { version }))
    const { end, exits } = await watching(world)
    await end('c', how)
    expect(['a', 'b', 'c'].map(exits)).toEqual([[], [], [exit]])
  })

  it('is unknown if the member was down before the collector started', async () => {
    const world = threeMembers()
    world.statuses.delete(urlOf('c'))
    expect((await watching(world)).exits('c')).toEqual(['unknown'])
  })

  it('is seen on a new connection after a power cut, which closes none', async () => {
    const world = threeMembers()
    const { end, exits, open } = await watching(world)
    await end('c', null)
    open.clear()
    world.statuses.set(urlOf('c'), statusOf('c', 'a'))
    await world.clock.advance(3_000)
    await end('c', 'announced')
    expect(exits('c')).toEqual(['unannounced', 'announced'])
  })
})

describe('a member is read where it responds', () => {
  it.each(['refuses', 'hangs'])('if its old address %s', async (old) => {
    const world = threeMembers()
    const { end, readEndpoints, member } = await watching(world)
    await end('c', 'closed')
    if (old === 'hangs') world.statuses.set(urlOf('c'), 'hangs')
    advertise(world, { c: urlOf('moved') })
    await world.clock.advance(5_000)
    expect(await readEndpoints()).toEqual(['a', 'b', 'moved'].map(urlOf))
    expect(member('c')).toMatchObject({ healthy: true, degraded: null })
  })

  it('if it has swapped addresses with another member, and is missed at its new one', async () => {
    const world = threeMembers()
    const { end, readEndpoints, member } = await watching(world)
    advertise(world, { b: urlOf('c'), c: urlOf('b') })
    await world.clock.advance(5_000)
    expect(await readEndpoints()).toEqual(['a', 'b', 'c'].map(urlOf))
    await end('b', 'closed')
    expect([member('b').healthy, member('c').healthy]).toEqual([true, false])
  })

  it('if only its configured tunnel has ended, and through the tunnel again once that is back', async () => {
    const world = threeMembers()
    world.statuses.set(urlOf('tunnel'), statusOf('c', 'a'))
    const { end, readEndpoints } = await watching(world, ['a', 'b', 'tunnel'].map(urlOf))
    await end('tunnel', 'closed')
    expect(await readEndpoints()).toEqual(['a', 'b', 'c'].map(urlOf))
    world.statuses.set(urlOf('tunnel'), statusOf('c', 'a'))
    await world.clock.advance(3_000)
    expect(await readEndpoints()).toEqual(['a', 'b', 'tunnel'].map(urlOf))
  })
})

it('stores the good news of the peers about a member that cannot be polled, as it does the bad', async () => {
  const world = threeMembers()
  world.statuses.delete(urlOf('c'))
  const { samples, exits } = await watching(world, [urlOf('a')])
  expect(samples('up', 'c')).toEqual([])
  for (const value of [1, 0, 1]) {
    const peers = { name: 'etcd_network_active_peers', series: [{ labels: { Remote: 'c' }, value }] }
    world.metrics.set(urlOf('a'), [...metricsOf('a', { etcd_server_has_leader: 1 }), peers])
    await world.clock.advance(5_000)
    expect(samples('up', 'c').at(-1)).toMatchObject({ value })
  }
  expect(exits('c')).toEqual(['unknown'])
})
