import type { UnreadableResource } from '../contract'
import { AppError } from '../core/errors'
import { isJsonObject } from '../core/json/jsonObject'
import { StatusError } from './callFailure'

/**
 * Says why a resource cannot be read. An error's body can quote an object or a URL with credentials. Only an etcd key
 * and a host name are therefore taken from it.
 */

export type FailureCause = Omit<UnreadableResource, 'resource' | 'since'>

/** A failure whose cause is known where it occurs. */
export class ResourceError extends AppError {
  readonly reason: FailureCause['reason']

  constructor(reason: FailureCause['reason'], message: string) {
    super('UNREACHABLE', message)
    this.reason = reason
  }
}

/** False for a failure of the connection or the credentials, which affects every resource. */
export const isAboutResource = (error: unknown) =>
  error instanceof ResourceError || (error instanceof StatusError && error.status !== 401)

/** The first match applies. An object that cannot be decrypted is reported as corrupt too. */
const messagePatterns = [
  ['conversion', /conversion webhook for|(failed|unable) to convert|request to convert CR/i],
  ['decryption', /unable to transform key|not transformable|decrypt|transformer|no matching prefix|cipher: /i],
  [
    'decoding',
    /not decodable|corrupt object|(un|de)marshal|decod(e|ing)|json parse error|proto: |illegal base64|no kind ".*" is registered|'Kind' is missing|invalid character|unexpected EOF/i,
  ],
] as const
const keyPattern = /(?:transform key "|Key: )(\/[\w.:@/+=~-]{1,600})[",]/
const hostPattern = /Post "https:\/\/(?:[^"/]*@)?([\w.:[\]-]{1,260})[/"?]/
const servicePattern = /service "([\w.-]{1,253})"/

export function causeOf(error: unknown): FailureCause {
  if (error instanceof ResourceError) return { reason: error.reason }
  if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return { reason: 'forbidden' }
  if (error instanceof AppError && error.code === 'NOT_COVERED') return { reason: 'expired' }
  if (!(error instanceof StatusError)) return { reason: 'no-response' }
  const { status } = error
  if (status === 405 || status === 501) return { reason: 'unsupported' }
  const message = messageOf(error.body())
  const [reason] = messagePatterns.find(([, pattern]) => pattern.test(message)) ?? []
  if (reason === 'conversion') {
    const [, webhook] = hostPattern.exec(message) ?? servicePattern.exec(message) ?? []
    return { reason, ...(webhook && { webhook }) }
  }
  if (reason !== undefined) {
    const [, key] = keyPattern.exec(message) ?? []
    return { reason, ...(key && { key }) }
  }
  // A watch cache that is not ready uses status 429 too.
  if (status === 429 && !/initializing/.test(message)) return { reason: 'flow-control' }
  return { reason: 'server-error', status }
}

/** False if the same failure also occurs when the whole API server is starting, overloaded or unreachable. */
export const isSpecific = ({ reason }: FailureCause) =>
  reason !== 'flow-control' && reason !== 'server-error' && reason !== 'no-response' && reason !== 'expired'

function messageOf(body: string): string {
  try {
    const status: unknown = JSON.parse(body)
    return isJsonObject(status) && typeof status.message === 'string' ? status.message : ''
  } catch {
    // The body is plain text, or a Status object that was cut at the size limit.
    return body.replaceAll('\\"', '"')
  }
}
