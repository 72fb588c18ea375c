import { withoutBasePath } from './basePath'

/** The page to return to after sign-in, without the base path. Anything but a page of etcdscope gives the first page. */
export function ownPath(to: string | null): string {
  const origin = 'http://own.invalid'
  if (to === null || !URL.canParse(to, origin)) return '/'
  const url = new URL(to, origin)
  const path = withoutBasePath(url.pathname).replace(/^\/+/, '/')
  return url.origin === origin && !path.startsWith('/sign-in') ? `${path}${url.search}` : '/'
}
