import { expect, it } from 'vitest'
import { loggedChanges } from '@/lib/members/loggedChanges'

it.each([
  ['before the election', 8_000, 'stopped'],
  ['after it saw the new leader', 10_340, 'timeout'],
])('judges an old leader that got a signal %s', (_, signalMs, transition) => {
  const first = { atMs: 0, kind: 'leader-elected', term: 2, peer: 'a' }
  const second = { atMs: 10_000, kind: 'leader-elected', term: 3, peer: 'b' }
  const signal = { atMs: signalMs, kind: 'signal' }
  const members = [
    { name: 'm0', ids: ['a'], lines: signalMs < second.atMs ? [first, signal] : [first, second, signal] },
    { name: 'm1', ids: ['b'], lines: [first, { atMs: 9_990, kind: 'election-started', term: 2 }, second] },
  ]
  expect(loggedChanges(members)).toMatchObject([{ fromName: 'm0', toName: 'm1', transition }])
})
