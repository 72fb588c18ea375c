import type { Grant } from '../contract'

export const clientAuthMethods = ['client_secret_basic', 'client_secret_post'] as const

/** An OpenID Connect identity provider. */
export interface OidcSettings {
  /** What stands on the button: the provider as people call it. */
  readonly name: string
  readonly issuer: string
  readonly clientId: string
  /** Null: a public client. */
  readonly clientSecret: string | null
  /** If absent, the method is chosen from the provider's metadata. */
  readonly clientAuthMethod?: (typeof clientAuthMethods)[number] | undefined
  readonly scopes: readonly string[]
  readonly groupsClaim: string
}

/** Headers in which a proxy says who it let in. */
export interface ProxyIdentitySettings {
  readonly userHeader: string
  /** Null: it tells no groups. */
  readonly groupsHeader: string | null
  /** Contains an address that the proxy has verified. */
  readonly emailHeader?: string | undefined
}

/** An entry of `access.groups`. Exactly one of `group`, `email` and `domain` is set. */
export interface GroupGrant extends Grant {
  /** `*` matches every user from the provider or the proxy. */
  readonly group?: string | undefined
  /** In lower case, like `domain`. */
  readonly email?: string | undefined
  readonly domain?: string | undefined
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
  /** The first matching entry applies. Users who match none are denied access. */
  readonly groups: readonly GroupGrant[]
}
