// @module-tag slow

import { scryptSync } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createAccess } from '@/lib/access/access'
import { createPasswords } from '@/lib/access/passwords'
import { createSessions } from '@/lib/access/sessions'
import { createSignInLink, hasAdmin } from '@/lib/access/signInLink'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { type AccessStore, type OperatorWriter, openAccessStore, openOperatorWriter } from '@/lib/store'
import { accessSettings, noChannels } from '../../support/fakes/fakeOperator'
import { openTables } from '../../support/history/databaseTables'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

const password = 'a horse, a battery'
const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs

let store: AccessStore
let operator: OperatorWriter
let databaseUrl: string
const cleanups: (() => Promise<void> | void)[] = []

beforeEach(async () => {
  aheadMs = 0
  const opened = await openTemporaryStore()
  databaseUrl = opened.databaseUrl
  operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  store = await openAccessStore({ databaseUrl })
  const access = createAccess({
    store,
    operator,
    clock,
    settings: accessSettings({ signIn: true, sessionIdleMs: 7 * dayMs, sessionMaxMs: 30 * dayMs }),
    log: () => {},
  })
  const dispose = provideServerContext({
    access,
    notify: noChannels,
    operator,
    reader: opened.reader,
    version: '1',
    startedAtMs: 0,
    settings: { databaseUrl, clusters: [] },
  })
  cleanups.push(dispose, store.close, operator.close, opened.close)
})
afterEach(async () => {
  for (const step of cleanups.splice(0)) await step()
})

/** The clock that determines when sessions and links expire. */
const clock = { nowMs: () => Date.now() + aheadMs }
let aheadMs = 0
function advanceClock(ms: number): void {
  aheadMs += ms
}

