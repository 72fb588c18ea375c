/** These functions can trust the forwarding headers for the browser's URL, because lib/http overwrites them. */

export const isHttps = (request: Headers): boolean => request.get('x-forwarded-proto') === 'https'

/** Returns the path under which etcdscope is served, such as `/etcdscope`. It is empty at the root. */
export const basePathOf = (request: Headers): string => request.get('x-forwarded-prefix') ?? ''

export function baseUrlOf(request: Headers): string {
  return `${isHttps(request) ? 'https' : 'http'}://${request.get('host')}${basePathOf(request)}`
}
