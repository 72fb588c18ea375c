import { describe, expect, it } from 'vitest'
import {
  compareHashes,
  type HashRound,
  type HashTarget,
  hashRound,
  pinnedRevision,
} from '@/lib/collector/members/consistency/hashCheck'
import { HashChecker } from '@/lib/collector/members/consistency/hashChecker'
import { AppError } from '@/lib/core/errors'
import { RevisionCompactedError } from '@/lib/etcd'
import { parseEndpoint } from '@/lib/etcd/connection/endpoint'

const hashOf = (memberId: string, hash: number, compactRevision = 5n, revision = 10n) => ({
  memberId,
  revision,
  result: { hash, compactRevision },
})

describe('hash comparison', () => {
  const rows = [
    { name: 'all equal', given: [hashOf('a', 1), hashOf('b', 1), hashOf('c', 1)], agrees: [true, true, true] },
    {
      name: 'one of three differs',
      given: [hashOf('a', 1), hashOf('b', 2), hashOf('c', 1)],
      agrees: [true, false, true],
    },
    { name: 'a tie marks nobody', given: [hashOf('a', 1), hashOf('b', 2)], agrees: [null, null] },
    { name: 'a single member has nothing to compare with', given: [hashOf('a', 1)], agrees: [null] },
    {
      name: 'another compact revision is not comparable',
      given: [hashOf('a', 1), hashOf('b', 1), hashOf('c', 9, 7n)],
      agrees: [true, true, null],
    },
    {
      name: 'another revision is not comparable',
      given: [hashOf('a', 1), hashOf('b', 2, 5n, 11n)],
      agrees: [null, null],
    },
  ]
  it.each(rows)('$name', ({ given, agrees }) => {
    const hashes = compareHashes(given)
    expect(given.map((g) => hashes.get(g.memberId)?.agrees)).toEqual(agrees)
  })

  it('prints the hash as eight hex digits with the revisions it was taken at', () => {
    expect(compareHashes([hashOf('a', 0xbeef)]).get('a')).toEqual({
      revision: '10',
      compactRevision: '5',
      value: '0000beef',
      agrees: null,
    })
  })
})

it('reports compact revision 0 instead of -1 if there was no compaction', () => {
  expect(compareHashes([hashOf('a', 1, -1n)]).get('a')?.compactRevision).toBe('0')
})

/** Simulates a member that hashes only the revisions it has. A `strict` one also rejects its compact revision. */
const target = (memberId: string, revision: bigint, compacted: bigint, strict = false): HashTarget => ({
  memberId,
  revision,
  async hashKv(requested) {
    const { authority } = endpoint
    if (requested < compacted || (strict && requested === compacted)) throw new RevisionCompactedError(endpoint)
    if (requested > revision) throw new Error(`${authority}: required revision is a future revision`)
    return { hash: Number(requested), compactRevision: compacted }
  },
})
const endpoint = parseEndpoint('http://10.0.0.1:2379')
const { signal } = new AbortController()
const summaryOf = ({ hashes }: HashRound) => [...hashes].map(([id, { revision, agrees }]) => [id, revision, agrees])

describe('hashRound', () => {
  it.each<[string, bigint[], bigint, bigint | null]>([
    ['the newest revision that all members have', [12n, 10n, 11n], 3n, 10n],
    ['the compact revision if nothing is newer', [10n, 10n], 10n, 10n],
    ['a revision that ignores a member behind the compaction', [28n, 43n, 44n], 38n, 43n],
    ['no revision without members', [], 0n, null],
    ['no revision if it is unknown', [0n], 0n, null],
    ['no revision if all are compacted', [10n], 11n, null],
  ])('compares at %s', (_, revisions, compacted, pinned) => {
    expect(pinnedRevision(revisions, compacted)).toBe(pinned)
  })

  it('requests the same revision from all members, and tolerates one failure', async () => {
    const broken = { ...target('b', 10n, 3n), hashKv: () => Promise.reject(new Error('gone')) }
    const round = await hashRound([target('a', 12n, 3n), broken, target('c', 11n, 3n)], 0n, signal)
    expect(summaryOf(round)).toEqual([
      ['a', '10', true],
      ['c', '10', true],
    ])
    expect([...round.failures.keys()]).toEqual(['b'])
    expect(round.compactRevision).toBe(3n)
  })

  it('retries at a newer revision after an unexpected compaction', async () => {
    const round = await hashRound([target('a', 28n, 5n), target('b', 43n, 38n), target('c', 44n, 38n)], 5n, signal)
    expect(summaryOf(round)).toEqual([
      ['b', '43', true],
      ['c', '43', true],
    ])
    expect(round.failures.size).toBe(0)
  })

  it('reports no failure if an old version cannot hash the compacted head', async () => {
    const members = [target('a', 10n, 10n, true), target('b', 10n, 10n, true)]
    const round = await hashRound(members, 10n, signal)
    expect(round).toMatchObject({ compactedAt: 10n, denied: false })
    expect(round.hashes.size + round.failures.size).toBe(0)
  })
})