/** A fake browser with a cookie jar. */
function browser(address = '192.0.2.1') {
  const cookies = new Map<string, string>()
  const headers = () => ({
    'x-forwarded-for': address,
    cookie: [...cookies].map(([name, value]) => `${name}=${value}`).join('; '),
  })
  return {
    cookies,
    headers,
    async request(name: Parameters<typeof callRoute>[0], body?: unknown, params: Record<string, string> = {}) {
      const response = await callRoute(
        name,
        {},
        { headers: headers(), params, ...(body === undefined ? {} : { body }) },
      )
      for (const line of response.headers.getSetCookie()) {
        const [, cookie = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
        if (/max-age=0/i.test(line)) cookies.delete(cookie)
        else cookies.set(cookie, value)
      }
      return response
    },
    async currentUser(): Promise<string | null> {
      const { user } = await (await callRoute('session', {}, { headers: headers() })).json()
      return user?.name ?? null
    },
  }
}

const secretOf = (link: string) => new URL(link, 'http://localhost').hash.slice(1)
const linkOf = (link: string) => new URLSearchParams(secretOf(link)).get('link') ?? ''

async function firstAdmin() {
  const { path } = await createSignInLink(operator, null, Date.now())
  const admin = browser()
  const body = { link: linkOf(path), name: 'ada', password }
  expect((await admin.request('signInWithLink', body)).status).toBe(200)
  return { admin, path, body }
}

/** A hash is verified with the cost parameters stored in it, so low costs keep the tests fast. */
const salt = Buffer.alloc(16, 1)
const cheap = scryptSync(password, salt, 32, { N: 2 ** 10, r: 8, p: 1 }).toString('base64url')
const cheapHash = `$scrypt$ln=10,r=8,p=1$${salt.toString('base64url')}$${cheap}`

async function signedIn(name: string, role: 'viewer' | 'admin') {
  const all = { clusters: null, namespaces: null }
  const id = `user-${name}`
  await operator.saveUser({ id, name, subject: null, password: cheapHash, createdMs: 1, seenMs: null, role, ...all })
  const user = browser()
  expect((await user.request('signIn', { name, password })).status).toBe(200)
  return user
}

describe('a one-time sign-in link', () => {
  it('creates the first admin and works only once', async () => {
    expect(await hasAdmin(store)).toBe(false)
    expect(await (await browser().request('session')).json()).toEqual({
      signIn: { needed: true, ownerOnly: false, provider: null, firstAdmin: true },
      user: null,
    })
    const { admin, body } = await firstAdmin()
    expect(await admin.currentUser()).toBe('ada')
    expect((await admin.request('users')).status).toBe(200)
    expect(await hasAdmin(store)).toBe(true)
    expect((await browser().request('signInWithLink', { ...body, name: 'eve' })).status).toBe(404)
  })

  it('lets a user created by an admin set a password', async () => {
    const admin = await signedIn('ada', 'admin')
    const created = await (await admin.request('createUser', { name: 'bob', role: 'viewer' })).json()
    expect(created.user).toMatchObject({ name: 'bob', hasPassword: false })
    const bob = browser()
    expect((await bob.request('signInWithLink', { link: linkOf(created.link), password: 'short' })).status).toBe(400)
    expect((await bob.request('signInWithLink', { link: linkOf(created.link), password })).status).toBe(200)
    expect(await bob.currentUser()).toBe('bob')
    expect((await bob.request('users')).status).toBe(403)
  })

  it.each([0, 1])('of replica %i creates the first admin, and ends the link of the other replica', async (used) => {
    const print = () => createSignInLink(operator, null, Date.now(), { keepsOthers: true })
    const links = [await print(), await print()]
    const take = (at: number, name: string) =>
      browser().request('signInWithLink', { link: linkOf(links[at].path), name, password })
    expect((await take(used, 'ada')).status).toBe(200)
    expect((await take(1 - used, 'eve')).status).toBe(404)
  })

  it('expires after an hour, or when a new link is created', async () => {
    const [first, second] = [
      await createSignInLink(operator, null, Date.now()),
      await createSignInLink(operator, null, Date.now()),
    ]
    const take = (path: string) => browser().request('signInWithLink', { link: linkOf(path), name: 'ada', password })
    expect((await take(first.path)).status).toBe(404)
    advanceClock(60 * minuteMs)
    expect((await take(second.path)).status).toBe(404)
  })
})

describe('a session', () => {
  it('is stored only as a hash, and has an HttpOnly, Secure, SameSite cookie', async () => {
    const { admin, path } = await firstAdmin()
    const response = await callRoute(
      'signIn',
      {},
      { body: { name: 'ADA', password }, headers: { 'x-forwarded-proto': 'https' } },
    )
    for (const line of response.headers.getSetCookie()) expect(line).toMatch(/HttpOnly.*Secure.*SameSite=Lax/i)
    const kept = JSON.stringify([await store.sessions(), await store.users()])
    for (const secret of [...admin.cookies.values(), linkOf(path), password]) expect(kept).not.toContain(secret)
  })

  it('expires after a week of inactivity, and after a month at the latest', async () => {
    const admin = await signedIn('ada', 'admin')
    for (let day = 0; day < 24; day += 6) {
      advanceClock(6 * dayMs)
      expect(await admin.currentUser()).toBe('ada')
    }
    advanceClock(6 * dayMs)
    expect(await admin.currentUser()).toBe(null)
    await admin.request('signIn', { name: 'ada', password })
    expect(await admin.currentUser()).toBe('ada')
    advanceClock(7 * dayMs)
    expect(await admin.currentUser()).toBe(null)
  })

  it('remains valid while the database is locked for writing', async () => {
    const admin = await signedIn('ada', 'admin')
    const tables = openTables(databaseUrl)
    tables.exec(databaseUrl.startsWith('file:') ? 'BEGIN IMMEDIATE' : 'BEGIN; LOCK TABLE session IN EXCLUSIVE MODE')
    advanceClock(2 * minuteMs)
    expect(await admin.currentUser()).toBe('ada')
    tables.exec('ROLLBACK')
    tables.close()
  })

  it('ends on sign-out, on revocation, and when permissions or the password change', async () => {
    const admin = await signedIn('ada', 'admin')
    const user = await signedIn('bob', 'viewer')
    const id = 'user-bob'
    const signInAgain = async () => {
      expect(await user.currentUser()).toBe(null)
      expect((await user.request('signIn', { name: 'bob', password })).status).toBe(200)
      expect(await user.currentUser()).toBe('bob')
    }
    const old = user.cookies.get('etcdscope-session') ?? ''
    await user.request('signOut')
    user.cookies.set('etcdscope-session', old)
    await signInAgain()
    expect(await (await admin.request('endUserSessions', undefined, { id })).json()).toEqual({ ended: 1 })
    await signInAgain()
    await admin.request('changeUser', { name: 'bob', role: 'editor' }, { id })
    await signInAgain()
    const elsewhere = browser()
    await elsewhere.request('signIn', { name: 'bob', password })
    const change = { current: password, password: 'another horse, another' }
    expect((await elsewhere.request('changePassword', change)).status).toBe(200)
    expect([await elsewhere.currentUser(), await user.currentUser()]).toEqual(['bob', null])
    await admin.request('deleteUser', undefined, { id })
    expect(await elsewhere.currentUser()).toBe(null)
  })

  it('cannot be started by a cross-origin request', async () => {
    const headers = { origin: 'http://evil.example' }
    expect((await callRoute('signIn', {}, { body: { name: 'ada', password }, headers })).status).toBe(403)
  })
})

it('does not let the last admin be deleted or demoted', async () => {
  const admin = await signedIn('ada', 'admin')
  const id = 'user-ada'
  expect((await admin.request('deleteUser', undefined, { id })).status).toBe(403)
  expect((await admin.request('changeUser', { name: 'ada', role: 'viewer' }, { id })).status).toBe(403)
})

describe('failed sign-ins', () => {
  const guess = (from: ReturnType<typeof browser>, name = 'ada') => from.request('signIn', { name, password: 'wrong' })

  it('are throttled per address and name with Retry-After, without locking out others', async () => {
    const admin = await signedIn('ada', 'admin')
    const stranger = browser('198.51.100.9')
    for (let tries = 0; tries < 5; tries++) expect((await guess(stranger)).status).toBe(401)
    const slowed = await guess(stranger)
    expect(slowed.status).toBe(429)
    expect(Number(slowed.headers.get('retry-after'))).toBeGreaterThan(800)
    // The correct password is throttled too.
    expect((await stranger.request('signIn', { name: 'ada', password })).status).toBe(429)
    expect((await browser('192.0.2.7').request('signIn', { name: 'ada', password })).status).toBe(200)
    // A browser that the user has signed in with before is allowed, even from the throttled address.
    const colleague = browser('198.51.100.9')
    colleague.cookies.set('etcdscope-browser', admin.cookies.get('etcdscope-browser') ?? '')
    expect((await colleague.request('signIn', { name: 'ada', password })).status).toBe(200)
  })

  it('get the same response for a known and an unknown name', async () => {
    await signedIn('ada', 'admin')
    const [known, unknown] = [await guess(browser()), await guess(browser(), 'nobody')]
    expect(await unknown.json()).toEqual(await known.json())
  })
})

it('attributes changes to the signed-in user, even if the request names another author', async () => {
  const admin = await signedIn('ada', 'admin')
  const matchers = [{ name: 'alertname', op: '=', value: 'Any' }]
  const silence = { matchers, author: 'eve', reason: 'night', endsAt: '2h' }
  expect(await (await admin.request('createSilence', silence)).json()).toMatchObject({ author: 'ada' })
  const { items, proof } = await (await admin.request('operatorLog')).json()
  expect(items[0]).toMatchObject({ by: 'ada', kind: 'silence', name: 'night', before: null })
  expect(proof).toMatchObject({ ok: true, entries: items.length })
})

describe('a user who is changed while their password is checked', () => {
  /** Runs `change` after the request has read the user. */
  function afterRead(method: 'userNamed' | 'sessionOf', change: () => Promise<unknown>) {
    const read = store[method]
    vi.spyOn(store, method).mockImplementationOnce((name) => read(name).finally(change))
  }

  it.each([undefined, 'viewer'])('keeps the role %s, instead of getting the old one back', async (role) => {
    const { headers } = await signedIn('bob', 'admin')
    const bob = await store.userNamed('bob')
    const sessions = createSessions({ store, clock, settings: accessSettings({ signIn: true }) })
    const passwords = createPasswords({ store, operator, sessions, clock })
    afterRead('sessionOf', () => (role ? operator.saveUser({ ...bob, role }) : operator.deleteUser(bob.id)))
    const changed = passwords.change({ current: password, password: 'another horse' }, new Headers(headers()))
    await expect(changed).rejects.toThrow('in the meantime')
    expect((await store.userNamed('bob'))?.role).toBe(role)
  })

  it('gets no session for the old password', async () => {
    await signedIn('bob', 'admin')
    const bob = await store.userNamed('bob')
    afterRead('userNamed', () => operator.saveUser({ ...bob, password: `${cheapHash}x` }))
    const late = browser()
    expect((await late.request('signIn', { name: 'bob', password })).status).toBe(401)
    expect(await late.currentUser()).toBeNull()
  })
})
