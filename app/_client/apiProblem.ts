import type { Problem } from '@/lib/contract'
import type { InterruptedBody } from '@/lib/contract/plain'

/** Status 0 means that there was no response, because the server or the network is down. */
export const NO_RESPONSE = 0

/**
 * A failed request, with the fields of the server's RFC 9457 problem document. `detail` is shown to the user unchanged.
 */
export class ApiProblem extends Error {
  readonly status: number
  readonly code: string
  readonly detail: string
  /** The invalid request parameter, if the server named one. */
  readonly parameter: string | null
  /** For NOT_COVERED, the nearest range that history covers. */
  readonly nearest: Problem['nearest'] | null
  /** For a time among changes that were not observed, the revisions to choose from. */
  readonly choice: NonNullable<Problem['choice']> | null
  /** For NOT_FOUND, why the history can lack what was requested. */
  readonly caveats: Problem['caveats']

  constructor(
    fields: Pick<Problem, 'status' | 'code' | 'detail'> &
      Partial<Pick<Problem, 'parameter' | 'nearest' | 'choice' | 'caveats'>>,
  ) {
    super(fields.detail)
    this.name = 'ApiProblem'
    this.status = fields.status
    this.code = fields.code
    this.detail = fields.detail
    this.parameter = fields.parameter ?? null
    this.nearest = fields.nearest ?? null
    this.choice = fields.choice ?? null
    this.caveats = fields.caveats
  }
}

/** Converts a failed response to an `ApiProblem`, even if its body is not an RFC 9457 problem document. */
export async function problemOf(response: Response): Promise<ApiProblem> {
  const body: unknown = await response.json().catch(() => null)
  if (isProblem(body)) return new ApiProblem(body)
  // A proxy returns its own error page when the server is down.
  if (gatewayStatuses.has(response.status)) return unreachable()
  return new ApiProblem({
    status: response.status,
    code: 'INTERNAL',
    detail: `The server responded with ${response.status} ${response.statusText}`.trim(),
  })
}

export function interrupted({ problem, message }: InterruptedBody): ApiProblem {
  return new ApiProblem(isProblem(problem) ? problem : { status: NO_RESPONSE, code: 'UNREACHABLE', detail: message })
}

const gatewayStatuses: ReadonlySet<number> = new Set([502, 503, 504])

function isProblem(body: unknown): body is Problem {
  const fields: Partial<Problem> = typeof body === 'object' && body !== null ? body : {}
  return typeof fields.detail === 'string' && typeof fields.code === 'string' && typeof fields.status === 'number'
}

export function unreachable(): ApiProblem {
  return new ApiProblem({ status: NO_RESPONSE, code: 'UNREACHABLE', detail: 'etcdscope is not responding' })
}

export function signInNeeded(): ApiProblem {
  return new ApiProblem({
    status: 403,
    code: 'SIGN_IN_NEEDED',
    detail: 'The proxy in front of etcdscope requires a new sign-in.',
  })
}

export function problemMessage(error: unknown): string {
  if (error instanceof ApiProblem) return error.detail
  return error instanceof Error ? error.message : String(error)
}

/** Whether the request failed because the history does not cover the requested time or revision. */
export const isNotCovered = (error: unknown): error is ApiProblem =>
  error instanceof ApiProblem && error.code === 'NOT_COVERED' && error.choice === null

/** Connection failures, rate limits and server errors are retried. An invalid request would fail again. */
export function isRetryable(error: unknown): boolean {
  return error instanceof ApiProblem && (error.status === NO_RESPONSE || error.status === 429 || error.status >= 500)
}
