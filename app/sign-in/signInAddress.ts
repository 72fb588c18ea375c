import { withBasePath } from '@/lib/core/basePath'
import { ownPath } from '@/lib/core/ownPath'

/** What the address of the sign-in page says. Pure. */

export interface SignInAddress {
  /** Where to go afterwards: a path of ours, whatever a stranger's link says. */
  readonly to: string
  /** Behind the `#`, which no server or proxy logs: a link that works once, and whose it is. */
  readonly link: string | null
  readonly name: string | null
  /** Why the provider of identities led back here. */
  readonly failed: (typeof failures)[number] | null
}

const failures = ['provider', 'refused', 'late'] as const

export function readSignInAddress(search: string, hash: string): SignInAddress {
  const secret = new URLSearchParams(hash.replace(/^#/, ''))
  const params = new URLSearchParams(search)
  return {
    to: ownPath(params.get('to')),
    failed: failures.find((one) => one === params.get('failed')) ?? null,
    link: secret.get('link'),
    name: secret.get('name'),
  }
}

/** The address of the page to sign in on, which leads back. */
export function signInHref(path: string): string {
  return withBasePath(path === '/' ? '/sign-in' : `/sign-in?to=${encodeURIComponent(path)}`)
}
