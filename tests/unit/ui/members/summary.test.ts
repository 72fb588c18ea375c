import { describe, expect, it } from 'vitest'
import {
  formatLeaderChangeCounts,
  leaderSince,
  prepareMembersSummary,
} from '@/app/_screens/members/prepareMembersSummary'
import { type Cluster, type LeaderChange, type Member, quorumOf } from '@/lib/contract'
import {
  clusterOf,
  type Letter,
  leaderChange,
  member,
  NOW_MS,
  threeMembers,
  unreachableMember,
} from '../membersFixtures'

function summarize(
  members: readonly Member[],
  fields: Partial<Cluster> = {},
  changes: readonly LeaderChange[] = [],
  following = true,
) {
  const cluster = clusterOf(members, fields)
  const since = leaderSince(cluster, changes)
  return prepareMembersSummary({ cluster, members, changes, since, following, rangeLabel: '6 h', nowMs: NOW_MS })
}

/** A member that cannot be polled directly, but that the other members report as healthy. */
const unpollable = (letter: Letter) => ({ ...unreachableMember(letter), healthy: true, observed: false })
/** A member that responds to Status but cannot serve reads. */
const stuck = (letter: 'a' | 'b' | 'c') =>
  member(letter, { isLeader: false, healthy: false, error: 'It answers, but knows no leader' })
const singleMember = [member('b')]

interface Case {
  readonly name: string
  readonly members: readonly Member[]
  readonly cluster?: Partial<Cluster>
  readonly tone: string
  readonly sentence: string
}

