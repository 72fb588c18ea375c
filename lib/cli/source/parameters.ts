import type { z } from 'zod'
import { endpoints, type InputOf } from '../../contract'
import { issueText, plainIssues } from '../../contract/api/plainIssues'
import { badRequest } from '../../core/errors'
import type { Download, Parameters, QueryEndpoint } from './source'

type Checkable = QueryEndpoint | Download

/**
 * Validates parameters with the API schema before a request, so that errors are the same for both kinds of source.
 * Throws BAD_REQUEST with the name of the option.
 */
export function checkedInput<N extends Checkable>(name: N, parameters: Parameters<N>): InputOf<N> {
  const endpoint: { params: z.ZodObject; query: z.ZodObject; body?: z.ZodType | undefined } = endpoints[name]
  const given = Object.fromEntries(
    Object.entries(parameters).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  )
  const schema = endpoint.params.extend({ ...endpoint.query.shape, ...(endpoint.body && { body: endpoint.body }) })
  const parsed = schema.safeParse({ ...given, ...(given.body && { body: JSON.parse(given.body) }) }, plainIssues)
  // The cast is safe because InputOf is inferred from the same schemas.
  if (parsed.success) return parsed.data as InputOf<N>
  const issue = parsed.error.issues[0]
  const option = String(issue?.path.find((part) => part !== 'body') ?? '')
  throw badRequest(option, `Invalid ${option}: ${issueText(issue)}.`)
}
