import type { Grant } from '../contract'

/** A provider of identities that speaks OpenID Connect. */
export interface OidcSettings {
  /** What stands on the button: the provider as people call it. */
  readonly name: string
  readonly issuer: string
  readonly clientId: string
  /** Null: a public client. */
  readonly clientSecret: string | null
  readonly scopes: readonly string[]
  readonly groupsClaim: string
}

/** Headers in which a proxy says who it let in. */
export interface ProxyIdentitySettings {
  readonly userHeader: string
  /** Null: it tells no groups. */
  readonly groupsHeader: string | null
}

/** What the members of a group may do; `*`: everybody who comes from the provider or the proxy. */
export interface GroupGrant extends Grant {
  readonly group: string
}

export interface AccessSettings {
  /** False: whoever reaches the pages may do everything. */
  readonly signIn: boolean
  /** `/metrics` tells everything to anyone. */
  readonly openMetrics: boolean
  /** A session ends when it was not used for this long, and in any case after the second. */
  readonly sessionIdleMs: number
  readonly sessionMaxMs: number
  readonly oidc: OidcSettings | null
  readonly proxyIdentity: ProxyIdentitySettings | null
  /** The first that fits counts; who is in none may not come in. */
  readonly groups: readonly GroupGrant[]
}
