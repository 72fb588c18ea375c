import { expect, it } from 'vitest'
import { afterRead } from '@/lib/collector/auth/afterRead'

/** Each read is the scraped revision and the users that it found. */
function kindsOf(...reads: [number | null, string][]) {
  let known = null
  return reads.flatMap(([revision, names], at) => {
    const survey = { enabled: true, users: [...names].map((name) => ({ name, roles: [] })), roles: [] }
    const next = afterRead(known, { survey, revision, calls: null, startedMs: 10 * at, endedMs: 10 * at + 1 })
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

it.each([
  ['a grant and its revocation', 2, '', { granting: 1, undoing: 1 }, true],
  ['authentication that was disabled and enabled', 1, '', { granting: 1, undoing: 1 }, true],
  ['two changes that were not watched', 2, '', null, true],
  ['one change that was not watched', 1, '', null, false],
  ['two new passwords', 2, '', { granting: 0, undoing: 0 }, false],
  ['repeated grants', 2, '', { granting: 2, undoing: 0 }, false],
  ['repeated grants beside a deletion', 3, 'b', { granting: 2, undoing: 1 }, false],
])('judges whether access can have been wider after %s', (_name, counted, deleted, calls, widens) => {
  const surveyOf = (names: string) => ({
    enabled: true,
    users: [...names].map((name) => ({ name, roles: [] })),
    roles: [],
  })
  const { known } = afterRead(null, {
    survey: surveyOf(`a${deleted}`),
    revision: 5,
    calls: null,
    startedMs: 0,
    endedMs: 1,
  })
  const { changes } = afterRead(known, {
    survey: surveyOf('a'),
    revision: 5 + counted,
    calls,
    startedMs: 10,
    endedMs: 11,
  })
  expect(changes[0]).toMatchObject({ edit: { kind: 'unseen' }, widens })
})

it('reports a grant that was undone between a scrape and its read', () => {
  const survey = { enabled: true, users: [], roles: [] }
  let known = null
  const widened = [
    [5, null],
    [6, { granting: 1, undoing: 0 }],
    [7, { granting: 0, undoing: 1 }],
    // A user was added and deleted.
    [9, { granting: 0, undoing: 1 }],
  ].flatMap(([revision, calls], at) => {
    const next = afterRead(known, { survey, revision, calls, startedMs: 10 * at, endedMs: 10 * at + 1 })
    known = next.known
    return next.changes.map(({ widens }) => widens)
  })
  expect(widened).toEqual([false, true, false])
})
