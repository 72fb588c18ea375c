import { describe, expect, it } from 'vitest'
import { clusterAlarms } from '@/lib/collector/members/alarms'
import { agreementOf, type ComparisonResults } from '@/lib/collector/members/consistency/agreement'
import {
  type IndexReading,
  type RevisionTarget,
  readRevisions,
  revisionDifferences,
} from '@/lib/collector/members/consistency/revisionCheck'
import { RevisionChecker } from '@/lib/collector/members/consistency/revisionChecker'
import type { MemberStatus } from '@/lib/collector/members/memberTransport'
import { clusterSamples } from '@/lib/collector/members/metrics/clusterSamples'
import type { KnownMember } from '@/lib/collector/members/polling/knownMembers'
import { statusOf } from '../../support/fakes/fakeMembers'
import { seededRandom } from '../../support/generators/seededRandom'

const reading = (revision: number, applied: number, committed = applied): IndexReading => {
  return { revision: BigInt(revision), appliedIndex: BigInt(applied), committedIndex: BigInt(committed) }
}
const readings = (members: Record<string, readonly IndexReading[]>) => new Map(Object.entries(members))
const pairs = (members: Record<string, readonly IndexReading[]>) =>
  revisionDifferences(readings(members)).map(({ ahead, behind }) => `${ahead} ahead of ${behind}`)

describe('revisionDifferences', () => {
  const idle = (revision: number, applied: number) => [reading(revision, applied), reading(revision, applied)]
  it.each([
    {
      name: 'finds no difference at the same index and revision',
      given: { a: idle(38, 20), b: idle(38, 20) },
      found: [],
    },
    {
      name: 'finds the member that differs from both others',
      given: { a: idle(28, 20), b: idle(38, 20), c: idle(38, 20) },
      found: ['b ahead of a', 'c ahead of a'],
    },
    {
      name: 'ignores a lagging member that has applied less',
      given: { a: idle(28, 10), b: idle(38, 20) },
      found: [],
    },
    {
      name: 'finds a difference that persists while both apply the same entries',
      given: {
        a: [reading(100, 50), reading(101, 51), reading(102, 52)],
        b: [reading(110, 50), reading(111, 51), reading(112, 52)],
      },
      found: ['b ahead of a'],
    },
    {
      name: 'ignores a starting member whose applied index lags behind its data',
      given: { a: [reading(38, 5, 20), reading(38, 9, 20)], b: idle(30, 12) },
      found: [],
    },
    { name: 'needs more than one reading', given: { a: [reading(28, 20)], b: [reading(38, 20)] }, found: [] },
    {
      name: 'ignores servers before 3.4, which report no applied index',
      given: { a: idle(28, 0), b: idle(38, 0) },
      found: [],
    },
  ])('$name', ({ given, found }) => {
    expect(pairs(given)).toEqual(found)
  })
})

/**
 * Simulates members that apply one log at their own pace. As in a scrape, a reading takes the revision, applied index
 * and committed index at different times, in any order. Member a has `ahead` extra revisions from the start.
 */
function race(seed: number, entriesPerStep: number, ahead: number) {
  const random = seededRandom(seed)
  const revisionAt = [1]
  const revisionOf = (index: number) => {
    for (let i = revisionAt.length; i <= index; i++)
      revisionAt.push((revisionAt[i - 1] ?? 1) + (random() < 0.7 ? 1 : 0))
    return revisionAt[index] ?? 1
  }
  let committed = 100
  const applied = { a: 100, b: 100, c: 100 }
  const ids = ['a', 'b', 'c'] as const
  const step = () => {
    committed += Math.floor(random() * entriesPerStep * 2)
    for (const id of ids) applied[id] += Math.floor(random() * (committed - applied[id] + 1))
  }
  const found: Record<string, IndexReading[]> = { a: [], b: [], c: [] }
  for (let round = 0; round < 6; round++) {
    for (const id of ids) {
      const parts = { revision: 0, appliedIndex: 0, committedIndex: 0 }
      const order = (['revision', 'appliedIndex', 'committedIndex'] as const).toSorted(() => random() - 0.5)
      for (const part of order) {
        if (part === 'revision') parts.revision = revisionOf(applied[id]) + (id === 'a' ? ahead : 0)
        else parts[part] = part === 'appliedIndex' ? applied[id] : committed
        step()
      }
      found[id]?.push(reading(parts.revision, parts.appliedIndex, parts.committedIndex))
    }
  }
  return pairs(found)
}

describe('readings that race with writes', () => {
  it('never reports a difference between members with the same data', () => {
    for (let seed = 1; seed <= 2_000; seed++) expect(race(seed, seed % 40, 0), `seed ${seed}`).toEqual([])
  })

  it('detects a member whose lead exceeds the entries applied between readings', () => {
    for (let seed = 1; seed <= 200; seed++) {
      expect(race(seed, 1, 100), `seed ${seed}`).toEqual(['a ahead of b', 'a ahead of c'])
    }
  })
})

