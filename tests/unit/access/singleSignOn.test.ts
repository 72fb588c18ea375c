// @module-tag slow

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { createAccess } from '@/lib/access/access'
import { clientAuthentication } from '@/lib/access/clientAuthentication'
import { identityOfClaims } from '@/lib/access/identity'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock } from '@/lib/core/clock'
import { type AccessStore, type OperatorWriter, openAccessStore, openOperatorWriter } from '@/lib/store'
import { freePorts } from '../../support/network/freePorts'
import { type ProviderShape, startIdentityProvider } from '../../support/network/identityProvider'
import { openTemporaryStore } from '../api/recordedStore'

/** oidc-provider simulates each provider, with the claims and client authentication that the provider documents. */

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-sso-'))
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })]
let store: AccessStore
let operator: OperatorWriter

beforeAll(async () => {
  const { databaseUrl, close } = await openTemporaryStore()
  operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  store = await openAccessStore({ databaseUrl })
  cleanups.unshift(store.close, operator.close, close)
})
afterAll(async () => {
  for (const cleanup of cleanups) await cleanup()
})

type Env = Record<string, string>

function settingsOf(env: Env, access = '{}') {
  writeFileSync(path.join(folder, 'scope.yaml'), `clusters: [{ name: a, endpoints: [a:1] }]\naccess: ${access}\n`)
  return loadSettings({ ETCDSCOPE_CONFIG: 'scope.yaml', ...env }, { cwd: folder }).access
}

function accessOf(env: Env, access?: string) {
  const log: string[] = []
  const settings = settingsOf(env, access)
  return { log, ...createAccess({ store, operator, clock: systemClock, settings, log: (line) => log.push(line) }) }
}

const browser = { host: 'localhost', 'x-forwarded-prefix': '/etcdscope' }
const withCookies = (response: Headers) =>
  new Headers({
    ...browser,
    cookie: response
      .getSetCookie()
      .map((line) => line.split(';')[0])
      .join('; '),
  })

async function setUp(shape: ProviderShape, env: Env, groups?: string) {
  const idp = await startIdentityProvider('http://localhost/etcdscope/api/v1/session/oidc/callback', shape)
  onTestFinished(idp.stop)
  const client = {
    ETCDSCOPE_OIDC_ISSUER: idp.issuer,
    ETCDSCOPE_OIDC_CLIENT_ID: idp.clientId,
    ETCDSCOPE_OIDC_CLIENT_SECRET: idp.clientSecret,
  }
  const { provider, callerOf, log } = accessOf({ ...client, ...env }, groups && `{ groups: ${groups} }`)
  if (provider === null) throw new Error('SSO is not configured')
  const finish = async (claims: Record<string, unknown>) => {
    idp.claimsOf.set('ada', claims)
    const begun = await provider.begin('/clusters', new Headers(browser))
    const callback = await idp.signIn(begun.get('location') ?? '', 'ada')
    return provider.finish(callback.searchParams, withCookies(begun))
  }
  /** Signs in with these claims. Returns the granted role, or the error code if the sign-in fails. */
  const signIn = (claims: Record<string, unknown>) =>
    finish(claims).then(
      async (finished) => (await callerOf(withCookies(finished), '/')).role,
      (error) => error.code,
    )
  return { idp, client, provider, finish, signIn, log }
}

const denied = 'PERMISSION_DENIED'
const verified = (email: string) => ({ email, email_verified: true })
const restrictedThenAll = `[{ group: platform, role: admin }, { group: shop, role: editor, namespaces: [shop] }, { group: '*', role: viewer }]`
const adminsThenAll = `[{ group: platform, role: admin }, { group: '*', role: viewer }]`

it('ends SSO sessions when the entries that grant roles change', async () => {
  const { client, finish } = await setUp({}, {}, adminsThenAll)
  const cookies = withCookies(await finish({ groups: ['platform'] }))
  const afterRestart = (groups) => accessOf(client, `{ groups: ${groups} }`).callerOf(cookies, '/')
  expect((await afterRestart(adminsThenAll)).role).toBe('admin')
  expect((await afterRestart('[{ group: other, role: admin }]')).via).not.toBe('session')
})

it('treats groups that are not names as unknown', () => {
  const settings = { issuer: 'https://idp.example', groupsClaim: 'groups' }
  expect(identityOfClaims([{ groups: [{ name: 'shop' }] }], settings).groups).toBeNull()
})

