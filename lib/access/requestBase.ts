/** These functions describe the URL that the browser uses. The server overwrites the headers that they read. */

export const isHttps = (request: Headers): boolean => request.get('x-forwarded-proto') === 'https'

/** Such as `/etcdscope`. Empty at the root. */
export const basePathOf = (request: Headers): string => request.get('x-forwarded-prefix') ?? ''

export function baseUrlOf(request: Headers): string {
  return `${isHttps(request) ? 'https' : 'http'}://${request.get('host')}${basePathOf(request)}`
}