describe('agreementOf', () => {
  const members = ['a', 'b', 'c'].map((id) => ({ id, name: `m-${id}`, isLearner: false, status: {} }))
  const difference = (ahead: string, behind: string) => {
    return { ahead, behind, index: 20n, aheadRevision: 38n, behindRevision: 28n }
  }
  const hash = (agrees: boolean | null) => ({ revision: '38', compactRevision: '1', value: 'ab', agrees })
  const allMembers = new Set(['a', 'b', 'c'])
  const none: ComparisonResults = { hashes: new Map(), differences: [], revisions: allMembers }
  const agrees = (compared: ComparisonResults, of = members) => of.map(({ id }) => agreementOf(id, of, compared).agrees)

  it.each<{ name: string; compared: ComparisonResults; expected: (boolean | null)[] }>([
    { name: 'marks no member if there is no difference', compared: none, expected: [true, true, true] },
    {
      name: 'returns null before any comparison',
      compared: { ...none, revisions: new Set() },
      expected: [null, null, null],
    },
    {
      name: 'marks the member that differs from both others',
      compared: { ...none, differences: [difference('b', 'a'), difference('c', 'a')] },
      expected: [false, true, true],
    },
    {
      name: 'marks no member if no two agree',
      compared: { ...none, differences: [difference('b', 'a'), difference('c', 'a'), difference('c', 'b')] },
      expected: [null, null, null],
    },
    {
      name: 'marks a member with a different hash at equal revisions',
      compared: {
        ...none,
        hashes: new Map([
          ['a', hash(true)],
          ['b', hash(false)],
          ['c', hash(true)],
        ]),
      },
      expected: [true, false, true],
    },
    {
      name: 'marks a member at a different revision, even without its hash',
      compared: {
        ...none,
        differences: [difference('b', 'a'), difference('c', 'a')],
        hashes: new Map([
          ['b', hash(true)],
          ['c', hash(true)],
        ]),
      },
      expected: [false, true, true],
    },
  ])('$name', ({ compared, expected }) => expect(agrees(compared)).toEqual(expected))

  it.each([
    ['two voters', members.slice(0, 2)],
    ['a silent third voter', [...members.slice(0, 2), { ...members[2], status: null }]],
    ['a learner as the third member', [...members.slice(0, 2), { ...members[2], isLearner: true }]],
  ])('reports a dispute, and marks neither of two differing members, with %s', (_, all) => {
    const compared = { ...none, differences: [difference('b', 'a')] }
    for (const id of ['a', 'b'])
      expect(agreementOf(id, all, compared)).toMatchObject({ agrees: null, isDisputed: true })
    const samples = clusterSamples(all, compared, { alarms: [], alarmsKnown: false }, [])
    expect(samples.filter(({ value }) => value === 0)).toMatchObject([{ metric: 'etcdscope_hash_agrees' }])
    expect(samples.find(({ value }) => value === 0).labels).toEqual({})
  })

  it.each([
    [[], ['a']],
    [[['a', hash(false)]], []],
  ])('records that only a revision differs, unless a hash does too: %j', (hashes, expected) => {
    const compared = { ...none, differences: [difference('b', 'a'), difference('c', 'a')], hashes: new Map(hashes) }
    const samples = clusterSamples(members, compared, { alarms: [], alarmsKnown: false }, [])
    const marked = samples.filter(({ metric }) => metric === 'etcdscope_only_revision_differs')
    expect(marked.map(({ labels }) => labels.member_id)).toEqual(expected)
  })

  it('marks a learner that differs from the voters, and none of them', () => {
    const all = [...members, { id: 'l', name: 'l', isLearner: true, status: {} }]
    const differences = members.map(({ id }) => difference(id, 'l'))
    expect(agrees({ ...none, revisions: new Set(['a', 'b', 'c', 'l']), differences }, all)).toEqual([
      true,
      true,
      true,
      false,
    ])
  })

  it('describes the difference with member names', () => {
    const compared = { ...none, differences: [difference('b', 'a'), difference('c', 'a')] }
    expect(agreementOf('a', members, compared).difference).toBe(
      'After the same raft entries it is at revision 28, and m-b at 38',
    )
  })
})

