import type { z } from 'zod'
import { endpoints, type InputOf } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { Asked, Download, Parameters } from './source'

type Checkable = Asked | Download

/**
 * What a command asks with, checked by the schema of the interface before anything is opened or sent, so that a slip
 * of the hand reads the same whoever answers. Rejects with BAD_REQUEST that names the option.
 */
export function checkedInput<N extends Checkable>(name: N, parameters: Parameters<N>): InputOf<N> {
  const endpoint: { params: z.ZodObject; query: z.ZodObject } = endpoints[name]
  const given = Object.fromEntries(
    Object.entries(parameters).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  )
  const parsed = endpoint.params.extend(endpoint.query.shape).safeParse(given)
  // Parsed with the schemas that InputOf is inferred from.
  if (parsed.success) return parsed.data as InputOf<N>
  const issue = parsed.error.issues[0]
  const option = String(issue?.path[0] ?? '')
  throw new ScopeError('BAD_REQUEST', `Invalid ${option}: ${issue?.message ?? 'not valid'}.`, { subject: option })
}
