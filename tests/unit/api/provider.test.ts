// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createAccess } from '@/lib/access/access'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAccessStore, openOperatorWriter } from '@/lib/store'
import { accessSettings, noChannels } from '../../support/fakes/fakeOperator'
import { type IdentityProvider, startIdentityProvider } from '../../support/network/identityProvider'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

const origin = 'http://localhost:3000'
let provider: IdentityProvider
const cleanups: (() => Promise<void> | void)[] = []
const logged: string[] = []

beforeAll(async () => {
  provider = await startIdentityProvider(`${origin}/api/v1/session/oidc/callback`)
  const { reader, databaseUrl, close } = await openTemporaryStore()
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const store = await openAccessStore({ databaseUrl })
  const { issuer, clientId, clientSecret } = provider
  const oidc = { issuer, clientId, clientSecret, name: 'Acme', scopes: ['openid', 'profile'], groupsClaim: 'groups' }
  const access = createAccess({
    store,
    operator,
    clock: systemClock,
    log: (line) => logged.push(line),
    settings: accessSettings({
      signIn: true,
      oidc,
      proxyIdentity: { userHeader: 'x-forwarded-user', groupsHeader: 'x-forwarded-groups' },
      groups: [
        { group: 'platform', role: 'admin', clusters: null, namespaces: null },
        { group: 'shop', role: 'viewer', clusters: ['prod'], namespaces: ['shop'] },
      ],
    }),
  })
  const settings = { databaseUrl, clusters: [], insecure: false }
  const dispose = provideServerContext({
    access,
    notify: noChannels,
    operator,
    reader,
    version: '1',
    startedAtMs: 0,
    settings,
  })
  cleanups.push(dispose, store.close, operator.close, close, provider.stop)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

const cookiesOf = (response: Response) =>
  response.headers
    .getSetCookie()
    .map((line) => line.split(';', 1)[0])
    .join('; ')

/** Runs the entire sign-in flow, from the sign-in button to the final redirect. */
async function signIn(name: string, to = '/c/prod/history?op=delete') {
  const begun = await callRoute('beginSignIn', { to })
  const authorization = begun.headers.get('location') ?? ''
  const back = await provider.signIn(authorization, name)
  const headers = { cookie: cookiesOf(begun) }
  const finished = await callRoute('finishSignIn', back.search.slice(1), { headers })
  return { authorization, back, headers, finished }
}
const userOf = async (finished: Response) =>
  (await (await callRoute('session', {}, { headers: { cookie: cookiesOf(finished) } })).json()).user

describe('single sign-on', () => {
  it('uses the code flow with PKCE, applies the first matching group, and returns to the page', async () => {
    provider.groupsOf.set('ada', ['everybody', 'platform', 'shop'])
    const { authorization, finished } = await signIn('ada')
    const authorizationParams = new URL(authorization).searchParams
    expect(authorizationParams.get('code_challenge_method')).toBe('S256')
    expect(finished.status).toBe(302)
    expect(finished.headers.get('location')).toBe('/c/prod/history?op=delete')
    expect(await userOf(finished)).toMatchObject({ name: 'ada', via: 'session', role: 'admin', clusters: null })
  })

  it('rereads groups on each sign-in, and ends sessions with outdated permissions', async () => {
    provider.groupsOf.set('bob', ['platform'])
    const before = await signIn('bob')
    provider.groupsOf.set('bob', ['shop'])
    const after = await signIn('bob')
    expect(await userOf(before.finished)).toBe(null)
    expect(await userOf(after.finished)).toMatchObject({ role: 'viewer', clusters: ['prod'], namespaces: ['shop'] })
  })

  it('denies a user without a matching group', async () => {
    provider.groupsOf.set('eve', ['everybody'])
    const { finished } = await signIn('eve')
    expect(finished.headers.get('location')).toBe('/sign-in?failed=refused')
    expect(await userOf(finished)).toBe(null)
  })

  it('completes only once, and only in the browser that started it', async () => {
    const { back, headers } = await signIn('ada')
    const elsewhere = await callRoute('finishSignIn', back.search.slice(1))
    expect(elsewhere.headers.get('location')).toBe('/sign-in?failed=late')
    const again = await callRoute('finishSignIn', back.search.slice(1), { headers })
    expect(again.headers.get('location')).toBe('/sign-in?failed=provider')
    expect(logged.at(-1)).toContain('the authorization code exchange failed')
  })

  it.each([
    [`/c/prod/history?q=${'x'.repeat(5_000)}`, '/c/prod/history'],
    [`/${'x'.repeat(5_000)}`, '/'],
  ])('keeps its cookie and its redirect small for a long address', async (to, shortened) => {
    provider.groupsOf.set('ada', ['platform'])
    const { headers, finished } = await signIn('ada', to)
    expect(headers.cookie.length).toBeLessThan(2_000)
    expect(finished.headers.get('location')).toBe(shortened)
  })

  it.each(['https://evil.example/', '//evil.example', '/\\evil.example', 'http://own.invalid//evil.example', 'x:y'])(
    'never redirects to %s',
    async (to) => {
      provider.groupsOf.set('ada', ['platform'])
      const { finished } = await signIn('ada', to)
      expect(new URL(finished.headers.get('location') ?? '', origin).origin).toBe(origin)
    },
  )
})

it("takes the user and groups from an authenticating proxy's headers", async () => {
  const of = (user: string, groups: string) => ({ 'x-forwarded-user': user, 'x-forwarded-groups': groups })
  expect((await callRoute('users', {}, { headers: of('ada', 'x, platform') })).status).toBe(200)
  expect((await callRoute('users', {}, { headers: of('bob', 'shop') })).status).toBe(403)
  const denied = await callRoute('health', {}, { headers: of('eve', 'x') })
  expect([denied.status, (await denied.json()).detail]).toEqual([401, expect.stringContaining('not in any group')])
})
