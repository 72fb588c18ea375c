import { describe, expect, it } from 'vitest'
import { alarmsOf } from '@/lib/collector/members/alarms'
import type { ListedMember, MemberSource } from '@/lib/collector/members/memberTransport'
import { matchMembers } from '@/lib/collector/members/polling/knownMembers'
import { MemberRoutes } from '@/lib/collector/members/polling/memberRoutes'
import type { RouteResult } from '@/lib/collector/members/polling/statusRound'
import { statusOf } from '../../support/fakes/fakeMembers'

const listed = (id: string, url?: string): ListedMember => ({
  id,
  name: url === undefined ? '' : `m-${id}`,
  clientUrls: url === undefined ? [] : [url],
  peerUrls: [],
  isLearner: false,
})

const responds = (endpoint: string, memberId: string, clusterId?: string): RouteResult => ({
  endpoint,
  configured: true,
  memberId,
  status: statusOf(memberId, 'a', clusterId === undefined ? {} : { clusterId }),
  latencyMs: 1,
  error: null,
  refused: false,
  shared: false,
  requestedMs: 0,
  silence: null,
})

const fails = (endpoint: string, memberId: string | null = null): RouteResult => ({
  endpoint,
  configured: true,
  memberId,
  status: null,
  latencyMs: null,
  error: `${endpoint} refused the connection`,
  refused: false,
  shared: false,
  requestedMs: 0,
  silence: 'failed',
})

describe('matchMembers', () => {
  it('identifies a member by the ID in its response, not by its advertised address', () => {
    const matches = matchMembers([responds('http://10.0.0.1:2379', 'a')], [listed('a', 'http://etcd-0.internal:2379')])
    expect(matches.members).toMatchObject([
      { listed: { id: 'a', name: 'm-a' }, result: { endpoint: 'http://10.0.0.1:2379' }, error: null },
    ])
    expect(matches.error).toBeNull()
  })

  it('gives an unresponsive member the error of its own endpoint', () => {
    const matches = matchMembers(
      [responds('http://h:1', 'a'), fails('http://h:2', 'b')],
      [listed('a', 'http://x:1'), listed('b', 'http://x:2')],
    )
    expect(matches.members[1]).toMatchObject({ result: null, error: 'http://h:2 refused the connection' })
    expect(matches.error).toBeNull()
  })

  it('explains that a member has never started', () => {
    const matches = matchMembers([responds('http://h:1', 'a')], [listed('a', 'http://x:1'), listed('d')])
    expect(matches.members[1]?.error).toMatch(/not started/)
  })

  it('reports an endpoint that matches no member as a cluster error', () => {
    const matches = matchMembers([responds('http://h:1', 'a'), fails('http://typo:1')], [listed('a', 'http://x:1')])
    expect(matches.error).toBe('http://typo:1 refused the connection')
  })

  it('excludes and reports an endpoint of another cluster', () => {
    const matches = matchMembers(
      [responds('http://h:1', 'a'), responds('http://h:2', 'b'), responds('http://h:3', 'z', 'c2')],
      [listed('a', 'http://h:1'), listed('b', 'http://h:2')],
    )
    expect(matches.clusterId).toBe('c1')
    expect(matches.members.map((m) => m.listed.id)).toEqual(['a', 'b'])
    expect(matches.error).toBe('http://h:3 belongs to cluster c2, expected c1')
  })

  it('includes an unlisted member under its ID', () => {
    expect(matchMembers([responds('http://h:1', 'a')], []).members).toMatchObject([{ listed: { id: 'a', name: 'a' } }])
  })

  it('keeps every listed member with its error if none responds', () => {
    const matches = matchMembers([fails('http://h:1', 'a')], [listed('a', 'http://h:1'), listed('b', 'http://h:2')])
    expect(matches.clusterId).toBeNull()
    expect(matches.members.map((m) => m.error)).toEqual([
      'http://h:1 refused the connection',
      'Not reachable at http://h:2',
    ])
  })
})

describe('MemberRoutes', () => {
  const opened: string[] = []
  const closed: string[] = []
  const transport = {
    connect(endpoint: string): MemberSource {
      opened.push(endpoint)
      const never = () => Promise.reject(new Error('not asked in this test'))
      return {
        status: never,
        header: never,
        memberList: never,
        hashKv: never,
        linearizableRead: never,
        close: () => void closed.push(endpoint),
      }
    },
    scrape: () => Promise.reject(new Error('not asked in this test')),
    version: () => Promise.reject(new Error('not asked in this test')),
  }

  it('polls advertised addresses only for members without a configured endpoint', () => {
    const routes = new MemberRoutes(['http://h:1/', 'http://h:1'], transport)
    const members = [listed('a', 'http://x:1'), listed('b', 'http://x:2'), listed('c', 'http://h:1')]
    const polled = (covered: string[]) => routes.toPoll(members, new Set(covered)).map((r) => r.endpoint)
    expect(polled([])).toEqual(['http://h:1', 'http://x:1', 'http://x:2'])
    expect(polled(['a'])).toEqual(['http://h:1', 'http://x:2'])
    expect(closed).toEqual(['http://x:1'])
    expect(opened).toEqual(['http://h:1', 'http://x:1', 'http://x:2'])
  })
})

describe('alarmsOf', () => {
  const rows = [
    {
      remarks: ['memberID:9372538179322589801 alarm:NOSPACE '],
      alarms: [{ memberId: '8211f1d0f64f3269', type: 'NOSPACE' }],
    },
    { remarks: ['etcdserver: no leader'], alarms: [] },
    {
      remarks: ['memberID:1 alarm:CORRUPT ', 'memberID:1 alarm:CORRUPT '],
      alarms: [{ memberId: '1', type: 'CORRUPT' }],
    },
    { remarks: ['memberID:255  alarm:FUTURE'], alarms: [{ memberId: 'ff', type: 'UNKNOWN' }] },
    // etcd's own check raises this alarm for the whole cluster, and the text omits ID 0.
    { remarks: ['alarm:CORRUPT ', 'alarm:CORRUPT '], alarms: [{ memberId: '0', type: 'CORRUPT' }] },
  ]
  it.each(rows)('$remarks', ({ remarks, alarms }) => {
    expect(alarmsOf(remarks)).toEqual(alarms)
  })
})
