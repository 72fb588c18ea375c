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
  // The root gets no trailing slash. Next.js redirects to remove that slash and nginx to add it, which would loop.
  request.url = `${basePath}${(request.url ?? '/').replace(/^\/(?=\?|$)/, '')}`
}
