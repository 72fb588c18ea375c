/**
 * The codes of errors that cross module boundaries. The supervisor retries transient errors. Permanent errors are shown
 * to the user. The HTTP layer maps each code to one status.
 */
export const errorCodes = [
  'BAD_SETTING', // A setting is missing, malformed or contradictory. Startup fails.
  'BAD_REQUEST', // A request parameter is invalid. The error's `subject` names it.
  'NOT_FOUND', // The cluster, key or member does not exist.
  'NOT_COVERED', // History does not cover the requested time. `nearest` gives what it does cover.
  'UNREACHABLE', // The peer does not respond. This error is transient.
  'UNAUTHENTICATED', // The user or password is wrong, or an expired token could not be renewed.
  'PERMISSION_DENIED', // The user lacks a role.
  'TOO_MANY_REQUESTS', // The caller is rate limited. `detail.retryAfterS` gives the delay.
  'TLS', // A certificate, CA or host name does not match.
  'STORE_UNWRITABLE', // The data directory or the database is not writable.
  'STORE_NEWER', // A newer version wrote the database.
  'NOT_OWNER', // Another collector has taken over the cluster. This one must stop writing.
  'UNSUPPORTED', // The peer or the build lacks a feature.
  'INTERNAL', // A bug in etcdscope. The message appears only in the log.
] as const

export type ErrorCode = (typeof errorCodes)[number]

export class AppError extends Error {
  readonly code: ErrorCode
  /** The request parameter or setting that caused the error, if any. */
  readonly subject: string | undefined
  /** Additional fields for the API response. They must be serializable as JSON. */
  readonly detail: Readonly<Record<string, unknown>> | undefined

  /**
   * Makes `instanceof` check the error's name instead of its prototype, so that it also recognizes an error from
   * another bundle's copy of this class.
   */
  static override [Symbol.hasInstance](error: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: A subclass inherits this method, and must match only its own instances.
    if (this !== AppError) return Function.prototype[Symbol.hasInstance].call(this, error)
    return error instanceof Error && error.name === 'AppError' && 'code' in error
  }

  /** `message` is a short text that the user can act on. It must not contain credentials. */
  constructor(
    code: ErrorCode,
    message: string,
    options: { subject?: string; detail?: Record<string, unknown>; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.name = 'AppError'
    this.code = code
    this.subject = options.subject
    this.detail = options.detail
  }
}

/** Whether a retry can succeed without user action. */
export function isTransient(error: unknown): boolean {
  return error instanceof AppError && error.code === 'UNREACHABLE'
}

/** Returns the message for a log line or a status field, without the stack. */
export function errorMessage(error: unknown): string {
  if (error instanceof Error) return error.message
  return String(error)
}

/** Rejects a request because of one field or parameter, which `subject` names. */
export const badRequest = (subject: string, message: string) => new AppError('BAD_REQUEST', message, { subject })

/** Returns the code of a Node.js error, such as `ENOENT`, or `fallback` if it has none. */
export const systemErrorCode = (error: unknown, fallback = 'unknown error'): string =>
  error instanceof Error && 'code' in error ? String(error.code) : fallback
