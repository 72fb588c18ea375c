import { describe, expect, it } from 'vitest'
import { chooseCluster } from '@/lib/collector/etcd/chooseCluster'
import { Membership } from '@/lib/collector/etcd/membership'
import { mayContact } from '@/lib/etcd'

const cluster = (clusterId: string, endpoints: number, voters: number, isRestored = false) => ({
  clusterId,
  endpoints,
  voters,
  isRestored,
})

it.each([
  ['a wiped member while the others are down', cluster('old', 3, 3), [cluster('new', 1, 1)], 'old'],
  ['a wiped member at the only endpoint', cluster('old', 1, 3), [cluster('new', 1, 1)], 'old'],
  ['a wiped member when no members are remembered', cluster('old', 3, 0), [cluster('new', 1, 1)], 'old'],
  [
    'a restored copy next to the running cluster',
    cluster('old', 3, 3),
    [cluster('new', 1, 1, true), cluster('old', 2, 3)],
    'old',
  ],
  [
    'a larger cluster that reuses outdated endpoints',
    cluster('old', 3, 3),
    [cluster('new', 3, 5), cluster('old', 0, 3)],
    'old',
  ],
  ['a restore to one member', cluster('old', 3, 3), [cluster('new', 1, 1, true)], 'new'],
  ['a replacement behind a load balancer', cluster('old', 1, 3), [cluster('new', 1, 3)], 'new'],
  ['a replacement behind a gRPC proxy', cluster('old', 1, 0), [cluster('new', 1, 0)], 'new'],
  ['a replaced single member', cluster('old', 1, 1), [cluster('new', 1, 1)], 'new'],
  [
    'a history that began at the stray member',
    cluster('old', 3, 1),
    [cluster('old', 1, 1), cluster('new', 2, 3)],
    'new',
  ],
  [
    'first contact with a stray member listed first',
    { clusterId: null, endpoints: 2, voters: 0 },
    [cluster('stray', 1, 1), cluster('new', 1, 3)],
    'new',
  ],
])('chooses the cluster for %s', (_, recorded, candidates, expected) => {
  expect(chooseCluster(recorded, candidates)).toBe(expected)
})

it.each([
  ['https://b:2379', 'https://a:2379', true],
  ['http://b:2379', 'https://a:2379', false],
  ['https://b:2379', 'http://a:2379', true],
  ['http://localhost:2379', 'http://a:2379', false],
  ['http://0.0.0.0:2379', 'http://a:2379', false],
  ['http://[::1]:2379', 'http://127.0.0.1:2379', true],
  ['unix://etcd.sock:0', 'http://a:2379', false],
  ['', 'http://a:2379', false],
])('decides whether advertised URL %j may be contacted with endpoint %s: %s', (advertised, configured, expected) => {
  expect(mayContact(advertised, [configured])).toBe(expected)
})

describe('Membership', () => {
  const url = (host: string) => `http://${host}:2379`
  const member = (id: string, host = id) => ({ id, name: id, clientUrls: [url(host)], peerUrls: [], isLearner: false })
  const response = (memberId: string, host = memberId, clusterId = 'c') => ({
    endpoint: url(host),
    memberId,
    clusterId,
  })
  function configuredAt(host: string) {
    const membership = new Membership([url(host)])
    membership.follow('c')
    membership.observe(
      'c',
      ['a', 'b', 'foreign', 'silent'].map((id) => member(id)),
      [response('a', host), response('b'), response('foreign', 'foreign', 'other')],
    )
    return membership
  }

  it('uses only advertised URLs that responded with the cluster ID', () => {
    expect(configuredAt('proxy').endpoints).toEqual([url('proxy'), url('b')])
  })

  it('does not mark a load balancer endpoint as outdated when one of its backends is removed', () => {
    const membership = configuredAt('balancer')
    membership.observe('c', [member('b')], [response('b', 'balancer')])
    expect(membership).toMatchObject({ endpoints: [url('balancer')], outdated: [] })
  })

  it('follows a member to a new client URL', () => {
    const membership = configuredAt('a')
    membership.observe('c', [member('a', 'moved')], [response('a', 'moved')])
    expect(membership).toMatchObject({ endpoints: [url('moved'), url('a')], outdated: [url('a')] })
  })

  it('restores the stored state only for the same endpoints and cluster ID', () => {
    const document = JSON.parse(JSON.stringify({ membership: configuredAt('a').toStored() }))
    expect(new Membership([url('edited')], document).endpoints).toEqual([url('edited')])
    const remembered = new Membership([url('a')], document)
    expect(remembered.endpoints).toEqual([url('a'), url('b')])
    remembered.follow('other')
    expect(remembered.endpoints).toEqual([url('a')])
  })
})
