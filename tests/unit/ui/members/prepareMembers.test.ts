import { describe, expect, it } from 'vitest'
import { shortNames, sortMembers } from '@/app/_screens/members/memberNames'
import { prepareMatrix } from '@/app/_screens/members/prepareMatrix'
import {
  bridgeShortGaps,
  maxPoints,
  memberSeries,
  ratePerSecond,
  sumPoints,
} from '@/app/_screens/members/prepareMemberSeries'
import { prepareMembers } from '@/app/_screens/members/prepareMembers'
import { stallsOf, unobservedGaps, withLeaderless } from '@/app/_screens/members/prepareStates'
import type { Cluster } from '@/lib/contract'
import {
  clusterOf,
  leaderChange,
  member,
  memberLabels,
  memberState,
  NOW_MS,
  seriesResponse,
  threeMembers,
  unreachableMember,
} from '../membersFixtures'

describe('member names', () => {
  it('sorts members by name in natural order', () => {
    const named = ['etcd-10', 'etcd-9', 'etcd-1'].map((name, i) => member('a', { id: String(i), name }))
    expect(sortMembers(named).map((one) => one.name)).toEqual(['etcd-1', 'etcd-9', 'etcd-10'])
  })

  it.each([
    { full: ['etcd-eu-1a', 'etcd-eu-1b'], short: ['1a', '1b'], why: 'cut at the last shared separator' },
    { full: ['etcd-1', 'etcd-2'], short: ['etcd-1', 'etcd-2'], why: 'short enough' },
    { full: ['node-long-1', 'node-long-2'], short: ['node-long-1', 'node-long-2'], why: 'one character would remain' },
    { full: ['alphabetical', 'alphanumeric'], short: ['alphabetical', 'alphanumeric'], why: 'no separator' },
    { full: ['etcd-eu-central-1'], short: ['etcd-eu-central-1'], why: 'a single member' },
    { full: ['prod-etcd-x1', 'other-etcd-x2'], short: ['prod-etcd-x1', 'other-etcd-x2'], why: 'nothing shared' },
  ])('shortens $full to $short: $why', ({ full, short }) => {
    expect(shortNames(full)).toEqual(short)
  })
})

describe('member chart lines', () => {
  it('takes the maximum over a member’s peers, and null only if all are null', () => {
    const rtt = seriesResponse([
      {
        labels: memberLabels('a', { to: 'etcd-b' }),
        points: [
          [0, 1],
          [1, null],
          [2, null],
        ],
      },
      {
        labels: memberLabels('a', { to: 'etcd-c' }),
        points: [
          [0, 3],
          [1, 2],
          [2, null],
        ],
      },
    ])
    expect(memberSeries(rtt, [member('a')])[0]?.points).toEqual([
      [0, 3],
      [1, 2],
      [2, null],
    ])
  })

  it('keeps a line with its own colour and style for a member without data', () => {
    const [a, b] = memberSeries(seriesResponse([]), [member('a'), member('b')])
    expect(a?.points).toEqual([])
    expect(b?.color).not.toBe(a?.color)
    expect(b?.style).not.toBe(a?.style)
  })

  it('does not turn missing values into zero when summing', () => {
    expect(
      sumPoints([
        [
          [0, 1],
          [1, null],
        ],
        [
          [0, 2],
          [1, null],
        ],
      ]),
    ).toEqual([
      [0, 3],
      [1, null],
    ])
    expect(sumPoints([[[0, null]], [[0, 2]]])).toEqual([[0, 2]])
    expect(maxPoints([])).toEqual([])
  })

  it('bridges short gaps between samples and keeps longer ones', () => {
    expect(
      bridgeShortGaps(
        [
          [0, 1],
          [10, null],
          [20, 2],
          [30, null],
          [60, null],
          [90, 3],
          [100, null],
        ],
        20,
      ),
    ).toEqual([
      [0, 1],
      [20, 2],
      [30, null],
      [60, null],
      [90, 3],
      [100, null],
    ])
  })
})

describe('changes per second', () => {
  const counts = (points: [number, number | null][]) => seriesResponse([{ labels: { op: 'update' }, points }], 10_000)

  it('divides the last bucket by its recorded time, once a quarter of it has passed', () => {
    const response = counts([
      [0, 100],
      [10_000, 60],
    ])
    expect(ratePerSecond({ ...response, partialBuckets: [[10_000, 6_000]] })).toEqual([
      [0, 10],
      [10_000, 10],
    ])
    expect(ratePerSecond({ ...response, partialBuckets: [[10_000, 1_000]] })).toEqual([
      [0, 10],
      [10_000, null],
    ])
  })

  it('leaves unrecorded buckets empty', () => {
    expect(
      ratePerSecond(
        counts([
          [0, null],
          [10_000, 0],
        ]),
        60_000,
      ),
    ).toEqual([
      [0, null],
      [10_000, 0],
    ])
  })
})

