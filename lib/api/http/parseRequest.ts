import type { z } from 'zod'
import { issueText, plainIssues } from '../../contract/api/plainIssues'
import { AppError } from '../../core/errors'

/** Throws a BAD_REQUEST that names the first invalid parameter. Only a catch-all schema accepts unknown parameters. */
export function parseQuery<Q extends z.ZodObject>(schema: Q, search: URLSearchParams): z.output<Q> {
  const known = Object.keys(schema.shape)
  const takesAny = schema.def.catchall !== undefined
  const values: Record<string, string> = {}
  for (const [name, value] of search) {
    if (!takesAny && !known.includes(name))
      throw badParameter(name, `Unknown parameter ${JSON.stringify(name)}${listOf(known)}`)
    if (Object.hasOwn(values, name)) throw badParameter(name, `${name} is given more than once.`)
    values[name] = value
  }
  const parsed = schema.safeParse(values, plainIssues)
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]
  const name = String(issue?.path[0] ?? '')
  if (!Object.hasOwn(values, name)) throw badParameter(name, `${name} is missing.`)
  throw badParameter(name, `${name} is invalid: ${issueText(issue)}`)
}

/** An invalid path parameter cannot identify anything, so it results in NOT_FOUND. */
export function parsePath<P extends z.ZodObject>(schema: P, params: Record<string, unknown>): z.output<P> {
  const parsed = schema.safeParse(params)
  if (parsed.success) return parsed.data
  const name = String(parsed.error.issues[0]?.path[0] ?? 'path')
  throw new AppError('NOT_FOUND', `There is no such ${name}.`, { subject: name })
}

function badParameter(name: string, message: string): AppError {
  return new AppError('BAD_REQUEST', message, { subject: name.slice(0, 100) })
}

function listOf(known: readonly string[]): string {
  return known.length === 0 ? '. This endpoint takes no parameters.' : `. Valid parameters: ${known.join(', ')}.`
}
