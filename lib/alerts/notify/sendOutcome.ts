import { connectionCauseOrCode, isUntrustedCertificate } from '../../core/outbound/connectionCause'
import { ProxyFailure } from '../../core/outbound/proxyFor'

/** The result of one delivery attempt. `detail` is shown to users, and contains no secret or secret URL. */
export type SendOutcome =
  | { readonly ok: true; readonly status: number | null; readonly detail: string }
  | {
      readonly ok: false
      readonly status: number | null
      readonly detail: string
      /** True if the receiver rejected the message, so that a retry needs a repair first. False if it is only unavailable. */
      readonly refused: boolean
      /** The delay that the receiver requested before the next attempt. */
      readonly retryAfterMs: number | null
      /** The chat that has replaced the requested one. */
      readonly newChat?: string
    }

/** Caps the retry delay that a receiver can request. */
export const maxRetryDelayMs = 600_000

export function sent(status: number | null, detail: string): SendOutcome {
  return { ok: true, status, detail }
}

export function notSent(
  detail: string,
  options: { status?: number; refused?: boolean; retryAfterMs?: number | null } = {},
): SendOutcome {
  const { status = null, refused = false, retryAfterMs = null } = options
  return { ok: false, status, detail, refused, retryAfterMs }
}

/** Describes a connection error as a clause. `caAdvice` follows if a CA would make the certificate trusted. */
export function describeConnectionError(error: unknown, caAdvice: string): string {
  if (error instanceof ProxyFailure) return error.message
  return `${connectionCauseOrCode(error)}${isUntrustedCertificate(error) ? `. ${caAdvice}` : ''}`
}
