import { describe, expect, it } from 'vitest'
import {
  deriveLeader,
  type LeaderPoll,
  type LeaderState,
  resumeLeader,
  unobservedLeaderlessMs,
} from '@/lib/members/polls/leaderDerivation'
import type { MemberLeaderView } from '@/lib/members/polls/leaderView'
import type { LeaderChangeInput, MemberStateInput } from '@/lib/store'

/**
 * Parses a poll from a line such as `start+duration a:5>a b:5>a c:x`.
 * - `a:5>b`: member a reports term 5 and leader b. The leader `-` is none, and `*` is an unidentified one.
 * - `a:x` is down, `a:?` missed this poll, and a trailing `L` marks a learner.
 * - `!read`: the linearizable read stalled. Otherwise the read succeeds if a leader responds or `+read` is given.
 * - `zzz900`: the collector stalled for 900 ms before the poll.
 * - `announced@400`: how and when the connection to the leader ended.
 */
function poll(line: string): LeaderPoll {
  const [times = '', ...tokens] = line.trim().split(/\s+/)
  const [startedMs = 0, tookMs = 5] = times.split('+').map(Number)
  const members = tokens.filter((w) => w.includes(':')).map(memberOf)
  const unobservedMs = Number(tokens.find((w) => w.startsWith('zzz'))?.slice(3) ?? 0)
  const isServed = tokens.includes('+read') || members.some((m) => m.leader === m.memberId)
  const readPrompt = tokens.includes('!read') ? false : isServed || null
  const [how, when] = tokens.find((w) => w.includes('@'))?.split('@') ?? []
  const kind = (['announced', 'abrupt', 'closed'] as const).find((one) => one === how)
  const disconnect = kind === undefined ? null : { kind, atMs: Number(when) }
  return { startedMs, atMs: startedMs + tookMs, members, readPrompt, revision: 100n, unobservedMs, disconnect }
}

function memberOf(token: string): MemberLeaderView {
  const [memberId = '', rest = ''] = token.split(':')
  const isLearner = rest.endsWith('L')
  const report = rest.replace(/L$/, '')
  const base = { memberId, name: `m-${memberId}`, isLearner }
  const none = { ...base, term: null, leader: null, hasLeader: false }
  if (report === 'x' || report === '?') return { ...none, reachable: report === 'x' ? false : null }
  const [term = '0', leader = '-'] = report.split('>')
  const named = leader === '-' || leader === '*' ? null : leader
  return { ...base, reachable: true, term: BigInt(term), leader: named, hasLeader: leader !== '-' }
}

function run(lines: readonly string[], start: LeaderState | null = null) {
  let state = start
  const changes: LeaderChangeInput[] = []
  const memberStates: MemberStateInput[][] = []
  const holds: boolean[] = []
  // Repeats the last poll, because a change is reported at the second poll that sees it.
  const [, last = ''] =
    /^\S+(.*)$/.exec(
      lines
        .at(-1)
        ?.replace('!read', '')
        .replace(/zzz\d+/, '') ?? '',
    ) ?? []
  const settled = `${poll(lines.at(-1) ?? '').atMs + 150}${last}`
  for (const line of [...lines, settled]) {
    const next = deriveLeader(state, poll(line), 10_000)
    state = next.state
    changes.push(...next.changes)
    memberStates.push([...next.memberStates])
    holds.push(state?.isLeading ?? false)
  }
  return { changes, lanes: memberStates, isLeading: holds, state }
}

/** Formats a leader change as `from>to term leaderless elections transition`. */
const printed = (c: LeaderChangeInput) =>
  `${c.fromMemberId}>${c.toMemberId} t${c.term} ${c.leaderlessMs}ms ${c.elections}e ${c.transition}`

