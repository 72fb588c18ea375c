import type { KubeContext } from '../config/clusters/mergedKubeconfig'
import { AppError } from '../core/errors'
import { isJsonObject } from '../core/json/jsonObject'
import { permittedCommand } from './permittedCommand'

/** Returns a user's `auth-provider` for the client library, which starts the program in its `config.exec` by itself. */
export async function permittedProviderOf({ user }: KubeContext): Promise<unknown> {
  const provider = user?.fields['auth-provider']
  if (user === null || !isJsonObject(provider) || !isJsonObject(provider.config)) return provider
  const { exec } = provider.config
  if (!isJsonObject(exec)) return provider
  const command = await permittedCommand(String(exec.command ?? ''), user.label)
  return { ...provider, config: { ...provider.config, exec: { ...exec, command } } }
}

/**
 * Returns the stored token of a user with `auth-provider: oidc`. It is never renewed here, because a provider that
 * rotates refresh tokens would then reject the one that kubectl has.
 */
export function oidcTokenOf({ context, user }: KubeContext): string | undefined {
  const provider = user?.fields['auth-provider']
  if (user === null || !isJsonObject(provider) || provider.name !== 'oidc') return undefined
  const config = isJsonObject(provider.config) ? provider.config : {}
  const token = String(config['id-token'] ?? '').trim()
  if (token !== '' && !hasExpired(token)) return token
  const advice = config['refresh-token']
    ? `To renew it, run \`kubectl version\` with ${context.label}. The kubelogin plugin would renew it automatically.`
    : 'It has no refresh-token, so sign in again and save the new id-token in that file.'
  const state = token === '' ? 'is missing' : 'has expired'
  throw new AppError('UNAUTHENTICATED', `The auth-provider token of ${user.label} ${state}. ${advice}`)
}

function hasExpired(token: string): boolean {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())
    return isJsonObject(claims) && typeof claims.exp === 'number' && claims.exp * 1000 <= Date.now()
  } catch {
    // The API server decides about a token that is not a JWT.
    return false
  }
}