describe('Google', () => {
  const issuer = 'https://accounts.google.com'
  const client = { ETCDSCOPE_OIDC_ISSUER: issuer, ETCDSCOPE_OIDC_CLIENT_ID: '12-ab.apps.googleusercontent.com' }

  it('signs users in by verified email and domain, without groups', async () => {
    const shape = {
      clientId: client.ETCDSCOPE_OIDC_CLIENT_ID,
      clientSecret: 'GOCSPX-a_b-c',
      doesNotDecodeBasic: true,
      claimsInIdToken: true,
      claims: { openid: ['sub', 'hd'], profile: ['name'], email: ['email', 'email_verified'] },
    }
    const env = { ETCDSCOPE_ADMIN_EMAILS: 'Ada@Example.com; kim@example.com', ETCDSCOPE_VIEWER_DOMAINS: '@example.com' }
    const { signIn, log } = await setUp(shape, env)
    expect(await signIn(verified('ada@EXAMPLE.com'))).toBe('admin')
    expect(await signIn(verified('bob@example.com'))).toBe('viewer')
    expect(await signIn(verified('\u212Aim@example.com'))).toBe('viewer')
    for (const email of ['eve@sub.example.com', 'eve@notexample.com', 'ada@example.com@other.test']) {
      expect(await signIn(verified(email))).toBe(denied)
    }
    for (const email_verified of [false, 'false', undefined]) {
      expect(await signIn({ email: 'ada@example.com', email_verified })).toBe(denied)
      expect(log.at(-1)).toContain('the email address is missing or not verified')
    }
  })

  it('takes the domain from the hd claim, so a personal account with a company address has no domain', () => {
    const domainOf = (claims: object) => identityOfClaims([{ ...claims }], { issuer, groupsClaim: 'groups' }).domain
    expect(domainOf(verified('eve@example.com'))).toBe(null)
    expect(domainOf({ ...verified('ada@example.org'), hd: 'example.com' })).toBe('example.com')
  })

  it('sends the client secret in the body', () => {
    const { oidc } = settingsOf({
      ...client,
      ETCDSCOPE_OIDC_CLIENT_SECRET: 's',
      ETCDSCOPE_ADMIN_DOMAINS: 'example.com',
    })
    const [body, headers] = [new URLSearchParams(), new Headers()]
    clientAuthentication(oidc as NonNullable<typeof oidc>)({ issuer }, { client_id: 'id' }, body, headers)
    expect([String(body), [...headers]]).toEqual(['client_id=id&client_secret=s', []])
  })

  it.each([issuer, 'https://login.microsoftonline.com/common/v2.0'])('rejects "*" for %s', (url) => {
    expect(() => settingsOf({ ...client, ETCDSCOPE_OIDC_ISSUER: url, ETCDSCOPE_VIEWER_GROUPS: '*' })).toThrow(
      'would give everyone access',
    )
  })
})

describe('Entra ID', () => {
  const shape = {
    clientSecret: 'abc8Q~d.e_f-g+h/i=',
    claimsInIdToken: true,
    claims: {
      openid: ['sub', 'groups', 'hasgroups', 'roles'],
      profile: ['preferred_username'],
      email: ['email', 'xms_edov'],
    },
  }
  const overage = {
    _claim_names: { groups: 'src1' },
    _claim_sources: { src1: { endpoint: 'https://graph.example/users/1/getMemberObjects' } },
  }

  it.each([restrictedThenAll, adminsThenAll])('denies a group overage and logs the remedy: %s', async (groups) => {
    const { signIn, log } = await setUp(shape, {}, groups)
    expect(await signIn({ groups: ['platform'] })).toBe('admin')
    for (const claims of [overage, { hasgroups: true }]) {
      expect(await signIn(claims)).toBe(denied)
      expect(log.pop()).toMatch(/denied access to ada: .*group overage.*Groups assigned to the application/)
    }
  })

  it('uses app roles even if the user has too many groups to fit in the token', async () => {
    const { signIn } = await setUp(shape, { ETCDSCOPE_OIDC_GROUPS_CLAIM: 'roles' }, restrictedThenAll)
    expect(await signIn({ ...overage, roles: ['platform'] })).toBe('admin')
  })

  it('accepts an email address only if the xms_edov claim marks its domain as verified', async () => {
    const { signIn } = await setUp(shape, {}, '[{ domain: example.com, role: editor }]')
    expect(await signIn({ email: 'ada@example.com', preferred_username: 'ada@example.com' })).toBe(denied)
    expect(await signIn({ email: 'ada@example.com', xms_edov: true })).toBe('editor')
    expect(await signIn({ email: 'ada@example.com', xms_edov: '1' })).toBe('editor')
    expect(await signIn({ email: 'ada@example.com', xms_edov: '0' })).toBe(denied)
  })
})

