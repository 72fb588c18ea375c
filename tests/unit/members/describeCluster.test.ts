import { describe, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { describeCluster } from '@/lib/members/describeCluster'
import { seatChanges } from '@/lib/members/membership'
import { quorumLoss } from '@/lib/members/quorum'
import { readLine } from '@/lib/members/readLine'

const at = (seconds: number) => 1_800_000_000_000 + seconds * 1_000
const names = ['a', 'b', 'c']

/**
 * Builds a member from one letter per scrape, 5 s apart: Leader, Follower, No leader, or `-` for a failure.
 * `hears` and `addresses` give the last scrape at which its traffic from and to a peer still rises.
 */
function scraped(name: string, letters: string, { hears = {}, addresses = {}, connected = {}, handoverAt = 99 } = {}) {
  const peers = (until: object, index: number) =>
    new Map(names.filter((one) => one !== name).map((one) => [one, 500 * Math.min(index, until[one] ?? 99)]))
  const scrapes = [...letters].map((letter, index) => ({
    atMs: at(5 * index),
    state: { L: 'leader', F: 'follower', N: 'no-leader' }[letter] ?? null,
    changesSeen: Number.NaN,
    processStart: 1,
    handovers: Number(index >= handoverAt),
    connections: new Map(names.map((one) => [one, Number(index <= (connected[one] ?? 99))])),
    receivedBytes: peers(hears, index),
    sendAttempts: peers(addresses, index),
  }))
  return { name, ids: [name], scrapes, lines: [] }
}

const logged = (name: string, ...lines: [seconds: number, kind: string, fields?: object][]) => ({
  name,
  ids: [name],
  scrapes: [],
  lines: lines.map(([seconds, kind, fields]) => ({ atMs: at(seconds), kind, ...fields })),
})
const lanes = ({ members }) =>
  members.map(({ states }) =>
    states
      .map(
        ({ state, fromMs, toMs }) =>
          `${state} ${Math.round((fromMs - at(0)) / 1000)}-${Math.round((toMs - at(0)) / 1000)}`,
      )
      .join(', '),
  )
const verdicts = ({ members }) => members.map(({ verdict }) => verdict)

describe('a failed scrape', () => {
  it('is an outage from its start if the leader hears nothing, although the connection stays open', () => {
    const members = [
      scraped('a', 'LLLLLL', { hears: { c: 2 } }),
      scraped('b', 'FFFFFF', { hears: { c: 0 } }),
      scraped('c', 'FF----'),
    ]
    expect(lanes(describeCluster(members))[2]).toBe('follower 0-5, down 10-25')
  })

  it('is no outage while the leader hears the member, even if one link is cut', () => {
    const members = [scraped('a', 'LLLLLL'), scraped('b', 'FFFFFF', { connected: { c: 1 } }), scraped('c', 'FF----')]
    expect([lanes(describeCluster(members))[2], verdicts(describeCluster(members))[2]]).toEqual([
      'follower 0-5',
      'heard',
    ])
  })

  it('is unknown if only a follower responds, because followers exchange no messages', () => {
    const members = [scraped('a', 'LL----'), scraped('b', 'FFFFFF', { hears: { c: 0 } }), scraped('c', 'FF----')]
    expect(verdicts(describeCluster(members))).toEqual(['heard', null, null])
  })

  it('is unknown if no member responds', () => {
    const members = [scraped('a', 'LL----'), scraped('b', 'FF----'), scraped('c', 'FF----')]
    expect(lanes(describeCluster(members))).toEqual(['leader 0-5', 'follower 0-5', 'follower 0-5'])
  })

  it('is an outage if a member without a leader hears nothing, unless the cluster still commits writes', () => {
    const members = [scraped('a', 'LL----'), scraped('b', 'FFNNNN', { hears: { a: 1, c: 1 } }), scraped('c', 'FF----')]
    expect(verdicts(describeCluster(members))).toEqual(['down', null, 'down'])
    expect(verdicts(describeCluster(members, { commitsMs: [10, 15, 20, 25].map(at) }))).toEqual([null, null, null])
  })

  it.each([
    ['removed', { c: 2 }],
    ['down', {}],
  ])('of a disconnected member is judged as %s by whether the leader still sends to it', (verdict, addresses) => {
    const lost = { hears: { c: 2 }, connected: { c: 1 } }
    const members = [
      scraped('a', 'LLLLLL', { ...lost, addresses }),
      scraped('b', 'FFFFFF', lost),
      scraped('c', 'FF----'),
    ]
    expect(verdicts(describeCluster(members))[2]).toBe(verdict)
  })
})

describe('a leader change', () => {
  const changed = (options = {}) => [scraped('a', 'LLFF', options), scraped('b', 'FFLL'), scraped('c', 'FFFF')]

  it.each([
    [2, true],
    [99, false],
  ])('with a MoveLeader call counted at scrape %i is planned: %s', (handoverAt, planned) => {
    expect(describeCluster(changed({ handoverAt })).changes).toMatchObject([{ fromName: 'a', toName: 'b', planned }])
  })

  // On etcd 3.5.30, 1 of 45 scrapes that waited for a frozen leader had its old role and the new count.
  it.each([
    ['a scrape that the old leader answers while it steps down', 'LL-L', '1112', 'FFLL', ['a>b']],
    ['such a scrape before the new leader is seen', 'LLLF', '1122', 'FFLL', ['a>b']],
    ['such a scrape that is the newest one', 'LLL', '112', 'FFF', []],
    ['a leader that returns after its successor', 'LL-L', '1113', 'FFLF', ['a>b', 'b>a']],
    ['a leader that returns without having seen its successor', 'LL-LL', '11122', 'FFL--', ['a>b', 'b>a']],
    ['a re-election', 'LLLL', '1122', 'FFFF', ['a>a']],
    ['a re-election before a change', 'LLLF', '1123', 'FFFL', ['a>a', 'a>b']],
  ])('is counted correctly for %s', (_case, roles, counts, others, expected) => {
    const a = scraped('a', roles)
    for (const [index, scrape] of a.scrapes.entries()) scrape.changesSeen = Number(counts[index])
    const { changes } = describeCluster([a, scraped('b', others)])
    expect(changes.map(({ fromName, toName }) => `${fromName}>${toName}`)).toEqual(expected)
  })

  it('is not planned by a handover that another member counted', () => {
    const [a, b] = changed()
    expect(describeCluster([a, b, scraped('c', 'FFFF', { handoverAt: 2 })]).changes).toMatchObject([{ planned: false }])
  })

  it('bounds the time without a leader by the last scrape of the old leader, with an election timeout of 30 s', () => {
    const [a, b] = [scraped('a', 'LLL-------'), scraped('b', 'FFFFFFFFFL')]
    const { lines } = logged(
      'b',
      [41, 'leader-lost', { peer: 'a', term: 4 }],
      [42, 'leader-elected', { peer: 'b', term: 5 }],
    )
    expect(describeCluster([a, b]).changes).toMatchObject([{ atMs: at(45), leaderlessMs: 35_000 }])
    expect(describeCluster([a, { ...b, lines }]).changes).toMatchObject([{ atMs: at(42), leaderlessMs: 32_000 }])
  })

  it('is recorded once with the term from the log, although the clock of the member is 20 s ahead', () => {
    const [a, b, c] = changed()
    const { lines } = logged(
      'b',
      [28, 'leader-transfer', { peer: 'a', term: 4 }],
      [28, 'leader-lost', { peer: 'a', term: 5 }],
      [28, 'leader-elected', { peer: 'b', term: 5 }],
    )
    expect(describeCluster([a, { ...b, lines }, c]).changes).toMatchObject([
      { term: 5n, planned: true, seenMs: at(10) },
    ])
  })
})

describe('from logs alone', () => {
  const fromLogs = (...members) =>
    lanes(describeCluster(members, { logged: { fromMs: at(0), toMs: at(100) }, assumesFollowers: true }))
  const elected = (seconds: number, peer: string, term: number) => [seconds, 'leader-elected', { peer, term }]
  const probes = (peer: string, ...times: number[]) => times.map((seconds) => [seconds, 'peer-unhealthy', { peer }])

  it('a fatal exit and the failures that its peers log are one outage', () => {
    const a = logged('a', elected(0, 'a', 2), ...probes('c', 22, 50, 80, 99))
    expect(fromLogs(a, logged('c', elected(0, 'a', 2), [20, 'fatal']))[1]).toBe('follower 0-20, down 20-100')
  })

  it('a replaced leader that logs nothing is down until its next line', () => {
    const b = logged('b', elected(0, 'a', 2), [20, 'leader-lost', { peer: 'a', term: 2 }], elected(21, 'b', 3))
    expect(fromLogs(logged('a', elected(0, 'a', 2), elected(60, 'b', 3)), b)[0]).toBe(
      'leader 0-20, down 20-60, follower 60-100',
    )
  })

  it.each([
    ['runs if it logged the broken link too', [[21, 'peer-inactive', { peer: 'b' }]], false],
    ['is down otherwise', [], true],
  ])('a quiet member that one without a leader cannot reach %s', (_, own, isDown) => {
    const link = (seconds: number, kind: string) => [seconds, kind, { peer: 'a', term: 2 }]
    const b = logged(
      'b',
      elected(0, 'a', 2),
      link(20, 'leader-lost'),
      link(22, 'peer-inactive'),
      link(35, 'peer-active'),
      elected(36, 'a', 2),
    )
    const a = logged('a', elected(0, 'a', 2), ...own, [35, 'peer-active', { peer: 'b' }])
    expect(fromLogs(a, b)[0].includes('down')).toBe(isDown)
  })

  it('members that log nothing while another has no leader are unknown', () => {
    const b = logged('b', elected(0, 'a', 2), [20, 'leader-lost', { peer: 'a', term: 2 }], [99, 'election-started'])
    expect(fromLogs(logged('a', elected(0, 'a', 2)), b)[0]).toMatch(/^leader 0-20(, leader 99-100)?$/)
  })
})

describe('a member that was added before the logs began, and is removed', () => {
  const removal = (voters: string[]) => [
    [50, 'configuration', { voters }],
    [50, 'peer-removed', { peer: 'd' }],
  ]
  const stateOf = (lines, own = logged('d')) => {
    const context = { logged: { fromMs: at(0), toMs: at(100) }, assumesFollowers: true }
    return describeCluster([logged('a', ...lines), own], context).members[1].states[0].state
  }

  it('has the seat that an earlier configuration shows', () => {
    expect(stateOf([[10, 'configuration', { voters: ['a', 'b'], learners: ['d'] }], ...removal(['a', 'b'])])).toBe(
      'learner',
    )
    expect(stateOf([[10, 'configuration', { voters: [...names, 'd'] }], ...removal(names)])).toBe('follower')
  })

  it('is otherwise not counted as a fourth voter, unless it shows that it votes', () => {
    expect(stateOf(removal(names))).toBe('learner')
    expect(stateOf(removal(['a', 'b']))).toBe('follower')
    expect(stateOf(removal(names), scraped('d', 'FFF'))).toBe('follower')
  })
})

// The lines are from etcd 3.5.30, which replays earlier changes at every start.
it('reads additions, promotions and removals, but not their replay', () => {
  const [one, two] = ['12149913025841663968', '17029772576949506806']
  const configuration = (text: string) => ({ msg: `a89d2986252f0fe0 switched to configuration ${text}` })
  const changes = [
    configuration(`voters=(${one}) learners=(${two})`),
    { msg: 'added member', 'added-peer-id': 'ec55e7ee5ec392f6' },
    configuration(`voters=(${one} ${two})`),
    configuration(`voters=(${one})`),
    { msg: 'removed member', 'removed-remote-peer-id': 'ec55e7ee5ec392f6' },
  ]
  const read = (records: object[]) => {
    const lines = records.map((record, index) =>
      JSON.stringify({ level: 'info', ts: new Date(at(index)), caller: 'membership/cluster.go:1', ...record }),
    )
    const { entries } = createLogParser({ member: 'a' }).parse(lines, at(99))
    return seatChanges([{ lines: entries.map(readLine) }]).map(({ id, from, to }) => [id, from, to])
  }
  expect(read(changes)).toEqual([
    ['ec55e7ee5ec392f6', null, 'learner'],
    ['ec55e7ee5ec392f6', 'learner', 'voter'],
    ['ec55e7ee5ec392f6', 'voter', null],
  ])
  expect(read([{ msg: 'starting an etcd server' }, ...changes, { msg: 'ready to serve client requests' }])).toEqual([])
})

it.each([
  [['down', 'down', 'no-leader'], 'lost'],
  [['down', undefined, 'no-leader'], 'lost'],
  [[undefined, undefined, 'no-leader'], 'doubtful'],
  [[undefined, 'follower', 'no-leader'], null],
  [[undefined, undefined, 'down'], null],
  [['down', 'down', 'follower', 'leader'], 'lost'],
])('judges the quorum of %j as %s', (states, loss) => {
  expect(quorumLoss(states)).toBe(loss)
})

it('takes closed metrics ports for an outage only if the commits stop too', () => {
  const members = [scraped('a', 'LL----'), scraped('b', 'FF----'), scraped('c', 'FF----')]
  for (const scrape of members.flatMap(({ scrapes }) => scrapes)) scrape.isRefused = scrape.state === null
  expect(verdicts(describeCluster(members, { commitsMs: [at(10), at(25)] }))).toEqual([null, null, null])
  expect(verdicts(describeCluster(members, { commitsMs: [at(10), at(15)] }))).toEqual(['down', 'down', 'down'])
})

it('finds an election if the same leader returns from a gap as a new process', () => {
  const members = [scraped('a', 'LL---L'), scraped('b', 'FF---F')]
  expect(describeCluster(members).changes).toEqual([])
  members[0].scrapes[5].processStart = at(15) / 1000
  expect(describeCluster(members).changes).toMatchObject([{ fromName: 'a', toName: 'a' }])
})
