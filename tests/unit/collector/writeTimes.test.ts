import { describe, expect, it } from 'vitest'
import { lookaheadEvents } from '@/lib/collector/recording/eventBatch'
import { estimateWriteTimes, observedTime, type TimedChange } from '@/lib/collector/recording/writeTimes'
import { seededRandom } from '../../support/generators/seededRandom'

const changes = (...rows: [revision: number, ms: number | null][]): TimedChange[] =>
  rows.map(([revision, ms]) => ({ revision: BigInt(revision), written: ms === null ? null : { ms, stamped: true } }))

describe('observedTime', () => {
  it.each([
    ['uses the receive time for the first change', 100, null, 100, 'observed'],
    ['uses a receive time after the last change', 100, 90, 100, 'observed'],
    ['keeps the last time after a small backward clock step', 100, 120, 120, 'observed'],
    ['returns a bound after a change dated in the future', 100, 5_000, 5_000, 'bound'],
  ])('%s', (_, received, last, atMs, atSource) => {
    expect(observedTime(received, last)).toEqual({ atMs, atSource })
  })

  it('returns a bound while the system clock is unreliable', () => {
    expect(observedTime(100, 90, true)).toEqual({ atMs: 100, atSource: 'bound' })
  })
})

/** A timestamp so far ahead of the receive time that clock skew cannot explain it. */
const ahead = 5_000_000

describe('estimateWriteTimes', () => {
  it.each([
    ['uses the receive time without timestamps', changes([1, null], [2, null]), null, [1000, 1000]],
    ['uses the last stored time if the clock is behind it', changes([1, null]), 2000, [2000]],
    ['keeps consistent timestamps', changes([1, 100], [2, 200]), null, [100, 200]],
    ['applies the first timestamp to earlier changes', changes([1, null], [2, 200]), null, [200, 200]],
    ['uses the previous time for a missing timestamp', changes([1, 100], [2, null], [3, 300]), null, [100, 100, 300]],
    [
      'ignores a timestamp that is ahead of the next ones',
      changes([1, 100], [2, 900], [3, 200], [4, 300]),
      null,
      [100, 100, 200, 300],
    ],
    [
      'ignores a timestamp that is before the previous ones',
      changes([1, 100], [2, 300], [3, 10], [4, 400]),
      null,
      [100, 300, 300, 400],
    ],
    ['ignores a timestamp in the future', changes([1, 100], [2, ahead]), null, [100, 100]],
    ['uses the receive time if all timestamps are in the future', changes([1, ahead]), null, [1000]],
    ['caps a slightly fast clock at the receive time', changes([1, 1500]), null, [1000]],
    ['never dates before the last stored change', changes([1, 100], [2, 400]), 250, [250, 400]],
    ['gives all events of a revision its newest time', changes([1, 100], [1, 300], [2, null]), null, [300, 300, 300]],
    ['ignores a zero timestamp', changes([1, 0], [2, 200]), null, [200, 200]],
  ])('%s', (_, rows, lastAtMs, expected) => {
    expect(estimateWriteTimes(rows, { receivedAtMs: 1000, lastAtMs })).toEqual(expected)
  })

  it('dates a change without a timestamp by the previous change, if the keyspace has timestamps', () => {
    const undated = changes([1, null], [2, null])
    const bounds = { receivedAtMs: 1000, hasTimestamps: true }
    expect(estimateWriteTimes(undated, { ...bounds, lastAtMs: 250 })).toEqual([250, 250])
    expect(estimateWriteTimes(undated, { ...bounds, lastAtMs: null })).toEqual([1000, 1000])
    expect(estimateWriteTimes(undated, { ...bounds, lastAtMs: null, fallbackMs: 250 })).toEqual([250, 250])
  })

  it("prefers the API server's timestamps to a node's", () => {
    const node = { revision: 2n, written: { ms: 900, stamped: false } }
    const rows = [...changes([1, 100]), node, { ...node, revision: 3n }, ...changes([4, 200])]
    expect(estimateWriteTimes(rows, { receivedAtMs: 1000, lastAtMs: null })).toEqual([100, 100, 100, 200])
  })

  it.each([
    ['ignores a timestamp after notAfterMs', changes([1, 100_000], [2, 900_000]), 500_000, [100_000, 100_000]],
    ['ignores notAfterMs if most timestamps are later', changes([1, 100_000], [2, 200_000]), 10, [100_000, 200_000]],
    ['uses notAfterMs without timestamps', changes([1, null]), 500_000, [500_000]],
  ])('%s', (_, rows, notAfterMs, expected) => {
    expect(estimateWriteTimes(rows, { receivedAtMs: 1_000_000, lastAtMs: null, notAfterMs })).toEqual(expected)
  })
})

/**
 * Generates days of writes from three API servers and some nodes. One timestamp in thirty is off by hours to weeks. The
 * history is backfilled in transactions of random size.
 */
describe.each(Array.from({ length: 40 }, (_, seed) => seed))('a few wrong timestamps, seed %i', (seed) => {
  it('dates each change that has a correct timestamp between its neighbours', () => {
    const random = seededRandom(seed)
    const hour = 3_600_000
    const startMs = 1_700_000_000_000
    let nowMs = startMs
    const history = Array.from({ length: 600 }, (_, i) => {
      nowMs += 1 + Math.floor(random() ** 4 * 2 * hour)
      const isWrong = random() < 1 / 30
      const offMs = isWrong ? (random() < 0.7 ? 1 : -1) * Math.ceil((1 + random() * 500) * hour) : 0
      const hasNoTimestamp = random() < 0.3
      const written = hasNoTimestamp && !isWrong ? null : { ms: nowMs + offMs, stamped: random() < 0.7 }
      return { revision: BigInt(i + 2), trueMs: nowMs, isWild: isWrong, written }
    })
    const receivedAtMs = nowMs + hour
    // The last changes have no later ones that could correct them.
    for (const last of history.slice(-3))
      Object.assign(last, { isWild: false, written: { ms: last.trueMs, stamped: true } })

    const times: number[] = []
    while (times.length < history.length) {
      const size = 1 + Math.floor(random() * 200)
      const read = history.slice(times.length, times.length + size + lookaheadEvents)
      times.push(...estimateWriteTimes(read, { receivedAtMs, lastAtMs: times.at(-1) ?? null }).slice(0, size))
    }

    expect(times).toEqual([...times].sort((a, b) => a - b))
    const dated = history.flatMap((change, i) => (change.isWild || change.written === null ? [] : [{ ...change, i }]))
    dated.forEach(({ i, revision }, index) => {
      const [before, after] = [dated[index - 1]?.trueMs ?? startMs, dated[index + 1]?.trueMs ?? nowMs]
      expect([revision, (times[i] ?? 0) >= before, (times[i] ?? 0) <= after]).toEqual([revision, true, true])
    })
    const exact = dated.filter(({ i, trueMs }) => times[i] === trueMs)
    expect(exact.length / dated.length).toBeGreaterThan(0.97)
  })
})
