import { withoutBasePath } from './basePath'

/** Returns the page to open after sign-in, without the base path. External URLs and the sign-in page become `/`. */
export function safeRedirectPath(to: string | null): string {
  const origin = 'http://own.invalid'
  if (to === null || !URL.canParse(to, origin)) return '/'
  const url = new URL(to, origin)
  const path = withoutBasePath(url.pathname).replace(/^\/+/, '/')
  return url.origin === origin && !path.startsWith('/sign-in') ? `${path}${url.search}` : '/'
}
