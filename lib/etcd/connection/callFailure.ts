import { status as code, type ServiceError } from '@grpc/grpc-js'
import { settingNames } from '../../config/clusters/settingNames'
import type { ClusterSettings } from '../../config/settings'
import { type Clock, systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { type Endpoint, parseEndpoint } from './endpoint'
import { probeFailure, socketError } from './failureProbe'
import { deniedCallText, deniedReadAdvice, deniedReadText } from './permissionAdvice'

// Converts a failed gRPC call into an error whose message names the endpoint and the cause.

/** etcd has compacted the requested revision. Only the recorded history can still have it. */
export class RevisionCompactedError extends AppError {
  constructor(endpoint: Endpoint) {
    super('NOT_COVERED', `${endpoint.authority} has compacted the requested revision.`)
  }
}

interface Failure {
  readonly endpoint: Endpoint
  readonly settings: ClusterSettings
  /** The gRPC method, such as `Range`. */
  readonly method: string
  readonly deadlineMs: number
  readonly error: Pick<ServiceError, 'code' | 'details'>
  /** Used for the deadline of the connection probe. */
  readonly clock?: Clock
}

export function noResponseError({ authority }: Endpoint, deadlineMs: number): AppError {
  return new AppError('UNREACHABLE', `No response from ${authority} within ${deadlineMs / 1000} s.`)
}

export function foreignCluster(endpointUrl: string, foundId: string, expectedId: string): AppError {
  const { authority } = parseEndpoint(endpointUrl)
  const message = `${authority} belongs to etcd cluster ${foundId}, not to cluster ${expectedId}. Nothing is recorded from it.`
  return new AppError('UNREACHABLE', message, { detail: { foreignClusterId: foundId } })
}

/** Picks the cause to report when several endpoints failed. One dead endpoint must not hide a rejected password. */
export function mostSpecific(failures: readonly AppError[]): AppError {
  const rank = (error: AppError): number => {
    // UNSUPPORTED ranks last. It comes from a learner or an old etcd, and does not explain why other members failed.
    if (error.code === 'UNSUPPORTED') return 0
    if (error.code !== 'UNREACHABLE') return 4
    if (error.detail?.foreignClusterId !== undefined) return 3
    // An error from a running member is more useful than a socket error. Socket errors have a `cause`.
    return error.cause === undefined ? 2 : 1
  }
  return failures.toSorted((a, b) => rank(b) - rank(a))[0] ?? new AppError('BAD_SETTING', 'No endpoint is configured.')
}

/**
 * Returns etcd's message without the prefixes that gRPC and proxies add. Errors are recognized by this text, because
 * a gRPC proxy changes every code to Unknown, and a rejected watch has no code.
 */
function etcdMessage(details: string): string {
  return details.replace(/^rpc error: code = \w+ desc = /, '').replace(/^(etcdserver|auth): /, '')
}

/** True if a new login may help: the token expired, the roles changed, or authentication was enabled. */
export function isStaleToken(error: Pick<ServiceError, 'code' | 'details'>): boolean {
  return (
    error.code === code.UNAUTHENTICATED ||
    /invalid auth token|revision of auth store is old|user name is empty/.test(error.details)
  )
}

/** True if a login failed because the cluster has authentication disabled. */
export function needsNoLogin({ details }: Pick<ServiceError, 'details'>): boolean {
  return /authentication is not enabled/.test(details)
}

/** Extracts why gRPC could not open a connection. The timestamp is dropped, so that a repeated error is logged once. */
function connectErrorOf(details: string): string | undefined {
  const cause = /^No connection established\. Last error: (?:Error: )?(.+?)\.?(?: Resolution note:.*)?$/s.exec(details)
  return cause?.[1]?.replace(/ \(\d{4}-[\dT:.-]+Z\)$/, '')
}

/** Explains a failed call. It may open a test connection, because gRPC often hides why a connection failed. */
export async function explainFailure(failure: Failure): Promise<AppError> {
  const { endpoint, settings, error } = failure
  const at = endpoint.authority
  const fromServer = explainErrorResponse(failure)
  if (fromServer) return fromServer
  // A probe of a server that does not respond would only time out again.
  if (error.code === code.DEADLINE_EXCEEDED) return noResponseError(endpoint, failure.deadlineMs)
  const asSocket = socketError(endpoint, new Error(error.details))
  if (asSocket && !/ECONNRESET|EPIPE/.test(error.details)) return asSocket
  const found = await probeFailure(endpoint, settings, failure.clock ?? systemClock)
  if (found) return found
  if (asSocket) return asSocket
  const cause = connectErrorOf(error.details)
  if (cause !== undefined) {
    const hint =
      cause === 'Protocol error' ? ' The server does not speak gRPC. Check that this is the client port of etcd.' : ''
    return new AppError('UNREACHABLE', `Cannot connect to ${at}: ${cause}.${hint}`)
  }
  if (error.code === code.UNAVAILABLE || error.code === code.CANCELLED || error.code === code.INTERNAL) {
    return new AppError('UNREACHABLE', `The connection to ${at} was lost.`, { detail: { cause: error.details } })
  }
  return new AppError('UNREACHABLE', `${failure.method} failed on ${at}: ${error.details}.`)
}

/** Explains an error response or a rejected watch. Returns null if the failure is in the transport. */
export function explainErrorResponse(failure: Omit<Failure, 'deadlineMs' | 'clock'>): AppError | null {
  const { endpoint, settings, method, error } = failure
  const at = endpoint.authority
  const user = settings.auth?.user
  const text = etcdMessage(error.details)
  const status = /Received HTTP status code (\d+)/.exec(text)?.[1]
  if (status) {
    const message = `A proxy at ${at} returned HTTP status ${status} instead of forwarding ${method} to etcd.`
    return new AppError('UNREACHABLE', message)
  }
  if (/authentication failed|user name not found|invalid user ID or password/.test(text)) {
    const message = `Authentication failed for user ${user} at ${at}: invalid user name or password.`
    return new AppError('UNAUTHENTICATED', message, { subject: 'ETCDCTL_PASSWORD' })
  }
  if (isStaleToken(error) && !user) {
    const message = `${at} requires authentication. Set ${settingNames(settings.origin, 'user', 'password')}.`
    return new AppError('UNAUTHENTICATED', message, { subject: 'ETCDCTL_USER' })
  }
  if (isStaleToken(error)) {
    return new AppError('UNAUTHENTICATED', `${at} rejected the auth token of user ${user}, even after a new login.`)
  }
  if (error.code === code.PERMISSION_DENIED || /permission denied/.test(text)) {
    return permissionDenied(endpoint, settings, method)
  }
  if (/required revision has been compacted/.test(text)) return new RevisionCompactedError(endpoint)
  if (/not supported for learner/.test(text)) {
    const message = `${at} is a learner and cannot serve a watch. Add a voting member to ${settingNames(settings.origin, 'endpoints')}.`
    return new AppError('UNSUPPORTED', message)
  }
  if (/no leader/.test(text)) return new AppError('UNREACHABLE', `${at} has no leader.`)
  if (/^request timed out|leader changed/.test(text)) {
    return new AppError('UNREACHABLE', `${at} could not reach a quorum: ${text}.`)
  }
  if (error.code === code.UNIMPLEMENTED) {
    return new AppError('UNSUPPORTED', `${at} does not support ${method}.`)
  }
  if (error.code === code.RESOURCE_EXHAUSTED && /larger than max/.test(text)) {
    return new AppError('UNSUPPORTED', `The ${method} response from ${at} is too large.`, {
      detail: { tooLarge: true },
    })
  }
  if (text !== error.details) return new AppError('UNREACHABLE', `${method} failed on ${at}: ${text}.`)
  return null
}

function permissionDenied(endpoint: Endpoint, settings: ClusterSettings, method: string): AppError {
  const message = /Range|Watch/.test(method)
    ? `${deniedReadText(endpoint, settings)}. ${deniedReadAdvice(endpoint, settings)}`
    : deniedCallText(endpoint, settings, method)
  return new AppError('PERMISSION_DENIED', message)
}
