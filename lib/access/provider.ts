import { randomUUID } from 'node:crypto'
import { parseCookie, stringifySetCookie } from 'cookie'
import * as oidc from 'openid-client'
import { z } from 'zod'
import type { GroupGrant, OidcSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { AppError } from '../core/errors'
import { shortenError } from '../core/text/shortenError'
import { dayMs } from '../core/time/lengths'
import type { AccessStore, OperatorWriter, UserRow } from '../store'
import { clientAuthentication } from './clientAuthentication'
import { type Claims, identityOfClaims } from './identity'
import { matchGrant } from './matchGrant'
import { providerFetch } from './providerFetch'
import { basePathOf, baseUrlOf, isHttps } from './requestBase'
import type { Sessions } from './sessions'
import { denialReason, oauthError, providerReason } from './signInFailure'

/**
 * Single sign-on with the authorization code flow of OpenID Connect and PKCE. The state of an attempt is kept in a
 * cookie, so only the same browser can complete it, and it survives a restart.
 */
export interface Provider {
  /** Redirects the browser to the provider. `to` is the page to return to, without the base path. */
  begin(to: string, request: Headers): Promise<Headers>
  /** Completes the sign-in when the provider redirects back. `search` is the query of the callback URL. */
  finish(search: URLSearchParams, request: Headers): Promise<Headers>
}

const callbackPath = '/api/v1/session/oidc/callback'
const cookieName = 'etcdscope-oidc'
const attemptMaxAgeS = 600
/** The longest SSO session. Groups are only read at sign-in, so a user who left a group keeps access for this long. */
const sessionMaxMs = dayMs

const maxLogCharacters = 1_500

/** The page to return to is in a cookie and in a Location header, and nginx allows 4 kB for all headers. */
const maxTargetBytes = 1_200

/** A page whose filters are too long opens without them. */
const boundedTarget = (to: string) =>
  [to, to.replace(/\?.*/s, '')].find((one) => Buffer.byteLength(JSON.stringify(one)) <= maxTargetBytes) ?? '/'

const attemptSchema = z.object({ state: z.string(), nonce: z.string(), verifier: z.string(), to: z.string() })

export function createProvider(options: {
  settings: OidcSettings
  groups: readonly GroupGrant[]
  store: AccessStore
  operator: OperatorWriter
  sessions: Sessions
  clock: Pick<Clock, 'nowMs'>
  log: (line: string) => void
}): Provider {
  const { settings, store, sessions, clock } = options
  const operator = options.operator.as('the provider of identities')
  const usesGroups = options.groups.some(({ group }) => group !== undefined && group !== '*')
  const usesEmail = options.groups.some(({ group }) => group === undefined)
  let discovered: Promise<oidc.Configuration> | null = null

  /** Discovers the provider's configuration and caches it. After a failure, the next sign-in tries again. */
  function configuration(): Promise<oidc.Configuration> {
    discovered ??= oidc
      .discovery(new URL(settings.issuer), settings.clientId, {}, clientAuthentication(settings), {
        [oidc.customFetch]: providerFetch,
        execute: settings.issuer.startsWith('http:') ? [oidc.allowInsecureRequests] : [],
      })
      .catch((error) => {
        discovered = null
        return fail(`OIDC discovery at ${settings.issuer}`, error)
      })
    return discovered
  }

  /** Masks the client secret and removes line breaks, because the message quotes text from the provider. */
  function log(message: string): void {
    const { clientSecret: secret } = settings
    const masked =
      secret === null ? message : message.replaceAll(secret, '…').replaceAll(encodeURIComponent(secret), '…')
    options.log(`sign-in: ${shortenError(masked.replace(/[\p{Cc}\s]+/gu, ' '), maxLogCharacters)}`)
  }

  /** Logs the reason and throws a generic error, because a user who has not signed in must not see the details. */
  async function fail(step: string, error: unknown): Promise<never> {
    log(`${step} failed: ${await providerReason(error)}`)
    const message = `Sign-in with ${settings.name} failed. Try again, or ask an admin to check the etcdscope log.`
    throw new AppError('UNREACHABLE', message, { cause: error })
  }

  async function userOf(sub: string, sources: readonly Claims[]): Promise<UserRow> {
    const name = nameOf(sources) ?? sub
    const identity = identityOfClaims(sources, settings)
    const match = matchGrant(options.groups, identity)
    if (match.grant === null) {
      log(`denied access to ${name}: ${denialReason(match.lacks, identity, sources, settings.groupsClaim)}`)
      throw new AppError('PERMISSION_DENIED', 'You do not have access to etcdscope. Ask an admin for access.')
    }
    if (identity.groups === null && usesGroups) {
      log(
        `${name} has the role ${match.grant.role}, but ${denialReason('groups', identity, sources, settings.groupsClaim)}`,
      )
    }
    const subject = `${settings.issuer} ${sub}`
    const known = await store.userOfSubject(subject)
    const user: UserRow = {
      ...(known ?? { id: `user-${randomUUID()}`, subject, password: null, createdMs: clock.nowMs(), seenMs: null }),
      ...match.grant,
      name: name.slice(0, 100),
    }
    if (JSON.stringify(known) !== JSON.stringify({ ...known, ...user })) await operator.saveUser(user)
    return user
  }

  return {
    async begin(to, request) {
      const config = await configuration()
      const started = {
        state: oidc.randomState(),
        nonce: oidc.randomNonce(),
        verifier: oidc.randomPKCECodeVerifier(),
        to: boundedTarget(to),
      }
      const location = oidc.buildAuthorizationUrl(config, {
        redirect_uri: `${baseUrlOf(request)}${callbackPath}`,
        scope: settings.scopes.join(' '),
        state: started.state,
        nonce: started.nonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(started.verifier),
        code_challenge_method: 'S256',
      })
      const cookie = Buffer.from(JSON.stringify(started)).toString('base64url')
      return new Headers({ location: location.href, 'set-cookie': attemptCookie(cookie, attemptMaxAgeS, request) })
    },
    async finish(search, request) {
      const started = attemptSchema.safeParse(jsonOf(parseCookie(request.get('cookie') ?? '')[cookieName])).data
      if (started === undefined) {
        throw new AppError('BAD_REQUEST', 'This sign-in has expired or was started in another browser. Sign in again.')
      }
      const error = search.get('error')
      if (error !== null) {
        log(
          `${settings.name} rejected the authorization request: ${oauthError(error, search.get('error_description'))}`,
        )
        const code = error === 'access_denied' ? 'PERMISSION_DENIED' : 'UNREACHABLE'
        throw new AppError(code, `${settings.name} rejected the sign-in.`)
      }
      const { sub, sources } = await readClaims(search, started, request)
      const headers = await sessions.start(await userOf(sub, sources), request, sessionMaxMs)
      headers.append('set-cookie', attemptCookie('', 0, request))
      headers.set('location', `${basePathOf(request)}${started.to}`)
      return headers
    },
  }

  async function readClaims(search: URLSearchParams, started: z.output<typeof attemptSchema>, request: Headers) {
    const config = await configuration()
    const exchange = 'the authorization code exchange'
    const tokens = await oidc
      .authorizationCodeGrant(config, new URL(`${baseUrlOf(request)}${callbackPath}?${search}`), {
        pkceCodeVerifier: started.verifier,
        expectedState: started.state,
        expectedNonce: started.nonce,
        idTokenExpected: true,
      })
      .catch((error) => fail(exchange, error))
    const idToken = tokens.claims() ?? (await fail(exchange, new Error('the provider returned no ID token')))
    const sources: Claims[] = [idToken]
    if (needsUserInfo(idToken) && config.serverMetadata().userinfo_endpoint) {
      const userInfo = oidc.fetchUserInfo(config, tokens.access_token, idToken.sub)
      sources.push(await userInfo.catch((error) => fail('the UserInfo request', error)))
    }
    return { sub: idToken.sub, sources }
  }

  /** UserInfo is needed if the ID token lacks the groups or email. Some providers put little more than `sub` in it. */
  function needsUserInfo(idToken: Claims): boolean {
    const { groups, hasGroupOverage, email } = identityOfClaims([idToken], settings)
    return (groups === null && !hasGroupOverage) || (usesEmail && email === null)
  }
}

function nameOf(sources: readonly Claims[]): string | undefined {
  return ['preferred_username', 'email', 'name']
    .flatMap((claim) => sources.map((claims) => claims[claim]))
    .find((value) => typeof value === 'string')
}

/** SameSite is `lax`, so that the browser sends the cookie when the provider redirects back from its own site. */
function attemptCookie(value: string, maxAge: number, request: Headers): string {
  const path = `${basePathOf(request)}${callbackPath}`
  return stringifySetCookie({
    name: cookieName,
    value,
    path,
    httpOnly: true,
    sameSite: 'lax',
    secure: isHttps(request),
    maxAge,
  })
}

function jsonOf(cookie: string | undefined): unknown {
  try {
    return JSON.parse(Buffer.from(cookie ?? '', 'base64url').toString('utf8'))
  } catch {
    return null
  }
}
