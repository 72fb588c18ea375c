import { expect, it } from 'vitest'
import { withLastKnown } from '@/lib/collector/members/lastKnown'
import { member } from '../ui/membersFixtures'

const seenAt = '2026-01-01T00:00:00.000Z'
const leader = member('a', { isLeader: true, seenAt, revision: '7', raftIndex: '9' })
const silent = { ...leader, isLeader: false, healthy: false, latencyMs: null, revision: null, raftIndex: null }

it('keeps the role of a leader that has missed one poll, and its facts after that', () => {
  const missed = withLastKnown([{ ...leader, isLeader: false }], withLastKnown([leader], []))
  expect(withLastKnown([silent], missed)[0].lastKnown).toMatchObject({ at: seenAt, role: 'leader', revision: '7' })
})

it('takes the last response from the status of an earlier release', () => {
  expect(withLastKnown([{ ...silent, seenAt: null }], [leader])[0]).toMatchObject({
    seenAt,
    lastKnown: { raftIndex: '9' },
  })
})

it('gives a replacement with the same name none of the facts of the old member', () => {
  expect(
    withLastKnown([{ ...silent, id: 'ff', seenAt: null }], withLastKnown([leader], []))[0].lastKnown,
  ).toBeUndefined()
})
