import { randomUUID } from 'node:crypto'
import { parseCookie, stringifySetCookie } from 'cookie'
import * as oidc from 'openid-client'
import { z } from 'zod'
import type { GroupGrant, OidcSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { ScopeError, sentenceOf } from '../core/errors'
import type { AccessStore, OperatorWriter, UserRow } from '../store'
import { claimOf, grantOfGroups, groupsOf } from './grantOfGroups'
import type { Sessions } from './sessions'

/**
 * Signing in at a provider of identities: OpenID Connect's code flow with PKCE. What one try needs stands in a cookie of
 * the browser that began it, so that nobody can end it in another one, and a restart in between does no harm.
 */
export interface Provider {
  /** Sends the browser to the provider; `to` is the page of ours to come back to. */
  begin(to: string, request: Headers): Promise<Headers>
  /** `search`: what the provider added to our address. Rejects with a sentence for the person. */
  finish(search: URLSearchParams, request: Headers): Promise<Headers>
}

const callbackPath = '/api/v1/session/oidc/callback'
const cookieName = 'etcdscope-oidc'
const tryMaxAgeS = 600
/** Groups are read when somebody signs in: who left one is out after a day. */
const sessionMaxMs = 86_400_000

const begun = z.object({ state: z.string(), nonce: z.string(), verifier: z.string(), to: z.string() })

export function createProvider(parts: {
  settings: OidcSettings
  groups: readonly GroupGrant[]
  store: AccessStore
  operator: OperatorWriter
  sessions: Sessions
  clock: Pick<Clock, 'nowMs'>
  log: (line: string) => void
}): Provider {
  const { settings, store, sessions, clock, log } = parts
  const operator = parts.operator.as('the provider of identities')
  let found: Promise<oidc.Configuration> | null = null

  /** Asked for once; a provider that was away is asked again by the next one who wants to sign in. */
  function configuration(): Promise<oidc.Configuration> {
    const isPlain = settings.issuer.startsWith('http:')
    found ??= oidc.discovery(
      new URL(settings.issuer),
      settings.clientId,
      {},
      settings.clientSecret === null ? oidc.None() : oidc.ClientSecretBasic(settings.clientSecret),
      isPlain ? { execute: [oidc.allowInsecureRequests] } : {},
    )
    found.catch(() => {
      found = null
    })
    return found
  }

  /** What went wrong between us and the provider is for the log: it may quote what was sent. */
  function failed(doing: string, error: unknown): ScopeError {
    log(`sign-in: ${doing} failed: ${sentenceOf(error)}`)
    return new ScopeError(
      'UNREACHABLE',
      `Sign-in with ${settings.name} failed. Try again, or ask an admin to check the etcdscope log.`,
      {
        cause: error,
      },
    )
  }

  async function userOf(claims: Readonly<Record<string, unknown>> & { sub: string }): Promise<UserRow> {
    const grant = grantOfGroups(parts.groups, groupsOf(claimOf(claims, settings.groupsClaim)))
    const name = [claims.preferred_username, claims.email, claims.name].find((one) => typeof one === 'string')
    if (grant === null) {
      throw new ScopeError(
        'PERMISSION_DENIED',
        'You are not in any group that has access to etcdscope. Ask an admin for access.',
      )
    }
    const subject = `${settings.issuer} ${claims.sub}`
    const known = await store.userOfSubject(subject)
    const user: UserRow = {
      ...(known ?? { id: `user-${randomUUID()}`, subject, password: null, createdMs: clock.nowMs(), seenMs: null }),
      ...grant,
      name: String(name ?? claims.sub).slice(0, 100),
    }
    if (JSON.stringify(known) !== JSON.stringify({ ...known, ...user })) await operator.saveUser(user)
    return user
  }

  return {
    async begin(to, request) {
      const config = await configuration().catch((error) => {
        throw failed(`OIDC discovery at ${settings.issuer}`, error)
      })
      const started = {
        state: oidc.randomState(),
        nonce: oidc.randomNonce(),
        verifier: oidc.randomPKCECodeVerifier(),
        to,
      }
      const location = oidc.buildAuthorizationUrl(config, {
        redirect_uri: `${originOf(request)}${callbackPath}`,
        scope: settings.scopes.join(' '),
        state: started.state,
        nonce: started.nonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(started.verifier),
        code_challenge_method: 'S256',
      })
      const cookie = Buffer.from(JSON.stringify(started)).toString('base64url')
      return new Headers({ location: location.href, 'set-cookie': tryCookie(cookie, tryMaxAgeS, request) })
    },
    async finish(search, request) {
      const started = begun.safeParse(jsonOf(parseCookie(request.get('cookie') ?? '')[cookieName])).data
      if (started === undefined) {
        throw new ScopeError(
          'BAD_REQUEST',
          'This sign-in has expired or was started in another browser. Sign in again.',
        )
      }
      if (search.get('error') === 'access_denied') {
        throw new ScopeError('PERMISSION_DENIED', `${settings.name} denied access.`)
      }
      const claims = await readClaims(await configuration(), search, started, request).catch((error) => {
        throw failed('the authorization code exchange', error)
      })
      const headers = await sessions.start(await userOf(claims), request, sessionMaxMs)
      headers.append('set-cookie', tryCookie('', 0, request))
      headers.set('location', started.to)
      return headers
    },
  }

  async function readClaims(
    config: oidc.Configuration,
    search: URLSearchParams,
    started: z.output<typeof begun>,
    request: Headers,
  ): Promise<Readonly<Record<string, unknown>> & { sub: string }> {
    const tokens = await oidc.authorizationCodeGrant(config, new URL(`${originOf(request)}${callbackPath}?${search}`), {
      pkceCodeVerifier: started.verifier,
      expectedState: started.state,
      expectedNonce: started.nonce,
      idTokenExpected: true,
    })
    const claims = tokens.claims()
    if (claims === undefined) throw new ScopeError('UNREACHABLE', 'The identity provider did not return an ID token.')
    // Some put groups only there.
    const hasMore = claimOf(claims, settings.groupsClaim) === undefined && config.serverMetadata().userinfo_endpoint
    return hasMore ? { ...(await oidc.fetchUserInfo(config, tokens.access_token, claims.sub)), ...claims } : claims
  }
}

/** Lax: the provider's page leads back here. */
function tryCookie(value: string, maxAge: number, request: Headers): string {
  const secure = request.get('x-forwarded-proto') === 'https'
  return stringifySetCookie(cookieName, value, { path: callbackPath, httpOnly: true, sameSite: 'lax', secure, maxAge })
}

/** As the person typed it: our own server has checked the name and writes both headers. */
function originOf(request: Headers): string {
  const scheme = request.get('x-forwarded-proto') === 'https' ? 'https' : 'http'
  return `${scheme}://${request.get('host')}`
}

function jsonOf(cookie: string | undefined): unknown {
  try {
    return JSON.parse(Buffer.from(cookie ?? '', 'base64url').toString('utf8'))
  } catch {
    return null
  }
}