describe('HashChecker', () => {
  /** Runs the checker for `forMs` of simulated time. */
  async function run(targets: () => HashTarget[], forMs: number, dbSizeBytes = 0) {
    const end = new AbortController()
    const time = { ms: 0 }
    const log: string[] = []
    const clock = {
      nowMs: () => time.ms,
      async sleep(ms: number) {
        time.ms += ms
        if (time.ms >= forMs) end.abort()
      },
    }
    const checker = new HashChecker(targets, clock, (message) => log.push(message))
    await checker.run(180_000, end.signal, () => dbSizeBytes)
    return { checker, log, time }
  }

  it.each([
    [100, 20],
    [1_280, 1],
  ])('hashes a database of %i MiB %i times in its first hour', async (mebibytes, expected) => {
    let calls = 0
    const own = target('a', 10n, 1n)
    const hashKv: HashTarget['hashKv'] = (at, until) => {
      calls++
      return own.hashKv(at, until)
    }
    await run(() => [{ ...own, hashKv }, target('b', 10n, 1n)], 3_600_000, mebibytes * 1024 ** 2)
    expect(calls).toBe(expected)
  })

  /** Runs rounds in which each member's hash is its letter. A member's second letter is its hash at earlier revisions. */
  async function afterRounds(...rounds: Record<string, string | null>[]) {
    const end = new AbortController()
    let [at, isHashed] = [0, false]
    const targets = () =>
      Object.entries(rounds[at]).flatMap(([memberId, data]) => {
        const revision = BigInt(10 + at)
        const hashKv = async (asked: bigint) => {
          isHashed = true
          return { hash: data.charCodeAt(asked === revision ? 0 : data.length - 1), compactRevision: 0n }
        }
        return data === null ? [] : { memberId, revision, hashKv }
      })
    async function sleep(ms: number) {
      if (!isHashed || ms < 10_000) return
      isHashed = false
      if (at === rounds.length - 1) return end.abort()
      at++
      checker.noteMembers(Object.keys(rounds[at]))
    }
    const checker = new HashChecker(targets, { nowMs: () => 0, sleep }, () => undefined)
    checker.noteMembers(Object.keys(rounds[0]))
    await checker.run(180_000, end.signal)
    const verdicts = () => Object.fromEntries([...checker.hashes].map(([id, one]) => [id, one.dispute ?? one.agrees]))
    return { checker, verdicts }
  }

  it('counts the silent voters, and remembers only that a silent member differs', async () => {
    const split = await afterRounds({ a: 'A', b: 'A', c: 'B', d: null, e: null })
    expect(split.verdicts()).toEqual({ a: 'no-majority', b: 'no-majority', c: 'no-majority' })
    const stopped = await afterRounds({ a: 'A', b: 'A', c: 'B' }, { a: 'A', b: null, c: null })
    expect(stopped.verdicts()).toEqual({ a: null, c: false })
  })

  it('withdraws a verdict as soon as a member of its majority is replaced', async () => {
    const { checker, verdicts } = await afterRounds({ a: 'A', b: 'A', c: 'B' })
    expect(verdicts()).toEqual({ a: true, b: true, c: false })
    checker.noteMembers(['a', 'c', 'new'])
    expect(verdicts()).toEqual({ a: 'no-majority', c: 'no-majority' })
  })

  it('trusts a majority only while it has the hash that was agreed before', async () => {
    const [agreed, changed] = [
      { a: 'A', b: 'A', c: 'A' },
      { a: 'CA', b: 'DB', c: 'DB' },
    ]
    expect(new Set(Object.values((await afterRounds(agreed, changed)).verdicts()))).toEqual(
      new Set(['majority-changed']),
    )
    const repaired = await afterRounds(agreed, changed, { a: 'EA', new: 'EA', c: 'FB' })
    expect(repaired.verdicts()).toEqual({ a: true, new: true, c: false })
  })

  it('checks again after a twelfth of the interval if a member has stopped', async () => {
    const end = new AbortController()
    const sleeps: number[] = []
    let ids = ['a', 'b', 'c']
    async function sleep(ms: number) {
      if (sleeps.push(ms) === 2) ids = ['a', 'b']
      if (sleeps.length === 3) end.abort()
      checker.noteMembers(['a', 'b', 'c'])
    }
    const checker = new HashChecker(
      () => ids.map((id) => target(id, 10n, 1n)),
      { nowMs: () => 0, sleep },
      () => undefined,
    )
    await checker.run(180_000, end.signal)
    expect([sleeps, [...checker.hashes.keys()]]).toEqual([
      [10_000, 15_000, 15_000],
      ['a', 'b'],
    ])
  })

  it('reports a denial and then retries only rarely', async () => {
    let calls = 0
    const denied: HashTarget = {
      ...target('a', 10n, 1n),
      hashKv() {
        calls++
        return Promise.reject(new AppError('PERMISSION_DENIED', 'User reader may not call HashKV'))
      },
    }
    const { checker, log } = await run(() => [denied, denied, denied], 18 * 3_600_000)
    expect(calls).toBe(3)
    expect(checker.denied).toBe(true)
    expect(log).toEqual([])
  })

  it('retries after the next write if the head was compacted', async () => {
    let targetCalls = 0
    const requested: bigint[] = []
    const member = (id: string, revision: bigint): HashTarget => {
      const own = target(id, revision, 10n, true)
      const hashKv: HashTarget['hashKv'] = (at, until) => {
        requested.push(at)
        return own.hashKv(at, until)
      }
      return { ...own, hashKv }
    }
    const { checker } = await run(() => {
      targetCalls++
      return ['a', 'b'].map((id) => member(id, targetCalls < 12 ? 10n : 11n))
    }, 170_000)
    expect(requested).toEqual([10n, 11n, 11n])
    expect([...checker.hashes.values()].map((hash) => hash.agrees)).toEqual([true, true])
  })
})
