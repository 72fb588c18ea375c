import { expect, it, onTestFinished } from 'vitest'
import { Membership } from '@/lib/collector/etcd/membership'
import { startMembers } from '@/lib/collector/members'
import { healthOf, quorumOf } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { metricsOf, statusOf, threeMembers, urlOf } from '../../support/fakes/fakeMembers'
import { createFakeWriter } from '../../support/fakes/fakeWriter'

const noQuorum = new AppError('UNREACHABLE', 'timed out')
const stray = statusOf('c', 'c', { clusterId: 'c2' })

/** Watches members a, b and c. The `configured` ones are given as endpoints. The `unreachable` ones never respond. */
function watching(configured: string, unreachable = '') {
  const world = threeMembers()
  for (const id of unreachable) world.statuses.delete(urlOf(id))
  const endpoints = [...configured].map(urlOf)
  const membership = new Membership(endpoints)
  membership.follow('c1')
  const everHealthy = new Set<string>()
  const watch = startMembers({
    settings: clusterSettings(endpoints, { statusIntervalMs: 1_000 }),
    cluster: { id: 1, name: 'test' },
    writer: createFakeWriter(),
    clock: world.clock,
    elapsedMs: world.clock.nowMs,
    transport: world,
    membership,
    log: () => undefined,
    onView: ({ members }) => {
      for (const { id, healthy } of members) if (healthy) everHealthy.add(id)
    },
  })
  onTestFinished(() => world.during(watch.stop()))
  return {
    world,
    everHealthy,
    reportPeers(id: string, peers: Record<string, number>) {
      const series = Object.entries(peers).map(([Remote, value]) => ({ labels: { Remote }, value }))
      world.metrics.set(urlOf(id), [
        ...metricsOf(id, { etcd_server_has_leader: 1 }),
        { name: 'etcd_network_active_peers', series },
      ])
    },
    async settled(afterMs = 15_000) {
      await world.clock.advance(afterMs)
      const { members = [], healthy = null, foreign = [] } = watch.view() ?? {}
      return [
        quorumOf(members, healthy).state,
        members.map(healthOf).join(' '),
        ...foreign.map((one) => one.clusterId),
      ].join(', ')
    },
  }
}

it('uses only peer reports for a member that cannot be polled', async () => {
  const { settled, reportPeers, everHealthy } = watching('a', 'c')
  expect(await settled()).toBe('available, healthy healthy unknown')
  reportPeers('a', { b: 1 })
  expect(await settled()).toBe('available, healthy healthy unhealthy')
  expect(everHealthy).not.toContain('c')
  reportPeers('a', { b: 1, c: 1 })
  expect(await settled()).toBe('available, healthy healthy healthy')
})

it('ignores the last peer report of a dead member', async () => {
  const { world, settled, reportPeers } = watching('ab', 'c')
  reportPeers('b', { a: 1, c: 1 })
  expect(await settled()).toBe('available, healthy healthy healthy')
  world.statuses.delete(urlOf('b'))
  world.metrics.clear()
  expect(await settled()).toBe('available, healthy unhealthy unknown')
})

it('confirms quorum by a read when only etcdscope is cut off from two members', async () => {
  expect(await watching('abc', 'bc').settled()).toBe('available, healthy unhealthy unhealthy')
})

it.each([
  { name: 'all members respond', reachable: 'abc', hidden: '', expected: 'lost, unhealthy unhealthy unhealthy' },
  { name: 'only one member is visible', reachable: 'a', hidden: 'bc', expected: 'lost, unhealthy unknown unknown' },
])('detects a lost quorum while $name', async ({ reachable, hidden, expected }) => {
  const { world, settled } = watching(reachable, hidden)
  await settled()
  for (const id of reachable) world.statuses.set(urlOf(id), statusOf(id, null))
  world.readError = noQuorum
  expect(await settled()).toBe(expected)
})

it('does not count a wiped member as healthy or toward quorum, although it kept its member ID', async () => {
  const { world, settled, reportPeers } = watching('abc')
  reportPeers('c', {})
  await settled()
  world.statuses.set(urlOf('c'), stray)
  expect(await settled()).toBe('available, healthy healthy unhealthy, c2')
  for (const id of 'ab') world.statuses.delete(urlOf(id))
  world.list = world.list.filter(({ id }) => id === 'c')
  expect(await settled()).toBe('lost, unhealthy unhealthy unhealthy, c2')
})

it('reports another cluster at an advertised URL unless the peers are connected to that member', async () => {
  const { world, settled, reportPeers } = watching('a')
  world.statuses.set(urlOf('c'), stray)
  expect(await settled()).toBe('available, healthy healthy unhealthy, c2')
  reportPeers('a', { b: 1, c: 1 })
  expect(await settled()).toBe('available, healthy healthy healthy')
})

it('does not count a removed member that still responds', async () => {
  const { world, settled } = watching('abc')
  await settled()
  world.list = world.list.filter(({ id }) => id !== 'c')
  world.statuses.set(urlOf('c'), statusOf('c', null))
  expect(await settled()).toBe('available, healthy healthy')
})

it('keeps a dead member unhealthy when etcdscope itself stalls', async () => {
  const { world, settled, everHealthy } = watching('abc')
  await settled()
  world.statuses.delete(urlOf('c'))
  await settled()
  everHealthy.clear()
  world.clock.skipTime(4_000)
  await settled()
  expect([...everHealthy]).toEqual(['a', 'b'])
})

it.each([
  { frozen: 'c', expected: 'available, healthy healthy unknown' },
  { frozen: 'abc', expected: 'unknown, unknown unknown unknown' },
])('stops reporting the members $frozen as healthy before their requests time out', async ({ frozen, expected }) => {
  const { world, settled } = watching('abc')
  // This latency raises the timeout to its maximum of 10 s.
  for (const id of frozen) world.delaysMs.set(urlOf(id), 2_600)
  expect(await settled(60_000)).toBe('available, healthy healthy healthy')
  for (const id of frozen) world.statuses.set(urlOf(id), 'hangs')
  expect(await settled(8_000)).toBe(expected)
})