it('Keycloak: realm roles work once the mapper adds them to the ID token', async () => {
  const shape = { claimsInIdToken: true, claims: { openid: ['sub', 'realm_access'], profile: ['preferred_username'] } }
  const { signIn, log } = await setUp(shape, { ETCDSCOPE_OIDC_GROUPS_CLAIM: 'realm_access.roles' }, restrictedThenAll)
  expect(await signIn({})).toBe(denied)
  expect(log.at(-1)).toMatch(
    /"realm_access.roles" is missing. Add it to the ID token.*Claims received: .*preferred_username/,
  )
  expect(await signIn({ realm_access: { roles: ['offline_access', 'shop'] } })).toBe('editor')
})

it.each([
  [{}, denied],
  [{ ETCDSCOPE_OIDC_SCOPES: 'openid profile groups' }, 'admin'],
  [{ ETCDSCOPE_OIDC_SCOPES: 'profile, groups' }, 'admin'],
])('Dex: groups need their own scope: %o', async (env, outcome) => {
  const shape = { claimsInIdToken: true, claims: { openid: ['sub'], profile: ['name'], groups: ['groups'] } }
  const { signIn } = await setUp(shape, { ...env, ETCDSCOPE_ADMIN_GROUPS: 'platform' })
  expect(await signIn({ groups: ['platform'] })).toBe(outcome)
})

it.each([
  ['CN=Interns,OU=Groups,DC=corp,DC=example', 'viewer'],
  ['Contractors, platform', 'editor'],
  ['Contractors;platform', 'editor'],
  ['platform', 'admin'],
])('AD FS: the string claim %s is one group', async (group, role) => {
  const interns = "{ group: 'CN=Interns,OU=Groups,DC=corp,DC=example', role: viewer }"
  const { signIn } = await setUp({}, {}, `[${interns}, { group: platform, role: admin }, { group: '*', role: editor }]`)
  expect([await signIn({ groups: group }), await signIn({ groups: [group] })]).toEqual([role, role])
})

describe('a missing claim', () => {
  it('does not match "*" if an earlier entry is more restricted, but an empty group list does', async () => {
    const { signIn } = await setUp({}, {}, restrictedThenAll)
    expect(await signIn({})).toBe(denied)
    expect(await signIn({ groups: [] })).toBe('viewer')
  })

  it('still matches "*" if every earlier entry grants more, and is logged', async () => {
    const { signIn, log } = await setUp({}, {}, adminsThenAll)
    expect(await signIn({})).toBe('viewer')
    expect(log).toEqual([expect.stringContaining('ada has the role viewer, but the claim "groups" is missing')])
  })

  it('includes the case of an unverified email address', async () => {
    const groups = `[{ email: temp@example.com, role: viewer, clusters: [a] }, { group: '*', role: viewer }]`
    const { signIn } = await setUp({}, {}, groups)
    expect(await signIn({ email: 'other@example.com' })).toBe(denied)
    expect(await signIn(verified('other@example.com'))).toBe('viewer')
  })

  it('includes the case of a header that the proxy did not send', async () => {
    const groups = `[{ email: ada@example.com, role: admin }, ${restrictedThenAll.slice(1)}`
    const access = `{ proxyIdentity: { userHeader: U, groupsHeader: G, emailHeader: E }, groups: ${groups} }`
    const { callerOf } = accessOf({ ETCDSCOPE_TRUSTED_PROXIES: '127.0.0.1' }, access)
    const caller = (headers: Env) => callerOf(new Headers(headers), '/')
    expect((await caller({ U: 'bob' })).authError).toContain('The proxy did not send the groups of bob')
    expect(await caller({ U: 'bob', G: 'other, shop' })).toMatchObject({ via: 'proxy', role: 'editor' })
    expect(await caller({ U: 'bob', G: 'other' })).toMatchObject({ via: 'proxy', role: 'viewer' })
    expect(await caller({ U: 'ada@example.com', G: '' })).toMatchObject({ via: 'proxy', role: 'viewer' })
    expect(await caller({ U: 'ada', E: 'Ada@example.com' })).toMatchObject({ via: 'proxy', role: 'admin' })
  })
})