const sequences: { name: string; polls: string[]; changes: string[] }[] = [
  {
    name: 'an announced shutdown is a handover',
    polls: ['0 a:5>a b:5>a c:5>a', '450 a:x b:6>b c:6>b announced@400'],
    changes: ['a>b t6 455ms 1e shutdown'],
  },
  {
    name: 'a leader that waits 7 s for other clients leads until its handover',
    polls: [
      '0 a:5>a b:5>a c:5>a',
      '450 a:x b:5>a c:5>a +read announced@400',
      '7000 a:x b:5>a c:5>a +read announced@400',
      '7300 a:x b:5>a c:5>a +read announced@400',
      '7450 a:x b:6>b c:6>b announced@400',
    ],
    changes: ['a>b t6 455ms 1e shutdown'],
  },
  {
    name: 'a leader killed during its shutdown did not hand over',
    polls: [
      '0 a:5>a b:5>a c:5>a',
      '450 a:x b:5>a c:5>a !read announced@400',
      '1300 a:x b:5>a c:5>a !read announced@400',
      '2100 a:x b:6>b c:6>b announced@400',
    ],
    changes: ['a>b t6 2105ms 1e stopped'],
  },
  {
    name: 'a removed leader has not led since its last read, although all members still name it',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>a b:5>a c:5>a !read', '2200 a:x b:6>b c:6>b abrupt@1400'],
    changes: ['a>b t6 2205ms 1e crash'],
  },
  {
    name: 'an unannounced disconnect is a crash',
    polls: ['0 a:5>a b:5>a c:5>a', '1600 a:x b:6>b c:6>b abrupt@400'],
    changes: ['a>b t6 1605ms 1e crash'],
  },
  {
    name: 'without announcements, an immediate successor shows a handover',
    polls: ['0 a:5>a b:5>a c:5>a', '450 a:x b:6>b c:6>b closed@400'],
    changes: ['a>b t6 455ms 1e shutdown'],
  },
  {
    name: 'without announcements, a missing successor shows a crash',
    polls: ['0 a:5>a b:5>a c:5>a', '1200 a:x b:5>a c:5>a +read closed@400', '1400 a:x b:6>b c:6>b closed@400'],
    changes: ['a>b t6 1405ms 1e crash'],
  },
  {
    name: 'without announcements, a late poll is inconclusive',
    polls: ['0 a:5>a b:5>a c:5>a', '1600 a:x b:6>b c:6>b closed@400'],
    changes: ['a>b t6 1605ms 1e inconclusive'],
  },
  {
    name: 'a frozen leader killed just before the election did not hand over',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:x b:5>a c:5>a !read', '1900 a:x b:6>b c:6>b closed@1850'],
    changes: ['a>b t6 1905ms 1e inconclusive'],
  },
  {
    name: 'a frozen leader stalls reads',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:x b:5>a c:5>a !read', '2000 a:x b:6>b c:6>b'],
    changes: ['a>b t6 2005ms 1e unresponsive'],
  },
  {
    name: 'the first poll and a stable leader cause no change',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>a b:5>a c:5>a'],
    changes: [],
  },
  {
    name: 'the leaderless time after a kill starts at the last response of the leader',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:x b:5>a c:5>a !read', '2000 a:x b:6>- c:5>-', '2200 a:x b:6>b c:6>b'],
    changes: ['a>b t6 2205ms 1e unresponsive'],
  },
  {
    name: 'an old leader that follows at the next poll shows a transfer',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a transfer is recognised if it is polled halfway',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>- b:6>- c:5>a !read', '1200 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1205ms 1e transfer'],
  },
  {
    name: 'a transfer is recognised if only the new leader reports it at first',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>- b:6>b c:5>a', '1200 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a transfer is recognised if all members report the new leader with the old term',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>b b:5>b c:5>b', '1150 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a transfer is recognised if only the new leader reports itself, with the old term',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>- b:5>b c:5>a', '1150 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a transfer is recognised if the successor is still campaigning',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>- b:5>- c:5>a', '1150 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1155ms 1e transfer'],
  },
  {
    name: 'two transfers between polls are one change with two elections',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>c b:6>c c:6>c', '1150 a:7>c b:7>c c:7>c'],
    changes: ['a>c t7 1005ms 2e inconclusive'],
  },
  {
    name: 'a transfer is classified once a late old leader has responded',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:? b:6>b c:6>b', '1150 a:? b:6>b c:6>b', '1300 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'an old leader that is late and then down is inconclusive',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:? b:6>b c:6>b', '1150 a:x b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e inconclusive'],
  },
  {
    name: 'an unresponsive old leader delays the report of the change by only a few seconds',
    polls: ['0 a:5>a b:5>a', '1000 a:? b:6>b', '3000 a:? b:6>b', '6100 a:? b:6>b'],
    changes: ['a>b t6 1005ms 1e inconclusive'],
  },
  {
    name: 'an old leader that follows and then stops is inconclusive',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>b b:6>b c:6>b', '1150 a:x b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e inconclusive'],
  },
  {
    name: 'polls without responses after a collector stall cause no change',
    polls: ['0 a:5>a b:5>a', '9000 a:? b:? zzz8900', '9200 a:? b:?', '9400 a:5>a b:5>a'],
    changes: [],
  },
  {
    name: 'a collector stall does not count as leaderless time',
    polls: ['0 a:5>a b:5>a', '9000 a:? b:? zzz8000', '9200 a:6>b b:6>b'],
    changes: ['a>b t6 1205ms 1e unobserved'],
  },
  {
    name: 'followers that do not identify their leader do not contradict it',
    polls: ['0 a:5>a b:5>* c:5>*', '1000 a:5>a b:5>* c:5>*', '2000 a:6>* b:6>b c:6>*'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'an election that takes longer than a transfer is inconclusive',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>- b:6>- c:6>-', '1600 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1605ms 1e inconclusive'],
  },
  {
    name: 'a leader that restarted between two polls causes an election timeout',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>- b:5>a c:5>a', '1200 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1205ms 1e timeout'],
  },
  {
    name: 'a stalled read shows a timeout, even if the old leader follows immediately',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>a b:5>a c:5>a !read', '2000 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 2005ms 1e timeout'],
  },
  {
    name: 'a read that failed long before the transfer does not count',
    polls: ['0 a:5>a b:5>a !read', '1000 a:5>a b:5>a', '2000 a:6>b b:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a leader that disappears without other evidence is inconclusive',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:x b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e inconclusive'],
  },
  {
    name: 'an old leader that still claims its term is isolated',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:5>a b:5>a c:5>a', '2000 a:5>a b:6>b c:6>b', '3000 a:5>- b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e isolated'],
  },
  {
    name: 'a partitioned member that increments its term causes no change until it rejoins',
    polls: [
      '0 a:5>a b:5>a c:5>a',
      '1000 a:5>a b:5>a c:7>-',
      '2000 a:5>a b:5>a c:9>-',
      '3000 a:10>- b:10>- c:9>-',
      '4000 a:10>a b:10>a c:10>a',
    ],
    changes: ['a>a t10 2005ms 5e timeout'],
  },
  {
    name: 'skipped terms reveal elections between two polls',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:8>c b:8>c c:8>c'],
    changes: ['a>c t8 1005ms 3e inconclusive'],
  },
  {
    name: 'the same leader elected again is a change',
    polls: ['0 a:5>a b:5>a', '1000 a:6>a b:6>a'],
    changes: ['a>a t6 1005ms 1e timeout'],
  },
  {
    name: 'a full outage is one change, leaderless since the last poll with a leader',
    polls: ['0 a:5>a b:5>a', '1000 a:x b:x', '2000 a:x b:x', '3000 a:6>- b:x', '4000 a:7>b b:7>b'],
    changes: ['a>b t7 4005ms 2e timeout'],
  },
  {
    name: 'an unreachable cluster that returns with the same leader causes no change',
    polls: ['0 a:5>a b:5>a', '1000 a:x b:x', '2000 a:5>a b:5>a'],
    changes: [],
  },
  {
    name: 'replacing a member and promoting a learner cause no change',
    polls: ['0 a:5>a b:5>a c:x', '1000 a:5>a b:5>a d:5>aL', '2000 a:5>a b:5>a d:5>a'],
    changes: [],
  },
  {
    name: 'an unreachable leader counts as leading until one election timeout before followers last reported it',
    polls: ['0 a:5>a b:5>a c:5>a', '8000 a:x b:5>a c:5>a', '16000 a:x b:5>a c:5>a', '17000 a:x b:6>b c:6>b'],
    changes: ['a>b t6 11005ms 1e inconclusive'],
  },
  {
    name: 'a long election timeout counts in full if reads stall meanwhile',
    polls: [
      '0 a:5>a b:5>a c:5>a',
      ...[1, 9, 17, 25, 33, 41].map((seconds) => `${seconds}000 a:x b:5>a c:5>a !read`),
      '44000 a:x b:6>b c:6>b',
    ],
    changes: ['a>b t6 44005ms 1e unresponsive'],
  },
  {
    name: 'a polling pause is unobserved, and its leaderless time is capped',
    polls: ['0 a:5>a b:5>a c:5>a', '3600000 a:6>b b:6>b c:6>b'],
    changes: [`a>b t6 ${unobservedLeaderlessMs}ms 1e unobserved`],
  },
  {
    name: 'one member with an older term does not restore the old leader',
    polls: ['0 a:5>a b:5>a c:5>a', '1000 a:6>b b:6>b c:6>b', '2000 a:? b:? c:5>a', '3000 a:6>b b:6>b c:6>b'],
    changes: ['a>b t6 1005ms 1e transfer'],
  },
  {
    name: 'a cluster restored from a backup starts over at its lower term',
    polls: ['0 a:9>a b:9>a c:9>a', '1000 x:2>x y:2>x z:2>x', '2000 x:3>y y:3>y z:3>y'],
    changes: ['x>y t3 1005ms 1e transfer'],
  },
]

describe('leader derivation', () => {
  it.each(sequences)('$name', ({ polls, changes }) => {
    expect(run(polls).changes.map(printed)).toEqual(changes)
  })

  it('reports a change that happened during a collector restart once, timed from the last observation', () => {
    const resumed = resumeLeader({ term: 5n, memberId: 'a', lastSeenMs: 10_000 })
    const { changes } = run(['14000 a:6>b b:6>b', '15000 a:6>b b:6>b'], resumed)
    expect(changes.map(printed)).toEqual(['a>b t6 4005ms 1e unobserved'])
    expect(changes[0]?.fromName).toBe('m-a')
  })

  it('follows another leader of the same term after a restore', () => {
    const restored = [20, 21, 22, 23, 24, 25, 26].map((second) => `${second * 1000} a:2>b b:2>b c:2>b`)
    const { changes, state } = run(['0 a:2>a b:2>a c:2>a', ...restored])
    expect(changes).toEqual([])
    expect(state).toMatchObject({ leader: { term: 2n, memberId: 'b' }, successor: null })
  })

  it('reports nothing if the leader is the same after a collector restart', () => {
    const { changes, state } = run(['99000 a:5>a b:5>a'], resumeLeader({ term: 5n, memberId: 'a', lastSeenMs: 10_000 }))
    expect(changes).toEqual([])
    expect(state).toMatchObject({ isLeading: true, name: 'm-a', sinceMs: null })
  })

  it('includes the names, the revision and the response time in a change', () => {
    const { changes, state } = run(['0 a:5>a b:5>a', '1000+30 a:6>b b:6>b'])
    expect(changes[0]).toMatchObject({ fromName: 'm-a', toName: 'm-b', atMs: 1030, revision: 100n })
    expect(state?.sinceMs).toBe(1030)
  })

  it('reports for each poll whether there is a leader', () => {
    const { isLeading: holds } = run([
      '0 a:5>a b:5>a c:5>a',
      '1000 a:x b:5>a c:5>a',
      '2000 a:x b:6>- c:5>-',
      '3000 a:x b:6>b c:6>b',
    ])
    expect(holds.slice(0, 4)).toEqual([true, true, false, true])
  })

  it('rejects a leader whose claim no other member supports', () => {
    expect(run(['0 a:5>a b:5>a c:5>a', '1000 a:5>a b:6>- c:6>-']).isLeading.slice(0, 2)).toEqual([true, false])
  })
})

describe('member states', () => {
  const rows: { look: string; states: string[] }[] = [
    { look: '0 a:5>a b:5>a c:5>aL', states: ['leader', 'follower', 'learner'] },
    { look: '0 a:x b:5>- c:5>-L', states: ['down', 'no-leader', 'no-leader'] },
    { look: '0 a:5>a b:6>b c:6>b', states: ['no-leader', 'leader', 'follower'] },
    { look: '0 a:5>a b:? c:5>*', states: ['leader', 'follower'] },
  ]
  it.each(rows)('$look', ({ look: line, states }) => {
    expect(run([line]).lanes[0]?.map((m) => m.state)).toEqual(states)
  })

  it('shows a new leader once its term is reported, and never as leaderless', () => {
    const { lanes: memberStates } = run(['0 a:5>a b:5>a c:5>a', '1000 a:5>b b:5>b c:5>b', '1150 a:6>b b:6>b c:6>b'])
    const printedStates = memberStates.map((poll) => poll.map((m) => `${m.memberId} ${m.state}`).join(', '))
    expect(printedStates.slice(1, 3)).toEqual(['a follower, c follower', 'a follower, b leader, c follower'])
  })
})

describe('the time of a change', () => {
  const [before, after] = ['a:5>a b:5>a c:5>a', 'a:6>b b:6>b c:6>b']
  const everySecond = (line: string) => Array.from({ length: 8 }, (_, at) => `${2_000 + at * 1_000} ${line}`)
  it.each([
    ['the polls saw it', everySecond(before), undefined],
    ['the polls saw a long time without a leader', everySecond('a:x b:5>- c:5>-'), undefined],
    ['nothing was polled', [], 1_000],
    ['no member responded', everySecond('a:x b:x c:x'), 1_000],
    ['only a member that was cut off responded', everySecond('a:x b:x c:5>-'), 1_000],
  ])('is an interval unless it was observed: %s', (_, between, earliestMs) => {
    const { changes, state } = run([`1000 ${before}`, ...between, `10000 ${after}`])
    expect(changes.map((one) => [one.earliestMs, one.atMs])).toEqual([[earliestMs, 10_005]])
    expect(state.sinceMs).toBe(earliestMs === undefined ? 10_005 : null)
  })

  it('begins with the last stored state after a restart', () => {
    const { changes } = run([`60000 ${after}`], resumeLeader({ term: 5n, memberId: 'a', lastSeenMs: 1_000 }))
    expect(changes).toMatchObject([{ earliestMs: 1_000, atMs: 60_005, revision: null }])
  })
})