describe('unobserved intervals', () => {
  const span = { fromMs: NOW_MS, toMs: NOW_MS + 600_000 }
  const gapsOf = (states: Parameters<typeof unobservedGaps>[0], nowMs = span.toMs) =>
    unobservedGaps(states, span, nowMs).map(({ fromMs, toMs }) => [(fromMs - NOW_MS) / 1000, (toMs - NOW_MS) / 1000])

  it('reports a gap only where no member was observed', () => {
    expect(
      gapsOf([
        memberState('a', 'leader', 0, 200),
        memberState('b', 'follower', 0, 300),
        memberState('a', 'leader', 400, 600),
      ]),
    ).toEqual([[300, 400]])
  })

  it('counts a member that is down as observed', () => {
    expect(gapsOf([memberState('a', 'down', -100, 700)])).toEqual([])
  })

  it('reports gaps before the first poll and after the last, but not beyond now', () => {
    expect(gapsOf([memberState('a', 'leader', 100, 200)], NOW_MS + 400_000)).toEqual([
      [0, 100],
      [200, 400],
    ])
  })

  it('ignores the pause between two polls', () => {
    expect(gapsOf([memberState('a', 'leader', 0, 100), memberState('a', 'leader', 110, 595)])).toEqual([])
  })

  it('attributes a gap to a collector stall, even a short one', () => {
    const states = [
      memberState('a', 'leader', 0, 100),
      memberState('a', 'leader', 108, 300),
      memberState('a', 'leader', 340, 600),
    ]
    const points: [number, number | null][] = [105, 110, 115, 335, 340].map((s) => {
      return [NOW_MS + s * 1000, s === 105 || s === 335 ? null : s < 200 ? 8 : 40]
    })
    const stalls = stallsOf(seriesResponse([{ labels: {}, points }]))
    expect(unobservedGaps(states, span, span.toMs, stalls)).toMatchObject([
      { fromMs: NOW_MS + 100_000, toMs: NOW_MS + 108_000, reason: 'not observed: etcdscope was stalled' },
      { fromMs: NOW_MS + 300_000, toMs: NOW_MS + 340_000, reason: 'not observed: etcdscope was stalled' },
    ])
  })

  it('does not attribute the time before the first poll to a short stall at startup', () => {
    const stalls = stallsOf(seriesResponse([{ labels: {}, points: [[NOW_MS + 100_000, 1.4]] }]))
    expect(unobservedGaps([memberState('a', 'leader', 98, 600)], span, span.toMs, stalls)).toMatchObject([
      { reason: 'members not observed' },
    ])
  })

  it('reports no gaps while the states are loading', () => {
    expect(unobservedGaps(undefined, span, span.toMs)).toEqual([])
  })
})

describe('the upper bound of the leaderless time on member lanes', () => {
  const lost = leaderChange({ at: new Date(NOW_MS).toISOString(), leaderlessMs: 1840 })
  const states = [
    memberState('a', 'leader', -600, -2),
    memberState('a', 'down', -1, 60),
    memberState('b', 'follower', -600, -2),
    memberState('b', 'leader', 0, 60),
    memberState('c', 'follower', -600, -2),
  ]

  it('appears on every lane whose member was not observed as down or leaderless', () => {
    const added = withLeaderless(states, [lost]).slice(states.length)
    expect(added.map(({ memberId, state }) => [memberId, state])).toEqual([
      ['1b', 'leaderless-bound'],
      ['1c', 'leaderless-bound'],
    ])
    expect(added[0]?.from).toBe(new Date(NOW_MS - 1840).toISOString())
  })

  it('overlaps no leader, and leaves the rest of each term', () => {
    const leadersOf = (all) =>
      withLeaderless(all, [{ ...lost, leaderlessMs: 5_000 }]).filter(({ state }) => state === 'leader')
    const before = memberState('a', 'leader', -600, -5)
    expect(leadersOf(states)).toEqual([before, states[3]])
    expect(leadersOf([memberState('a', 'leader', -600, 60)])).toEqual([before, memberState('a', 'leader', 0, 60)])
  })

  it('omits a member that had already left', () => {
    const left = { ...memberState('c', 'follower', -600, -300), memberId: '1d' }
    const added = withLeaderless([...states, left], [lost]).slice(states.length + 1)
    expect(added.map(({ memberId }) => memberId)).not.toContain(left.memberId)
  })

  it('omits planned and unclassified changes, and those without leaderless time', () => {
    expect(withLeaderless(states, [{ ...lost, classification: 'planned' }])).toBe(states)
    expect(withLeaderless(states, [{ ...lost, classification: 'unknown' }])).toBe(states)
    expect(withLeaderless(states, [{ ...lost, leaderlessMs: 0 }])).toBe(states)
  })

  it('omits a leaderless time that is long enough for polls to observe directly', () => {
    expect(withLeaderless(states, [{ ...lost, leaderlessMs: 36_400 }])).toBe(states)
  })
})