describe('the token request', () => {
  const admins = { ETCDSCOPE_ADMIN_GROUPS: 'platform' }
  const ada = { groups: ['platform'] }

  it.each(['client_secret_basic', 'client_secret_post'] as const)('works if only %s is supported', async (method) => {
    const { signIn } = await setUp({ clientAuthMethods: [method], clientSecret: 'a b+c:d%' }, admins)
    expect(await signIn(ada)).toBe('admin')
  })

  it('uses the configured method', async () => {
    const shape = { doesNotDecodeBasic: true, clientSecret: 'a+b' }
    expect(await (await setUp(shape, admins)).signIn(ada)).toBe('UNREACHABLE')
    const { signIn } = await setUp(shape, { ...admins, ETCDSCOPE_OIDC_CLIENT_AUTH_METHOD: 'client_secret_post' })
    expect(await signIn(ada)).toBe('admin')
  })

  it('redirects back under the base path', async () => {
    const finished = await (await setUp({}, admins)).finish(ada)
    expect(finished.get('location')).toBe('/etcdscope/clusters')
    expect(finished.getSetCookie().map((line) => /Path=([^;]+)/.exec(line)?.[1])).toEqual([
      '/etcdscope',
      '/etcdscope/api/v1/session/oidc/callback',
    ])
  })
})

describe('the sign-in log', () => {
  const admins = { ETCDSCOPE_ADMIN_GROUPS: 'platform' }

  it.each(['client_secret_basic', 'client_secret_post'])('explains a wrong secret with %s', async (method) => {
    const env = { ...admins, ETCDSCOPE_OIDC_CLIENT_SECRET: 'expired', ETCDSCOPE_OIDC_CLIENT_AUTH_METHOD: method }
    const { signIn, log } = await setUp({}, env)
    expect(await signIn({})).toBe('UNREACHABLE')
    expect(log).toEqual([
      'sign-in: the authorization code exchange failed: invalid_client (client authentication failed)',
    ])
  })

  it('explains a rejected authorization request on one line and without the secret', async () => {
    const { idp, provider, log } = await setUp({}, admins)
    const search = new URLSearchParams({
      error: 'invalid_scope',
      error_description: `No.\r\nSecret: ${idp.clientSecret}`,
    })
    await expect(
      provider.finish(search, withCookies(await provider.begin('/', new Headers(browser)))),
    ).rejects.toThrow()
    expect(log).toEqual(['sign-in: 127.0.0.1 rejected the authorization request: invalid_scope (No. Secret: …)'])
  })

  it('explains a failed discovery', async () => {
    const { idp } = await setUp({}, admins)
    for (const [issuer, reason] of [
      [`http://127.0.0.1:${(await freePorts(1))[0]}`, 'ECONNREFUSED'],
      [`${idp.issuer}/realms/typo`, 'HTTP 404'],
      [`${idp.issuer}/?tenant=1`, `the provider's issuer is ${idp.issuer}`],
    ] as const) {
      const { provider, log } = accessOf({ ...admins, ETCDSCOPE_OIDC_ISSUER: issuer, ETCDSCOPE_OIDC_CLIENT_ID: 'id' })
      await expect(provider?.begin('/', new Headers(browser))).rejects.toThrow('check the etcdscope log')
      expect(log).toEqual([expect.stringContaining(reason)])
    }
  })
})

it.each([
  ['{ role: admin }', /groups\[0\] must have exactly one of group, email and domain/],
  ['{ group: a, email: a@example.com, role: admin }', /must have exactly one/],
  ["{ email: '*@example.com', role: admin }", /groups\[0\]\.email must be an email address/],
  ["{ domain: '*.example.com', role: admin }", /groups\[0\]\.domain must be a domain/],
])('rejects the entry %s', (entry, message) => {
  expect(() => settingsOf({}, `{ groups: [${entry}] }`)).toThrow(message)
})

it('prefers the environment variable for the groups claim to the configuration file', () => {
  const oidc = '{ issuer: "https://id.example", clientId: a, groupsClaim: teams }'
  const access = `{ oidc: ${oidc}, groups: [{ group: ops, role: admin }] }`
  expect(settingsOf({ ETCDSCOPE_OIDC_GROUPS_CLAIM: 'roles' }, access).oidc.groupsClaim).toBe('roles')
})
