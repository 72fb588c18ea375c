import type { AccessSettings, ProxyIdentitySettings } from '../config/settings'
import type { Clock } from '../core/clock'
import type { AccessStore, OperatorWriter } from '../store'
import { anonymousAdmin, type Caller, unauthenticatedCaller } from './caller'
import { identityOfHeaders } from './identity'
import { matchGrant } from './matchGrant'
import { createPasswords, type Passwords } from './passwords'
import { createProvider, type Provider } from './provider'
import { hashOfSecret, tokenPrefix } from './secret'
import { createSessions, type Sessions, touchEveryMs } from './sessions'

/** Authenticates requests and signs users in. Routes get their process's only instance from lib/query/service. */
export interface Access {
  readonly settings: AccessSettings
  readonly store: AccessStore
  readonly sessions: Sessions
  readonly passwords: Passwords
  /** Null if single sign-on is not configured. */
  readonly provider: Provider | null
  /** Identifies the caller of a request. `path` is the endpoint's path as declared in the contract. */
  callerOf(request: Headers, path: string): Promise<Caller>
}

export interface AccessOptions {
  readonly store: AccessStore
  readonly operator: OperatorWriter
  readonly clock: Pick<Clock, 'nowMs'>
  readonly settings: AccessSettings
  readonly log: (line: string) => void
}

/** The caller of a `/metrics` request without credentials, if `openMetrics` allows that. It sees all clusters. */
const scraper: Caller = { ...anonymousAdmin, role: 'viewer' }

export function createAccess({ store, operator, clock, settings, log }: AccessOptions): Access {
  const sessions = createSessions({ store, clock, settings })

  async function tokenCaller(secret: string): Promise<Caller> {
    const token = await store.tokenOf(hashOfSecret(secret))
    const nowMs = clock.nowMs()
    if (token === null)
      return unauthenticated(
        'The API token is not valid. Check that it was copied completely and has not been deleted.',
      )
    if (token.endsMs !== null && token.endsMs <= nowMs) {
      const expiredAt = new Date(token.endsMs).toISOString()
      return unauthenticated(`The API token expired on ${expiredAt}. Ask an admin for a new token.`)
    }
    if (nowMs - (token.usedMs ?? 0) >= touchEveryMs) await store.touchToken(token.id, nowMs)
    const { name, role, clusters, namespaces } = token
    return { name, via: 'token', role, clusters, namespaces }
  }

  async function authenticate(request: Headers): Promise<Caller> {
    const bearer = /^Bearer +(\S+)\s*$/i.exec(request.get('authorization') ?? '')?.[1]
    if (bearer?.startsWith(tokenPrefix)) return tokenCaller(bearer)
    if (!settings.signIn) return anonymousAdmin
    const viaProxy = settings.proxyIdentity === null ? null : proxyCaller(settings.proxyIdentity, request)
    if (viaProxy !== null) return viaProxy
    const found = await sessions.find(request)
    if (found === null) return unauthenticatedCaller
    const { id: userId, name, role, clusters, namespaces, password } = found.user
    return { name, via: 'session', userId, hasPassword: password !== null, role, clusters, namespaces }
  }

  function proxyCaller(headers: ProxyIdentitySettings, request: Headers): Caller | null {
    const name = request.get(headers.userHeader)?.trim() ?? ''
    if (name === '') return null
    const match = matchGrant(settings.groups, identityOfHeaders(request, headers))
    if (match.grant !== null) return { name, via: 'proxy', ...match.grant }
    const reason =
      match.lacks === null
        ? `${name} is not in any group that has access to etcdscope.`
        : `The proxy did not send the ${match.lacks === 'groups' ? 'groups' : 'email address'} of ${name}.`
    return unauthenticated(`${reason} Ask an admin for access.`)
  }

  return {
    settings,
    store,
    sessions,
    passwords: createPasswords({ store, operator, sessions, clock }),
    provider:
      settings.oidc === null
        ? null
        : createProvider({ settings: settings.oidc, groups: settings.groups, store, operator, sessions, clock, log }),
    async callerOf(request, path) {
      const caller = await authenticate(request)
      return caller.via === 'nobody' && path === '/metrics' && settings.openMetrics ? scraper : caller
    },
  }
}

function unauthenticated(refusal: string): Caller {
  return { ...unauthenticatedCaller, authError: refusal }
}
