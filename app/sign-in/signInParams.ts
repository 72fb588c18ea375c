import { withBasePath } from '@/lib/core/basePath'
import { safeRedirectPath } from '@/lib/core/safeRedirectPath'

export interface SignInParams {
  /** The page to open after sign-in. It is always a local path, even if the link is crafted. */
  readonly to: string
  /** The single-use token and its user. They are in the URL fragment, which servers and proxies do not log. */
  readonly link: string | null
  readonly name: string | null
  /** The secret of a link that admits the owner without a password. */
  readonly ownerLink: string | null
  /** Why sign-in at the identity provider failed. */
  readonly failed: (typeof failures)[number] | null
}

const failures = ['provider', 'refused', 'late'] as const

export function readSignInParams(search: string, hash: string): SignInParams {
  const secret = new URLSearchParams(hash.replace(/^#/, ''))
  const params = new URLSearchParams(search)
  return {
    to: safeRedirectPath(params.get('to')),
    failed: failures.find((one) => one === params.get('failed')) ?? null,
    link: secret.get('link'),
    name: secret.get('name'),
    ownerLink: secret.get('owner'),
  }
}

/** Returns the URL of the sign-in page, which returns to `path` afterwards. */
export function signInHref(path: string): string {
  return withBasePath(path === '/' ? '/sign-in' : `/sign-in?to=${encodeURIComponent(path)}`)
}
