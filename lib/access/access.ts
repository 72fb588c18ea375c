import type { AccessSettings, ProxyIdentitySettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { peerHeader } from '../core/system/peer'
import type { AccessStore, OperatorWriter } from '../store'
import { anonymousAdmin, type Caller, unauthenticatedCaller } from './caller'
import { identityOfHeaders } from './identity'
import { matchGrant } from './matchGrant'
import { createOwnerCredentials, type OwnerCredentials } from './ownerCredentials'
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
  /** Null unless `settings.ownerOnly` is set. */
  readonly owner: OwnerCredentials | null
  /** Identifies the caller of a request. `path` is the endpoint's path as declared in the contract. */
  callerOf(request: Headers, path: string, browserKey?: string | null): Promise<Caller>
}

export interface AccessOptions {
  readonly store: AccessStore
  readonly operator: OperatorWriter
  readonly clock: Pick<Clock, 'nowMs'>
  readonly settings: AccessSettings
  readonly log: (line: string) => void
  /** Signs the owner's links. Without it, only the socket can prove the owner. */
  readonly ownerKey?: Uint8Array | null
  /** Returns the name of the demo cluster if the server has nothing else, and otherwise null. */
  readonly publicDemo?: () => Promise<string | null>
}

/** The caller of a `/metrics` request without credentials, if `openMetrics` allows that. It sees all clusters. */
const scraper: Caller = { ...anonymousAdmin, role: 'viewer' }

const forwardedRefusal =
  'This request came through a proxy, so it needs credentials. Send an API token as "Authorization: Bearer TOKEN", ' +
  'or set ETCDSCOPE_EXTERNAL_URL so that users can sign in.'
const accountRefusal =
  'Only the account that runs etcdscope may do this without credentials. As that account, run "etcdscope admin-link" ' +
  'and open the link. A script can send an API token as "Authorization: Bearer TOKEN".'

export function createAccess(options: AccessOptions): Access {
  const { store, operator, clock, settings, log, ownerKey } = options
  const sessions = createSessions({ store, clock, settings })
  const owner = settings.ownerOnly && ownerKey ? createOwnerCredentials(ownerKey, clock, settings.sessionMaxMs) : null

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

  async function authenticate(request: Headers, browserKey: string | null): Promise<Caller> {
    const bearer = /^Bearer +(\S+)\s*$/i.exec(request.get('authorization') ?? '')?.[1]
    if (bearer?.startsWith(tokenPrefix)) return tokenCaller(bearer)
    if (settings.ownerOnly) {
      const isOwner =
        request.get(peerHeader) === 'owner' ||
        owner?.isBrowserOfOwner(request, browserKey) ||
        owner?.isTokenOfOwner(bearer ?? '')
      return isOwner ? anonymousAdmin : ((await sessionCaller(request)) ?? strangerOf(request))
    }
    if (!settings.signIn) return anonymousAdmin
    const viaProxy = settings.proxyIdentity === null ? null : proxyCaller(settings.proxyIdentity, request)
    return viaProxy ?? (await sessionCaller(request)) ?? unauthenticatedCaller
  }

  async function strangerOf(request: Headers): Promise<Caller> {
    if (request.get(peerHeader) === 'forwarded') return unauthenticated(forwardedRefusal)
    const demo = (await options.publicDemo?.()) ?? null
    if (demo === null) return unauthenticated(accountRefusal)
    // The grant names the demo, so that a request that is under way when a cluster is connected cannot read that.
    return { name: null, via: 'guest', role: 'viewer', clusters: [demo], namespaces: null, authError: accountRefusal }
  }

  async function sessionCaller(request: Headers): Promise<Caller | null> {
    const found = await sessions.find(request)
    if (found === null) return null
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
    owner,
    async callerOf(request, path, browserKey = null) {
      const caller = await authenticate(request, browserKey)
      return caller.via === 'nobody' && path === '/metrics' && settings.openMetrics ? scraper : caller
    },
  }
}

function unauthenticated(refusal: string): Caller {
  return { ...unauthenticatedCaller, authError: refusal }
}
