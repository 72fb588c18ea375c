import { systemErrorCode } from '../errors'

/** Names why a connection failed, in the same words for every channel and source. */

const unknownCa = 'its certificate is signed by an unknown CA'
const noTls = 'TLS handshake failed; check that the port uses TLS'

const untrusted: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: 'its certificate is self-signed',
  SELF_SIGNED_CERT_IN_CHAIN: unknownCa,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownCa,
  UNABLE_TO_GET_ISSUER_CERT: unknownCa,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownCa,
  CERT_SIGNATURE_FAILURE: unknownCa,
}

const causes: Readonly<Record<string, string>> = {
  ...untrusted,
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection closed by the other side',
  EPIPE: 'connection closed by the other side',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  ETIMEDOUT: 'the connection timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'no route to host',
  EPROTO: noTls,
  ERR_SSL_WRONG_VERSION_NUMBER: noTls,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: noTls,
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not match the hostname',
}

/** Node.js and nodemailer wrap the error of a socket, or replace its code. */
function codeOf(error: unknown): string {
  if (error instanceof AggregateError) return codeOf(error.errors[0])
  if (!(error instanceof Error)) return ''
  if ('originalCode' in error) return String(error.originalCode)
  return systemErrorCode(error, '') || codeOf(error.cause)
}

/** Returns a clause, or null if the cause has no words. It avoids Node's messages, because they may quote the request. */
export const connectionCause = (error: unknown): string | null => causes[codeOf(error)] ?? null

export const isUntrustedCertificate = (error: unknown): boolean => Object.hasOwn(untrusted, codeOf(error))

export function connectionCauseOrCode(error: unknown): string {
  const code = codeOf(error)
  return connectionCause(error) ?? `the connection failed${code === '' ? '' : ` (${code})`}`
}
