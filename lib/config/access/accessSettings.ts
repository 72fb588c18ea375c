import type { Grant } from '../../contract'

export const clientAuthMethods = ['client_secret_basic', 'client_secret_post'] as const

export interface OidcSettings {
  /** The provider name on the sign-in button. */
  readonly name: string
  readonly issuer: string
  readonly clientId: string
  /** This is null for a public client. */
  readonly clientSecret: string | null
  /** If absent, the method is chosen from the provider's metadata. */
  readonly clientAuthMethod?: (typeof clientAuthMethods)[number] | undefined
  readonly scopes: readonly string[]
  readonly groupsClaim: string
}

/** The headers in which a reverse proxy passes the authenticated user. */
export interface ProxyIdentitySettings {
  readonly userHeader: string
  /** Null if the proxy sends no groups. */
  readonly groupsHeader: string | null
  /** The header with the user's email address. The proxy must have verified that address. */
  readonly emailHeader?: string | undefined
}

/** An entry of `access.groups`. Exactly one of `group`, `email` and `domain` is set. */
export interface GroupGrant extends Grant {
  /** `*` matches every user from the provider or the proxy. */
  readonly group?: string | undefined
  /** `email` and `domain` are both in lower case. */
  readonly email?: string | undefined
  readonly domain?: string | undefined
}

export interface AccessSettings {
  readonly signIn: boolean
  /** The default: only the server's own account needs no credentials. If this and `signIn` are false, nobody does. */
  readonly ownerOnly: boolean
  /** Serves `/metrics` without authentication. */
  readonly openMetrics: boolean
  /** A session expires after this much inactivity, and at the latest after `sessionMaxMs`. */
  readonly sessionIdleMs: number
  readonly sessionMaxMs: number
  readonly oidc: OidcSettings | null
  readonly proxyIdentity: ProxyIdentitySettings | null
  /** The first matching entry applies. Users who match none are denied access. */
  readonly groups: readonly GroupGrant[]
}