const cases: readonly Case[] = [
  { name: 'all healthy', members: threeMembers(), tone: 'ok', sentence: '3 of 3 members healthy, tolerates 1 failure' },
  {
    name: 'one member degraded',
    members: threeMembers(),
    cluster: { degraded: [{ memberId: '1c', name: 'etcd-c', reason: 'Reads take 1.6 s' }] },
    tone: 'warn',
    sentence: '2 of 3 members healthy, 1 degraded, etcd-c: reads take 1.6 s',
  },
  {
    name: 'the member list is denied',
    members: singleMember,
    cluster: { quorum: quorumOf(singleMember, true, true) },
    tone: 'unknown',
    sentence: '1 of 1 known member healthy, the number of members is unknown',
  },
  {
    name: 'the collector has just started',
    members: [],
    cluster: { state: 'reconnecting', error: null, since: new Date(NOW_MS - 3_000).toISOString() },
    tone: 'unknown',
    sentence: 'Members not seen yet: connecting',
  },
  {
    name: 'one member down',
    members: [member('a'), member('b'), unreachableMember('c')],
    tone: 'warn',
    sentence: '2 of 3 members healthy, tolerates 0 failures',
  },
  {
    name: 'no quorum: two members down',
    members: [stuck('a'), unreachableMember('b'), unreachableMember('c')],
    tone: 'critical',
    sentence: 'No quorum: 1 of 3 members responding, 2 needed',
  },
  {
    name: 'no quorum although a leader is still named',
    members: [unreachableMember('a'), member('b'), unreachableMember('c')],
    tone: 'critical',
    sentence: 'No quorum: 1 of 3 members responding, 2 needed',
  },
  {
    name: 'a majority responds, but reads fail',
    members: [member('b'), stuck('a'), stuck('c')],
    tone: 'critical',
    sentence: 'No quorum: 1 of 3 members healthy, 2 needed',
  },
  {
    name: 'no leader',
    members: [stuck('a'), stuck('b'), stuck('c')],
    tone: 'critical',
    sentence: 'No leader: 3 of 3 members responding',
  },
  {
    name: 'unreachable',
    members: [unreachableMember('a'), unreachableMember('b'), unreachableMember('c')],
    tone: 'critical',
    sentence: 'Not reachable: no member responds',
  },
  {
    name: 'two members that cannot be polled but are reported as healthy',
    members: [member('b'), unpollable('a'), unpollable('c')],
    tone: 'ok',
    sentence: '3 of 3 members healthy, tolerates 1 failure',
  },
  {
    name: 'healthy members whose leader this etcd user cannot read',
    members: threeMembers(),
    cluster: { leader: null, dbSizeBytes: null },
    tone: 'ok',
    sentence: '3 of 3 members healthy, tolerates 1 failure',
  },
  {
    name: 'a learner neither votes nor counts',
    members: [...threeMembers().slice(0, 2), member('c', { isLearner: true, healthy: false })],
    tone: 'warn',
    sentence: '2 of 2 members healthy, tolerates 0 failures',
  },
  {
    name: 'a single member',
    members: singleMember,
    tone: 'ok',
    sentence: '1 of 1 member healthy, tolerates 0 failures',
  },
  {
    name: 'one member has diverged',
    members: [member('a'), member('b'), member('c', { agrees: false })],
    cluster: { alarms: [{ memberId: '0', type: 'CORRUPT' }] },
    tone: 'critical',
    sentence: 'Members have diverged: etcd-c differs from the others',
  },
  {
    name: 'no two agree',
    members: [member('a', { agrees: false }), member('b', { agrees: false })],
    tone: 'critical',
    sentence: 'Members have diverged: etcd-a and etcd-b differ',
  },
  {
    name: 'CORRUPT as etcd raises it, for the whole cluster',
    members: threeMembers(),
    cluster: { alarms: [{ memberId: '0', type: 'CORRUPT' }] },
    tone: 'critical',
    sentence: 'CORRUPT alarm: etcd rejects writes because members have different data',
  },
  {
    name: 'NOSPACE after space was freed',
    members: threeMembers(),
    cluster: { alarms: [{ memberId: '1a', type: 'NOSPACE' }] },
    tone: 'critical',
    sentence: 'NOSPACE alarm: space is available, but etcd rejects writes until you disarm the alarm',
  },
  {
    name: 'CORRUPT takes precedence over NOSPACE',
    members: threeMembers(),
    cluster: {
      alarms: [
        { memberId: '1a', type: 'NOSPACE' },
        { memberId: '1c', type: 'CORRUPT' },
      ],
    },
    tone: 'critical',
    sentence: 'CORRUPT alarm: etcd rejects writes because members have different data',
  },
  {
    name: 'a lost quorum takes precedence over an alarm',
    members: [stuck('a'), unreachableMember('b'), unreachableMember('c')],
    cluster: { alarms: [{ memberId: '1a', type: 'NOSPACE' }] },
    tone: 'critical',
    sentence: 'No quorum: 1 of 3 members responding, 2 needed',
  },
  { name: 'nothing seen yet', members: [], tone: 'unknown', sentence: 'Members not seen yet: connecting' },
  {
    name: 'NOSPACE without compaction',
    members: threeMembers(),
    cluster: { alarms: [{ memberId: '1a', type: 'NOSPACE' }], dbSizeBytes: 1990, compactRevision: '0' },
    tone: 'critical',
    sentence: 'NOSPACE alarm: etcd rejects writes, and its history has never been compacted',
  },
  {
    name: 'a member with unknown health',
    members: [member('a'), member('b'), { ...unreachableMember('c'), observed: false }],
    tone: 'warn',
    sentence: '2 of 3 members healthy, 1 unknown, may not tolerate a failure',
  },
  {
    name: 'a member of another cluster',
    members: [member('a'), member('b'), unreachableMember('c')],
    cluster: { foreign: [{ endpoint: 'http://c:2379', clusterId: 'c2' }] },
    tone: 'critical',
    sentence: 'Cluster ID mismatch: http://c:2379 belongs to cluster c2, expected c1',
  },
  {
    name: 'healthy members, but recording has stopped',
    members: threeMembers(),
    cluster: { state: 'reconnecting', error: 'The password was rejected.' },
    tone: 'warn',
    sentence: 'Not recorded: The password was rejected',
  },
  {
    name: 'healthy members, but the database is nearly full',
    members: threeMembers(),
    cluster: {
      dbSizeBytes: 1.5 * 2 ** 30,
      quotaBytes: 2 ** 31,
      quota: {
        fullAt: new Date(NOW_MS + 17 * 60_000).toISOString(),
        growthBytesPerDay: 1,
        mainPrefix: '/jobs/',
        reclaimableBytes: 0,
      },
    },
    tone: 'critical',
    sentence: 'Database full in about 17 min: 1.5 GiB of 2 GiB used, /jobs/ is growing fastest',
  },
]

