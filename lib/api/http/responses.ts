import type { Problem } from '../../contract'
import { AppError } from '../../core/errors'
import { stringifyExactJson } from '../../core/json/exactJson'
import { problemOf, retryAfterOf } from '../../http/problem'

const noStore = { 'cache-control': 'no-store' }

export const jsonResponse = (body: unknown, headers?: Headers): Response =>
  jsonTextResponse(stringifyExactJson(body), headers)

export function jsonTextResponse(json: string, headers = new Headers()): Response {
  for (const [name, value] of Object.entries({ ...noStore, 'content-type': 'application/json' }))
    headers.set(name, value)
  return new Response(json, { headers })
}

export function textResponse(text: string, status = 200, contentType = 'text/plain; charset=utf-8'): Response {
  return new Response(text, { status, headers: { ...noStore, 'content-type': contentType } })
}

export function problemResponse(problem: Problem, headers: Record<string, string> = {}): Response {
  return new Response(JSON.stringify(problem), {
    status: problem.status,
    headers: { ...noStore, 'content-type': 'application/problem+json', ...headers },
  })
}

/** Converts any error to a problem response. Internal errors are logged, without request data or recorded values. */
export function errorResponse(error: unknown, endpoint: string): Response {
  const problem = loggedProblem(error, endpoint)
  return problemResponse(problem, headersOf(problem, error))
}

export function loggedProblem(error: unknown, endpoint: string): Problem {
  const problem = problemOf(error)
  if (problem.status >= 500 && problem.code === 'INTERNAL' && !isClientAbort(error)) logInternalError(error, endpoint)
  return problem
}

function headersOf({ status }: Problem, error: unknown): Record<string, string> {
  if (status === 401) return { 'www-authenticate': 'Bearer' }
  const seconds = retryAfterOf(error) ?? (status === 503 ? 5 : null)
  return seconds === null ? {} : { 'retry-after': String(seconds) }
}

/** Whether the client cancelled the request, as a rule preview does on every edit. Next.js throws ResponseAborted. */
function isClientAbort(error: unknown): boolean {
  return error instanceof Error && ['AbortError', 'ResponseAborted'].includes(error.name)
}

/** Logs the stack trace. The message is logged only for an AppError, because other messages can quote the input. */
function logInternalError(error: unknown, endpoint: string): void {
  const detail = error instanceof AppError ? `: ${error.message}` : ''
  const name = error instanceof Error ? error.name : typeof error
  const frames = error instanceof Error ? (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line)) : []
  console.error([`${endpoint} failed with ${name}${detail}`, ...frames.slice(0, 12)].join('\n'))
}
