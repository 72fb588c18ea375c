import { expect, it } from 'vitest'
import { missedChanges } from '@/lib/members/missedChanges'

/** `route` has the old and the new leader. A scraped change has the term 0. */
const change = (seconds: number, term: number, route: string, fields = {}) => ({
  atMs: seconds * 1_000,
  term: BigInt(term),
  fromMemberId: route[0],
  toMemberId: route[1],
  leaderlessMs: term === 0 ? 5_000 : 100,
  elections: 1,
  planned: false,
  transition: term === 0 ? 'metrics' : 'timeout',
  ...fields,
})
const logged = [change(100, 3, 'ab'), change(120, 4, 'ba'), change(140, 5, 'ab')]

/** Applies the result, and requires that a second comparison finds nothing. */
function completed(stored, log = logged) {
  const missed = missedChanges(log, stored)
  const kept = stored.filter(({ atMs }) => !missed.some(({ replacedMs }) => replacedMs === atMs))
  const added = missed.map((one) => one.change).filter(({ term }) => !kept.some((one) => one.term === term))
  const rows = [...kept, ...added].sort((a, b) => a.atMs - b.atMs)
  expect(missedChanges(log, rows)).toEqual([])
  return rows
}

it.each([
  ['nothing', []],
  ['a scrape after the gap', [change(500, 0, 'ab', { leaderlessMs: 450_000 })]],
  ['a poll after the gap', [change(500, 5, 'ab', { elections: 3, transition: 'unobserved' })]],
  ['both the log and a later scrape', [...logged, change(500, 0, 'ab', { leaderlessMs: 450_000 })]],
])('stores each election once, at its own time, if %s was stored', (_, stored) => {
  expect(completed(stored)).toEqual(logged)
})

it('keeps the change after a gap until the log reaches its leader', () => {
  const scraped = change(500, 0, 'ab', { leaderlessMs: 450_000 })
  const partial = completed([scraped], logged.slice(0, 2))
  expect(partial).toEqual([logged[0], logged[1], scraped])
  expect(completed(partial)).toEqual(logged)
})

it.each([-30, -8, 2, 8, 30])('leaves observed changes alone if the clocks differ by %i s', (skew) => {
  const polled = logged.map((one) => ({ ...one, atMs: one.atMs + skew * 1_000, transition: 'crash' }))
  const scraped = polled.map((one) => ({ ...one, term: 0n, leaderlessMs: 5_000, transition: 'metrics' }))
  expect(missedChanges(logged, polled)).toEqual([])
  expect(missedChanges(logged, scraped)).toEqual([])
})

it('keeps the length of a real outage', () => {
  expect(missedChanges([logged[2]], [change(141, 5, 'ab', { leaderlessMs: 90_000, elections: 3 })])).toEqual([])
})

it('does not count a scraped election again when the old leader returns and logs it', () => {
  expect(missedChanges([change(900, 3, 'ab')], [change(100, 0, 'ab')])).toEqual([])
})

it('marks a change as planned when the log of its handover arrives', () => {
  const stored = change(100, 3, 'ab', { transition: 'inconclusive' })
  expect(missedChanges([{ ...logged[0], planned: true }], [stored])).toEqual([{ change: { ...stored, planned: true } }])
})
