import { endpointDenialReason, type RequiredPermissions } from '../contract'
import { AppError } from '../core/errors'
import type { Caller } from './caller'

/**
 * Throws if the caller may not use this endpoint. Access to individual clusters and namespaces is enforced by
 * `limitedReader`, so that a forbidden cluster is indistinguishable from one that does not exist.
 */
export function checkPermissions(endpoint: RequiredPermissions & { readonly path: string }, caller: Caller): void {
  if (endpoint.needs === 'anyone') return
  if (caller.via === 'nobody') {
    const signInHint = 'Sign in, or send an API token as "Authorization: Bearer TOKEN".'
    throw new AppError('UNAUTHENTICATED', caller.authError ?? signInHint)
  }
  const reason = endpointDenialReason(endpoint, caller)
  if (reason !== null) throw new AppError('PERMISSION_DENIED', caller.authError ?? reason)
}