describe('RevisionChecker', () => {
  const clock = { time: 0, nowMs: () => clock.time, sleep: async () => undefined }
  const diverged = () => readings({ a: [reading(28, 20), reading(28, 20)], b: [reading(38, 20), reading(38, 20)] })
  const equal = () => readings({ a: [reading(38, 30), reading(38, 30)], b: [reading(38, 30), reading(38, 30)] })
  const underWrites = () => readings({ a: [reading(40, 30), reading(45, 35)], b: [reading(41, 31), reading(46, 36)] })

  it('confirms a difference in a second round, keeps it while writes hide it, and drops it once fixed', () => {
    const log: string[] = []
    const checker = new RevisionChecker(
      () => [],
      clock,
      (message) => log.push(message),
    )
    checker.applyRound(diverged())
    expect(checker.differences).toEqual([])
    checker.applyRound(diverged())
    expect(checker.differences).toMatchObject([{ ahead: 'b', behind: 'a', aheadRevision: 38n, behindRevision: 28n }])
    expect(log).toHaveLength(1)
    checker.applyRound(underWrites())
    expect(checker.differences).toHaveLength(1)
    checker.applyRound(equal())
    expect(checker.differences).toEqual([])
  })

  it('forgets a member that left', () => {
    const checker = new RevisionChecker(
      () => [],
      clock,
      () => undefined,
    )
    checker.applyRound(diverged())
    checker.applyRound(diverged())
    checker.applyRound(readings({ b: [reading(38, 20), reading(38, 20)], c: [] }))
    expect(checker.differences).toEqual([])
  })

  it('queries members in lockstep, and uses scraped readings if Status is denied', async () => {
    const status = (memberId: string, leader: string | null = 'a'): MemberStatus => {
      const index = { revision: 38n, raftTerm: 2n, raftIndex: 20n, raftAppliedIndex: 20n }
      const sizes = { dbSizeBytes: 1, dbSizeInUseBytes: 1, quotaBytes: null }
      const role = { leader, hasLeader: leader !== null, isLearner: false }
      return { clusterId: 'c', memberId, version: '3.5.30', errors: [], ...role, ...index, ...sizes }
    }
    const queried: string[] = []
    const target = (memberId: string, respond: () => MemberStatus): RevisionTarget => {
      const query = async () => {
        queried.push(memberId)
        return respond()
      }
      return { memberId, status: query, scraped: () => [] }
    }
    const found = await readRevisions(
      [
        target('a', () => status('a')),
        target('b', () => status('b', null)),
        target('c', () => {
          throw new Error('gone')
        }),
        { memberId: 'd', status: null, scraped: () => [reading(38, 20)] },
      ],
      new AbortController().signal,
    )
    expect([...found].map(([id, own]) => [id, own.length])).toEqual([
      ['a', 4],
      ['b', 0],
      ['c', 0],
      ['d', 1],
    ])
    expect(queried).toEqual(['a', 'b', 'c', 'a', 'a', 'a'])
  })
})

describe('clusterSamples', () => {
  const member = (status: MemberStatus | null): KnownMember => ({
    id: 'a',
    name: 'm-a',
    clientUrls: [],
    peerUrls: [],
    isLearner: false,
    latencyMs: 1,
    endpoint: null,
    liveness: status === null ? 'silent' : 'answered',
    requestedMs: null,
    error: null,
    healthy: status !== null,
    status,
  })
  const corrupt = [{ memberId: '0', type: 'CORRUPT' as const }]
  const none: ComparisonResults = { hashes: new Map(), differences: [], revisions: new Set() }
  const samples = (status: MemberStatus | null, scraped: typeof corrupt, compared = none) =>
    clusterSamples([member(status)], compared, clusterAlarms([member(status)], scraped), []).map(
      ({ labels, value }) => `${labels.type ?? 'agrees'} ${labels.member ?? 'cluster'} ${value}`,
    )
  const status = (errors: readonly string[] | null) => statusOf('a', 'a', { errors })

  it.each([
    ['ignores an alarm that only a member reports which is cut off and behind', false, 9n, 0],
    ['ignores an old alarm that a member replays while it catches up', true, 200n, 0],
    ['keeps an alarm that a working member still reports', true, 9n, 1],
  ])('%s', (_, hasLeader, raftAppliedIndex, count) => {
    const behind = { ...status(['alarm:NOSPACE ']), hasLeader, raftAppliedIndex: 5n }
    const current = { ...status([]), hasLeader: true, raftAppliedIndex }
    expect(clusterAlarms([{ status: behind }, { status: current }], []).alarms).toHaveLength(count)
  })

  it.each([
    {
      name: 'stores 0 without an alarm',
      found: samples(status([]), []),
      expected: ['CORRUPT cluster 0', 'NOSPACE m-a 0', 'CORRUPT m-a 0'],
    },
    {
      name: 'stores a cluster-wide alarm',
      found: samples(status(['alarm:CORRUPT ']), []),
      expected: ['CORRUPT cluster 1', 'NOSPACE m-a 0', 'CORRUPT m-a 0'],
    },
    { name: 'stores no 0 if the user cannot read alarms', found: samples(status(null), []), expected: [] },
    {
      name: 'stores an alarm from the metrics',
      found: samples(status(null), corrupt),
      expected: ['CORRUPT cluster 1'],
    },
    {
      name: 'stores no agreement for a member that does not respond',
      found: samples(null, [], {
        ...none,
        hashes: new Map([['a', { revision: '1', compactRevision: '0', value: '1', agrees: true }]]),
      }),
      expected: [],
    },
  ])('$name', ({ found, expected }) => expect(found).toEqual(expected))
})