describe('members table rows', () => {
  const none = { fsync: undefined, commit: undefined, roundTrip: undefined }

  it('measures raft lag against the newest index of all members', () => {
    const members = [
      member('a', { raftIndex: '9007199254740993' }),
      member('b', { raftIndex: '9007199254740996' }),
      unreachableMember('c'),
    ]
    const rows = prepareMembers(clusterOf(members), members, none, null)
    expect(rows.map((row) => row.raftLag)).toEqual([3n, 0n, null])
    expect(rows.map((row) => row.role)).toEqual(['follower', 'leader', 'down'])
  })

  it('sets `since` only for the leader', () => {
    const members = threeMembers()
    const rows = prepareMembers(clusterOf(members), members, none, '2026-03-10T13:21:00.000Z')
    expect(rows.map((row) => row.since !== null)).toEqual([false, true, false])
  })

  it('puts the newest measurement and the alarms of a member into its row', () => {
    const members = threeMembers()
    const fsync = seriesResponse([
      {
        labels: memberLabels('a'),
        points: [
          [0, 0.004],
          [1, 0.009],
          [2, null],
        ],
      },
    ])
    const cluster = clusterOf(members, { alarms: [{ memberId: '1a', type: 'NOSPACE' }] })
    const [a, b] = prepareMembers(cluster, members, { ...none, fsync }, null)
    expect(a).toMatchObject({ fsyncSeconds: 0.009, alarms: ['NOSPACE'] })
    expect(b).toMatchObject({ fsyncSeconds: null, alarms: [] })
  })

  it('does not show an old measurement of an unreachable member as current', () => {
    const members = [member('a'), member('b'), unreachableMember('c')]
    const fsync = seriesResponse([{ labels: memberLabels('c'), points: [[0, 0.004]] }])
    expect(prepareMembers(clusterOf(members), members, { ...none, fsync }, null)[2]?.fsyncSeconds).toBeNull()
  })

  it('reports the role as unknown while no collector is running', () => {
    const members = [unreachableMember('a'), unreachableMember('b')]
    const rows = prepareMembers(clusterOf(members, { state: 'stopped' }), members, none, null)
    expect(rows.map((row) => row.role)).toEqual(['unknown', 'unknown'])
  })

  it('shows cluster-wide alarms on every member, and null if alarms cannot be read', () => {
    const alarmsOf = (change: Partial<Cluster>) => {
      const members = [member('a'), member('b')]
      return prepareMembers(clusterOf(members, change), members, none, null).map((row) => row.alarms)
    }
    expect(alarmsOf({ alarms: [{ memberId: '0', type: 'CORRUPT' }] })).toEqual([['CORRUPT'], ['CORRUPT']])
    expect(alarmsOf({})).toEqual([[], []])
    expect(alarmsOf({ alarmsKnown: false })).toEqual([null, null])
  })
})

describe('round trip matrix', () => {
  const members = threeMembers()
  const rtt = seriesResponse([
    {
      labels: memberLabels('a', { to: 'etcd-b' }),
      points: [
        [0, 0.002],
        [1, 0.03],
        [2, null],
      ],
    },
    { labels: memberLabels('b', { to: '1a' }), points: [[0, 0.2]] },
    { labels: memberLabels('c', { to: 'etcd-a' }), points: [[0, null]] },
  ])
  const cell = (row: number, column: number) => prepareMatrix(rtt, members)[row]?.cells[column]

  it('shows the maximum in the window, from row to column', () => {
    expect(cell(0, 1)).toMatchObject({ seconds: 0.03, self: false, shade: 3 })
  })
  it('matches a peer by ID, and warns at etcd’s threshold', () => {
    expect(cell(1, 0)).toMatchObject({ seconds: 0.2, tone: 'warn' })
  })
  it('leaves unmeasured pairs and the diagonal empty', () => {
    expect(cell(2, 0)).toMatchObject({ seconds: null, self: false })
    expect(cell(2, 2)).toMatchObject({ seconds: null, self: true })
  })
})