describe('members summary', () => {
  it.each(cases)('summarizes the case: $name', ({ members, cluster, tone, sentence }) => {
    expect(summarize(members, cluster)).toMatchObject({ tone, sentence })
  })

  it('does not report members as unhealthy while no collector is running', () => {
    const last = threeMembers().map((one) => ({ ...one, healthy: false, isLeader: false, latencyMs: null }))
    const found = summarize(last, {
      state: 'stopped',
      isCollectorSilent: true,
      error: 'No collector has reported for 40 s.',
    })
    expect(found).toMatchObject({
      tone: 'critical',
      sentence: expect.stringMatching(/^No data since .*\d\d:\d\d, the collector is not reporting$/),
    })
    expect(found.notes).toEqual([expect.stringMatching(/^Member health has been unknown since /)])
    expect(found.leader).toBeNull()
  })

  it('names the leader, its start time and the term', () => {
    expect(summarize(threeMembers()).leader).toMatchObject({ name: 'etcd-b' })
    expect(summarize(threeMembers()).leader?.text).toMatch(/^since \d\d:\d\d:\d\d, 41 min, term 118$/)
  })

  it('tells the present from a past range', () => {
    expect(summarize(threeMembers(), {}, [], false)).toMatchObject({
      sentence: 'Now: 3 of 3 members healthy, tolerates 1 failure',
      notes: ['No leader change seen in the selected 6 h'],
    })
  })

  describe('when the collector started after the leader', () => {
    const leader = { memberId: '1b', name: 'etcd-b', since: null }
    const tenure = (changes: readonly LeaderChange[]) => summarize(threeMembers(), { leader }, changes).leader?.text

    it('takes the start time from the latest change if the source has no terms', () => {
      const scraped = { leader, raftTerm: null, epochs: [] }
      const [first, away, back] = ['1b', '1c', '1b'].map((toMemberId, at) =>
        leaderChange({ toMemberId, at: new Date(NOW_MS + at).toISOString() }),
      )
      expect(leaderSince(scraped, [first, back, away])).toBe(back.at)
      expect(leaderSince(scraped, [first, away])).toBeNull()
    })
    it('takes the start time from the recorded change to this term', () => {
      expect(tenure([leaderChange()])).toMatch(/^since \d\d:\d\d:\d\d, 41 min, term 118$/)
    })
    it.each([
      { name: 'no change recorded', changes: [] },
      { name: 'a change to an earlier term', changes: [leaderChange({ term: '117' })] },
      { name: 'a change to another member', changes: [leaderChange({ toMemberId: '1c' })] },
    ])('reports no start time for $name', ({ changes }) => {
      expect(tenure(changes)).toBe('since an unobserved election, term 118')
    })
    it.each([
      ['before a restore', 10, 'restored', /^since an unobserved election/],
      ['after a restore', 60, 'restored', /, 41 min, /],
      ['before the first epoch', 10, null, /, 41 min, /],
    ])('handles an election with the same term %s', (_, minutesAgo, reason, text) => {
      const epochs = [
        { epoch: reason ? 2 : 1, startedAt: new Date(NOW_MS - minutesAgo * 60_000).toISOString(), reason },
      ]
      expect(summarize(threeMembers(), { leader, epochs }, [leaderChange()]).leader?.text).toMatch(text)
    })
  })

  it('names learners', () => {
    const { notes } = summarize([...threeMembers(), member('a', { id: 'ff', name: '', isLearner: true })])
    expect(notes).toContain('Non-voting learner: ff')
  })
})

describe('leader change counts', () => {
  const planned = leaderChange({ planned: true, classification: 'planned' })
  const unplanned = leaderChange()
  it.each([
    { changes: [], text: 'No leader change seen in 6 h' },
    { changes: [unplanned], text: '1 unplanned change in 6 h' },
    { changes: [planned, planned], text: '2 planned changes in 6 h' },
    { changes: [unplanned, planned, planned], text: '1 unplanned and 2 planned changes in 6 h' },
  ])('formats "$text"', ({ changes, text: tenure }) => {
    expect(formatLeaderChangeCounts(changes, '6 h')).toBe(tenure)
  })
})
