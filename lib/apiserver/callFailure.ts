import { type KubeContext, usesSystemCa } from '../config/clusters/mergedKubeconfig'
import { AppError, type ErrorCode, errorMessage, systemErrorCode } from '../core/errors'
import { connectionCause } from '../core/outbound/connectionCause'

/** Converts request failures to errors with a short, actionable message. */

const tlsCodes =
  /^(ERR_TLS|ERR_SSL|CERT_|DEPTH_ZERO_SELF_SIGNED_CERT|SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_|EPROTO|HOSTNAME_MISMATCH)/

const unknownCaReasons: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: 'its certificate is self-signed, and is not a trusted CA',
  SELF_SIGNED_CERT_IN_CHAIN: 'its certificate is not signed by a trusted CA',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'its certificate is not signed by a trusted CA',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its certificate is not signed by a trusted CA',
}

const tlsReasons: Readonly<Record<string, string>> = {
  ...unknownCaReasons,
  CERT_HAS_EXPIRED: 'its certificate has expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not match the host name',
}

export function transportFailure(server: string, error: unknown): AppError {
  if (error instanceof AppError) return error
  const code = systemErrorCode(error, '')
  // The server sends these alerts about the client's certificate. Node.js has no separate code for some of them.
  if (/alert[ _](\w+[ _])?(certificate|unknown[ _]ca)/i.test(`${code} ${errorMessage(error)}`)) {
    const message = `The apiserver ${server} requires a valid client certificate.`
    return new AppError('UNAUTHENTICATED', message, { cause: error })
  }
  if (tlsCodes.test(code)) {
    const reason = tlsReasons[code] ?? `the TLS handshake failed (${code})`
    return new AppError('TLS', `The apiserver ${server} is not trusted: ${reason}.`, { cause: error })
  }
  const reason = connectionCause(error) ?? (code || errorMessage(error))
  return new AppError('UNREACHABLE', `The apiserver ${server} cannot be reached: ${reason}.`, { cause: error })
}

/** A response that began, but did not arrive completely. */
export class CutResponseError extends AppError {
  constructor({ code, message, cause }: AppError) {
    super(code, message, { cause })
  }
}

/** The revision of a list expired after its first request, so the list was too long for it. */
export class UnfinishedListError extends AppError {
  constructor({ code, message }: AppError) {
    super(code, message)
  }
}

/** An error status from the API server. The message omits the response body, because it may quote the requested data. */
export class StatusError extends AppError {
  readonly status: number
  /** The delay that the server requested, or null. */
  readonly retryAfterMs: number | null
  readonly #body: string

  constructor(path: string, status: number, body = '', retryAfterMs: number | null = null) {
    super(...statusText(path, status), retryAfterMs === null ? {} : { detail: { retryAfterMs } })
    this.status = status
    this.retryAfterMs = retryAfterMs
    this.#body = body
  }

  /** The start of the response. It must never be stored or logged. */
  body(): string {
    return this.#body
  }
}

function statusText(path: string, status: number): [ErrorCode, string] {
  if (status === 401) return ['UNAUTHENTICATED', 'The apiserver rejected the kubeconfig credentials (401).']
  if (status === 403)
    return ['PERMISSION_DENIED', `Permission denied for ${path} (403). Grant the list and watch permissions.`]
  if (status === 404) return ['NOT_FOUND', `The apiserver does not serve ${path} (404).`]
  if (status === 410) return ['NOT_COVERED', `The apiserver no longer has the requested revision of ${path} (410).`]
  if (status === 429) return ['UNREACHABLE', `The apiserver asked to retry ${path} later (429).`]
  return ['UNREACHABLE', `The apiserver returned status ${status} for ${path}.`]
}

export const isDeniedOrMissing = (error: unknown) =>
  error instanceof AppError && (error.code === 'PERMISSION_DENIED' || error.code === 'NOT_FOUND')

const missingCaAdvice =
  "It names no CA. Set its certificate-authority, or start etcdscope with NODE_EXTRA_CA_CERTS set to the CA's file."

/** Adds the entry of the kubeconfig that can correct a failure. `context` is null for a Pod's service account. */
export function withEntry(error: unknown, context: KubeContext | null, fileProblem?: string | null): unknown {
  if (!(error instanceof AppError)) return error
  const advised = (advice: string) => new AppError(error.code, `${error.message} ${advice}`, { cause: error.cause })
  if (error.code === 'TLS' && context) {
    const lacksCa = usesSystemCa(context.cluster) && systemErrorCode(error.cause) in unknownCaReasons
    return advised(`Check ${context.cluster.label}.${lacksCa ? ` ${missingCaAdvice}` : ''}`)
  }
  if (error.code === 'UNREACHABLE' && error.cause && fileProblem) return advised(fileProblem)
  if (error.code === 'UNREACHABLE' && error.cause && context?.cluster.fields['proxy-url'])
    return advised(`It is reached through the proxy-url of ${context.cluster.label}.`)
  if (context?.user === null && ['UNAUTHENTICATED', 'PERMISSION_DENIED'].includes(error.code))
    return advised(`No user is sent for ${context.context.label}.`)
  if (error.code !== 'UNAUTHENTICATED') return error
  return advised(`Check ${context?.user?.label ?? "the Pod's service account"}.`)
}

/** Reports that the server's latest revision is below one already received. Only a cluster restore causes that. */
export function rolledBackError(head: bigint, delivered: bigint): AppError {
  const message = `The apiserver's latest revision is ${head}, but revision ${delivered} was already received. The cluster was rolled back.`
  return new AppError('NOT_COVERED', message)
}
