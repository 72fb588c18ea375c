import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { createOwnerCredentials, ownerLinkPath, ownerToken } from '@/lib/access/ownerCredentials'
import { dayMs, hourMs } from '@/lib/core/time/lengths'

function setUp() {
  const key = randomBytes(32)
  const clock = { ms: 1_000_000, nowMs: () => clock.ms }
  const start = (withKey = key) => createOwnerCredentials(withKey, clock, dayMs)
  const newLink = (withKey = key) => ownerLinkPath(withKey, clock.ms).split('=')[1]
  return { key, clock, start, newLink, owner: start() }
}
const from = (peer: string, cookie = '') => new Headers({ 'etcdscope-peer': peer, cookie })
const anyone = from('unknown')

it('accepts a link once, within an hour and until a restart', () => {
  const { owner, clock, start, newLink } = setUp()
  const [first, second, third] = [newLink(), newLink(), newLink()]
  owner.useLink(first, anyone)
  for (const spent of [first, `${first}.`, `0${first}`]) expect(() => owner.useLink(spent, anyone)).toThrow('already')
  clock.ms += hourMs - 1
  expect(() => start().useLink(first, anyone)).toThrow('expired')
  owner.useLink(second, anyone)
  clock.ms += 1
  expect(() => owner.useLink(third, anyone)).toThrow('expired')
})

it('rejects a link or token that another key has signed, and one in place of the other', () => {
  const { owner, key, newLink } = setUp()
  for (const link of [newLink(randomBytes(32)), ownerToken(key), '.'])
    expect(() => owner.useLink(link, anyone)).toThrow('expired')
  const tokens = [ownerToken(key), ownerToken(randomBytes(32)), newLink(), '']
  expect(tokens.map(owner.isTokenOfOwner)).toEqual([true, false, false, false])
})

it('needs both halves of a session, from the same account, until it ends or the key changes', () => {
  const { owner, clock, start, newLink } = setUp()
  const { browserKey, cookies } = owner.useLink(newLink(), from('uid 1000'))
  const [cookie] = cookies.get('set-cookie').split(';')
  expect(cookie).not.toContain(browserKey)
  clock.ms += dayMs - 1
  expect(start().isBrowserOfOwner(from('uid 1000', cookie), browserKey)).toBe(true)
  expect(start(randomBytes(32)).isBrowserOfOwner(from('uid 1000', cookie), browserKey)).toBe(false)
  expect(owner.isBrowserOfOwner(from('uid 1000', cookie), null)).toBe(false)
  expect(owner.isBrowserOfOwner(from('uid 1000'), browserKey)).toBe(false)
  expect(owner.isBrowserOfOwner(from('uid 1001', cookie), browserKey)).toBe(false)
  clock.ms += 1
  expect(owner.isBrowserOfOwner(from('uid 1000', cookie), browserKey)).toBe(false)
  expect(owner.isBrowserOfOwner(from('uid 1000', cookie.replace('=', '=9')), browserKey)).toBe(false)
})
