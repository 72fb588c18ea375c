import type { JsonObject } from '../decode/decodeObject'
import { objectAt, textAt } from '../decode/fields'
import { timeAt } from '../decode/identity'

export interface CertificateFacts {
  readonly expiresMs: number
  readonly renewalMs: number | null
}

/** Returns null unless a custom resource is an issued certificate. On other kinds, these fields can describe the past. */
export function certificateOf(object: JsonObject): CertificateFacts | null {
  if (!textAt(object, 'kind')?.endsWith('Certificate')) return null
  const status = objectAt(object, 'status')
  const expiresMs = timeAt(status, 'notAfter')
  return expiresMs === null ? null : { expiresMs, renewalMs: timeAt(status, 'renewalTime') }
}
