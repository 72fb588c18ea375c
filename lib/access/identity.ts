import type { OidcSettings, ProxyIdentitySettings } from '../config/settings'
import { isGoogleIssuer } from '../core/knownIssuers'

/** What an identity provider or an authenticating proxy has confirmed about a user. */
export interface Identity {
  /** Null if the groups were not sent. */
  readonly groups: readonly string[] | null
  /** True if the groups are missing because the user has more of them than the provider puts in a token. */
  readonly hasGroupOverage: boolean
  /** In lower case. Null unless the address is verified. */
  readonly email: string | null
  readonly domain: string | null
}

export type Claims = Readonly<Record<string, unknown>>

/** `sources` are the ID token and, if requested, the UserInfo response. The first source that has a claim wins. */
export function identityOfClaims(
  sources: readonly Claims[],
  { issuer, groupsClaim }: Pick<OidcSettings, 'issuer' | 'groupsClaim'>,
): Identity {
  const groups = sources.map((claims) => groupsOf(claimOf(claims, groupsClaim))).find((found) => found !== null) ?? null
  const verified = sources.find(hasVerifiedEmail)
  const email = lowerCase(verified?.email)
  return {
    groups,
    hasGroupOverage: groups === null && sources.some((claims) => hasOverage(claims, groupsClaim)),
    email,
    // A personal Google account can have a verified address in any domain. Only the `hd` claim proves its domain.
    domain: isGoogleIssuer(issuer) ? lowerCase(verified?.hd) : domainOf(email),
  }
}

export function identityOfHeaders(headers: Headers, { groupsHeader, emailHeader }: ProxyIdentitySettings): Identity {
  const email = emailHeader ? lowerCase(headers.get(emailHeader)) : null
  const groups = groupsHeader === null ? [] : groupsOf(headers.get(groupsHeader)?.split(/[,;]/))
  return { groups, hasGroupOverage: false, email, domain: domainOf(email) }
}

/** Some providers send a Boolean claim as a string, and Entra ID can send "1". */
const trueValues: ReadonlySet<unknown> = new Set([true, 'true', '1'])

/** Entra ID sends `xms_edov` instead of `email_verified`. */
function hasVerifiedEmail({ email, email_verified, xms_edov }: Claims): boolean {
  const verified = email_verified ?? xms_edov
  return typeof email === 'string' && trueValues.has(verified)
}

/** Entra ID replaces more than 200 groups with a reference to Microsoft Graph. */
function hasOverage(claims: Claims, groupsClaim: string): boolean {
  return (
    claimOf(claims, `_claim_names.${groupsClaim}`) !== undefined || (groupsClaim === 'groups' && !!claims.hasgroups)
  )
}

/**
 * Converts only ASCII letters. `toLowerCase` would turn the Kelvin sign (U+212A) into "k", so an email address with
 * that sign could match another user's address.
 */
function lowerCase(value: unknown): string | null {
  return (typeof value === 'string' && value.replace(/[A-Z]/g, (letter) => letter.toLowerCase())) || null
}

function domainOf(email: string | null): string | null {
  return /^[^@]+@([^@]+)$/.exec(email ?? '')?.[1] ?? null
}

/** A string is one group, even with commas as in an LDAP name. AD FS sends a string if the user has only one. */
function groupsOf(claim: unknown): string[] | null {
  // An object in the list has an unknown format and could name any group, so the user's groups count as unknown.
  if (Array.isArray(claim) && claim.some((entry) => typeof entry === 'object')) return null
  const entries = Array.isArray(claim) ? claim.map(String) : typeof claim === 'string' ? [claim] : null
  return entries?.map((entry) => entry.trim()).filter((entry) => entry !== '') ?? null
}

/** Finds a claim by its name, or by a path such as `realm_access.roles`. */
function claimOf(claims: Claims, name: string): unknown {
  if (name in claims) return claims[name]
  return name
    .split('.')
    .reduce<unknown>(
      (found, part) => (typeof found === 'object' && found !== null ? Reflect.get(found, part) : undefined),
      claims,
    )
}
