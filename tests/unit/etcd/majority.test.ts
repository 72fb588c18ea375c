import { expect, it } from 'vitest'
import type { KnownMember } from '@/lib/collector/members/polling/knownMembers'
import { headOf } from '@/lib/collector/members/polling/knownMembers'
import { majorityRevision } from '@/lib/etcd'
import { listedAs, statusOf } from '../../support/fakes/fakeMembers'

it.each([
  { what: 'no member responds', revisions: [], head: null },
  { what: 'there is one member', revisions: [7], head: 7 },
  { what: 'two members differ', revisions: [9, 7], head: 7 },
  { what: 'the leader is briefly ahead', revisions: [9, 8, 8], head: 8 },
  { what: 'one member lags or is partitioned', revisions: [9, 2, 9], head: 9 },
  { what: 'one member has diverged', revisions: [30, 8, 8], head: 8 },
  { what: 'two of four members lag', revisions: [9, 9, 3, 2], head: 3 },
  { what: 'one of five members lags and one has diverged', revisions: [9, 30, 9, 9, 2], head: 9 },
])('finds the majority revision if $what', ({ revisions, head }) => {
  expect(majorityRevision(revisions.map(BigInt))).toEqual(head === null ? null : BigInt(head))
})

it('ignores lagging learners while a voter responds', () => {
  const member = (id: string, isLearner: boolean, revision: bigint): KnownMember => ({
    ...listedAs(id, isLearner),
    liveness: 'answered',
    status: statusOf(id, 'a', { revision }),
    latencyMs: 1,
    endpoint: null,
    requestedMs: 0,
    error: null,
    healthy: true,
  })
  expect(headOf([member('a', false, 9n), member('b', true, 3n), member('c', true, 3n)])).toBe(9n)
  expect(headOf([member('b', true, 3n)])).toBe(3n)
})
