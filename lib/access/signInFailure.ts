import * as oidc from 'openid-client'
import type { Claims, Identity } from './identity'
import type { MissingClaim } from './matchGrant'

/** Explains failed SSO sign-ins for the log. Tokens are never included. */

/** Extracts the reason from the error's fields and causes, because openid-client's own messages are generic. */
export async function providerReason(error: unknown): Promise<string> {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    return oauthError(error.error, error.error_description)
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) {
    const { error: code, error_description } = error.cause[0]?.parameters ?? {}
    return code === undefined ? providerReason(error.response) : oauthError(code, error_description)
  }
  if (error instanceof Response) {
    const body = await error.json().catch(() => null)
    const reason = typeof body?.error === 'string' ? `, ${oauthError(body.error, body.error_description)}` : ''
    return `HTTP ${error.status}${reason}`
  }
  if (!(error instanceof Error)) return issuerMismatch(error)
  const code = 'code' in error && typeof error.code === 'string' && !error.code.startsWith('OAUTH_') ? error.code : ''
  const own = error.message.includes(code) ? error.message : `${error.message} (${code})`.trim()
  return [own, await providerReason(error.cause)].filter((part) => part !== '').join(': ')
}

export function oauthError(code: string, description: unknown): string {
  return typeof description === 'string' && description !== '' ? `${code} (${description})` : code
}

function issuerMismatch(cause: unknown): string {
  const { attribute, body }: { attribute?: unknown; body?: { issuer?: unknown } } = Object(cause)
  return attribute === 'issuer' ? `the provider's issuer is ${String(body?.issuer)}` : ''
}

export function denialReason(
  lacks: MissingClaim | null,
  identity: Identity,
  sources: readonly Claims[],
  groupsClaim: string,
) {
  if (lacks === 'groups' && identity.hasGroupOverage) {
    return (
      'the user is in too many groups for the token (group overage). In Entra ID, emit only "Groups assigned to the ' +
      'application", or use app roles with groupsClaim: roles.'
    )
  }
  const received = `Claims received: ${[...new Set(sources.flatMap(Object.keys))].sort().join(', ')}.`
  if (lacks === 'groups') {
    return `the claim "${groupsClaim}" is missing. Add it to the ID token, and add the user to at least one group. ${received}`
  }
  if (lacks === 'email') return `the email address is missing or not verified. ${received}`
  const { email, domain, groups } = identity
  return `no entry in access.groups matches. Verified email: ${email ?? 'none'}. Domain: ${domain ?? 'none'}. Groups: ${groups?.join(', ') || 'none'}.`
}
