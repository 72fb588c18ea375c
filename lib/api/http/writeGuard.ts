import { AppError, badRequest } from '../../core/errors'
import type { HostPolicy } from '../../http/hostPolicy'

const safeMethods = new Set(['GET', 'HEAD', 'OPTIONS'])

/**
 * Protects against cross-site request forgery. A write must come from the web UI or from a client that is not a
 * browser.
 *
 * - Browsers send `Origin` or `Sec-Fetch-Site`, which a page cannot set. Scripts send neither and are allowed.
 * - A body must be JSON or JSON lines. Forms cannot send those types, and other origins need a CORS preflight, which is
 * never granted.
 */
export function checkWrite(method: string, headers: Headers, names: HostPolicy): void {
  if (safeMethods.has(method)) return
  const site = headers.get('sec-fetch-site')
  if (site !== null && site !== 'same-origin' && site !== 'none') throw crossOriginError()
  const origin = headers.get('origin')
  if (origin !== null && !names.isOwnOrigin(origin, headers.get('host'))) throw crossOriginError()
  const type = headers.get('content-type')
  if (type !== null && !/^application\/(json|x-ndjson|jsonl)(\s*;|$)/i.test(type)) {
    throw badRequest('content-type', 'The request body must be JSON. Send Content-Type: application/json.')
  }
}

function crossOriginError(): AppError {
  return new AppError('PERMISSION_DENIED', 'Write requests from another origin are not allowed.')
}
