import type { IncomingMessage } from 'node:http'
import { withoutBasePath } from '../core/basePath'

/**
 * The base path is optional in requests, so probes, scrapes and clients that bypass the reverse proxy do not need it.
 * It is removed when a request arrives, and restored for Next.js.
 */

export function removePrefix(request: IncomingMessage, basePath: string): void {
  request.url = withoutBasePath(request.url ?? '/', basePath)
}

export function restorePrefix(request: IncomingMessage, basePath: string): void {
  // lib/access reads this header to build cookie paths and redirects.
  request.headers['x-forwarded-prefix'] = basePath
  if (basePath === '') return
  // The root becomes "/etcdscope", not "/etcdscope/". Next.js would remove the slash and nginx would add it, in a loop.
  request.url = `${basePath}${(request.url ?? '/').replace(/^\/(?=\?|$)/, '')}`
}
