import { systemErrorCode } from '../../core/errors'
import { ProxyFailure } from '../../core/outbound/proxyFor'

/** The result of one delivery attempt. `detail` is shown to users, and contains no secret or secret URL. */
export type SendOutcome =
  | { readonly ok: true; readonly status: number | null; readonly detail: string }
  | {
      readonly ok: false
      readonly status: number | null
      readonly detail: string
      /** True if the receiver rejected the message permanently. False if a retry may succeed. */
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

const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection closed by the receiver',
  EPIPE: 'connection closed by the receiver',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  ETIMEDOUT: 'the connection timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'no route to host',
  EPROTO: 'TLS handshake failed; check that the port uses TLS',
  CERT_HAS_EXPIRED: 'its certificate has expired',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'its certificate is self-signed',
  SELF_SIGNED_CERT_IN_CHAIN: 'its certificate is signed by an unknown CA',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its certificate is signed by an unknown CA',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'its certificate is signed by an unknown CA',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not match the hostname',
}

/** Describes a connection error as a clause. It avoids Node's messages, because they may quote the request. */
export function describeConnectionError(error: unknown): string {
  if (error instanceof ProxyFailure) return error.message
  const inner = error instanceof AggregateError ? error.errors[0] : error
  const code = systemErrorCode(inner, '')
  return reasons[code] ?? (code === '' ? 'the connection failed' : `the connection failed (${code})`)
}
