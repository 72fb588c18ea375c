import { expect, it } from 'vitest'
import { afterRead } from '@/lib/collector/auth/afterRead'

/** Each read is the scraped revision and the users that it found. */
function kindsOf(...reads: [number | null, string][]) {
  let known = null
  return reads.flatMap(([revision, names], at) => {
    const survey = { enabled: true, users: [...names].map((name) => ({ name, roles: [] })), roles: [] }
    const next = afterRead(known, { survey, revision, startedMs: 10 * at, endedMs: 10 * at + 1 })
    known = next.known
    return next.changes.map(({ edit }) => `${edit.kind} ${edit.user ?? edit.count}`)
  })
}

it('does not count a change again that a read found before its scrape did', () => {
  expect(kindsOf([5, 'a'], [6, 'abc'], [7, 'abc'])).toEqual(['user-added b', 'user-added c'])
  expect(kindsOf([5, 'a'], [6, 'abc'], [8, 'abc'])).toEqual(['user-added b', 'user-added c', 'unseen 1'])
})

it('shows what a restore changed, and counts from the restored revision', () => {
  expect(kindsOf([9, 'ab'], [5, 'a'], [6, 'a'])).toEqual(['user-deleted b', 'unseen 1'])
})

it('counts nothing across a read without metrics', () => {
  expect(kindsOf([5, 'a'], [null, 'ab'], [6, 'ab'])).toEqual(['user-added b'])
})

it('reports that authentication was disabled, also if a read in between could not tell', () => {
  const disablingsOf = (...settings: (boolean | null)[]) => {
    let known = null
    return settings.flatMap((enabled, at) => {
      const read = {
        survey: { enabled, users: [], roles: [] },
        revision: 5 + at,
        startedMs: 10 * at,
        endedMs: 10 * at + 1,
      }
      const next = afterRead(known, read)
      known = next.known
      return next.changes.filter(({ edit }) => edit.kind === 'auth-disabled').map(({ fromMs, toMs }) => [fromMs, toMs])
    })
  }
  expect(disablingsOf(true, true, null, null, false, false)).toEqual([[10, 41]])
  expect(disablingsOf(true, null, true, null)).toEqual([])
  expect(disablingsOf(true, false, null, false)).toEqual([[0, 11]])
})
