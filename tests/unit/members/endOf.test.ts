import { expect, it } from 'vitest'
import { endOf, endOfAll } from '@/lib/members/endOf'

const member = (id: string, name: string, healthy: boolean) => ({ id, name, healthy })
const [m0, m1] = [member('a0', 'm0', true), member('a1', 'm1', true)]
const healthy = {
  members: [m0, m1],
  alarms: [],
  alarmsKnown: true,
  isListComplete: true,
  hasQuorum: true,
  hasSpareVoter: true,
}
const m2 = { kind: 'member', id: 'a2', name: 'm2' }
const nospace = { kind: 'alarm', type: 'NOSPACE' }

it.each([
  ['a member that works', m2, { members: [m0, member('a2', 'm2', true)] }, 'works'],
  ['a member that does not', m2, { members: [m0, member('a2', 'm2', false)] }, 'lasts'],
  ['a member that was renamed', m2, { members: [member('a2', 'other', false)] }, 'lasts'],
  [
    'a dead member with a working namesake',
    m2,
    { members: [member('b2', 'm2', true), member('a2', 'm2', false)] },
    'lasts',
  ],
  [
    'a removed member with two namesakes',
    m2,
    { members: [member('b2', 'm2', true), member('c2', 'm2', true)] },
    'removed',
  ],
  [
    'a removed member whose namesake remains',
    { ...m2, name: 'm2@h:1' },
    { members: [member('b2', 'm2', true)] },
    'removed',
  ],
  [
    'a name without an ID, while one of its members is down',
    { ...m2, id: undefined },
    { members: [member('b2', 'm2', true), member('a2', 'm2', false)] },
    'lasts',
  ],
  ['a member whose successor works', m2, { members: [m0, member('b2', 'm2', true)] }, 'works'],
  ['a member whose successor has not started', m2, { members: [m0, member('b2', '', false)] }, 'removed'],
  ['a member that a partial list lacks', m2, { isListComplete: false }, 'lasts'],
  ['a quorum that is back', { kind: 'quorum' }, {}, 'works'],
  ['a quorum that is not seen', { kind: 'quorum' }, { hasQuorum: false }, 'lasts'],
  ['an alarm that is disarmed', nospace, { alarms: [{ memberId: 'a0', type: 'CORRUPT' }] }, 'works'],
  ['an alarm of a removed member', nospace, { alarms: [{ memberId: 'a2', type: 'NOSPACE' }] }, 'lasts'],
  ['an alarm that only members without a leader deny', nospace, { hasQuorum: false }, 'lasts'],
  ['an alarm that cannot be read', nospace, { alarmsKnown: false }, 'unknowable'],
])('judges %s', (_, subject, seen, end) => {
  expect(endOf(subject, { ...healthy, ...seen })).toBe(end)
})

it('ends several subjects only together, and names a removal among them', () => {
  expect(endOfAll([m2, nospace], { ...healthy, alarms: [{ memberId: 'a0', type: 'NOSPACE' }] })).toBe('lasts')
  expect(endOfAll([m2, nospace], healthy)).toBe('removed')
  expect(endOfAll([m2], null)).toBe('unknowable')
})
