import type { z } from 'zod'
import { type AnswerOf, type EndpointName, type endpoints, type Route, routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'
import { parseExactJson } from '@/lib/core/exactJson'
import { problemOf, unreachable } from './apiProblem'
import { contact } from './live/contact'

/**
 * The one way from the pages to the server: an endpoint by its name, with the parameters and the answer that the
 * contract gives it. Everything that fails throws an ApiProblem.
 */

type Endpoints = typeof endpoints

/** `from` and `to` as the API takes them: RFC 3339, epoch ms, or relative (`-1h`, `now`). */
export interface RangeParams {
  readonly from: string
  readonly to: string
}

/** As pages send it: figures as figures, lists as lists. */
type Sent<Given, Read> = unknown extends Given
  ? string | number | undefined
  : [NonNullable<Read>] extends [readonly (infer Item)[]]
    ? readonly Item[] | undefined
    : Given
/** A schema without fields accepts nothing, and adds nothing here. */
type Fields<T> = string extends keyof T ? unknown : T
type SentAll<Given, Read> = Fields<{
  readonly [K in keyof Given]: Sent<Given[K], K extends keyof Read ? Read[K] : unknown>
}>

type BodyOf<E> = E extends { readonly body: infer B extends z.ZodType } ? { readonly body: z.input<B> } : unknown

/** The parameters behind the `?` of an endpoint. */
export type Query<N extends EndpointName> = SentAll<z.input<Endpoints[N]['query']>, z.output<Endpoints[N]['query']>>
/** All that an endpoint is asked with: what stands in its path, behind the `?`, and its body. */
export type Input<N extends EndpointName> = Fields<z.input<Endpoints[N]['params']>> & Query<N> & BodyOf<Endpoints[N]>

/** The address of an endpoint with its parameters: undefined and empty ones are left out, lists are comma-separated. */
export function endpointHref<N extends EndpointName>(name: N, input: Omit<Input<N>, 'body'>): string {
  const search = new URLSearchParams()
  let path = withBasePath(routes[name].path)
  for (const [key, value] of Object.entries(input)) {
    if (value === undefined || value === null || value === '') continue
    const text = Array.isArray(value) ? value.join(',') : String(value)
    if (path.includes(`{${key}}`)) path = path.replace(`{${key}}`, encodeURIComponent(text))
    else if (text !== '') search.set(key, text)
  }
  const query = search.toString()
  return query === '' ? path : `${path}?${query}`
}

/** Asks an endpoint. A refused body names its field in `ApiProblem.parameter`. */
export async function ask<N extends EndpointName>(
  name: N,
  input: Input<N>,
  signal?: AbortSignal,
): Promise<AnswerOf<N>> {
  const { body, ...params } = input as Input<N> & { readonly body?: unknown }
  const route: Route = routes[name]
  const response = await fetch(endpointHref(name, params as Omit<Input<N>, 'body'>), {
    method: route.method ?? 'GET',
    signal: signal ?? null,
    headers: { accept: 'application/json', ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  }).catch((error) => {
    // An aborted request is the caller's wish, not a failure to show.
    if (signal?.aborted === true) throw error
    contact.lost()
    throw unreachable()
  })
  if (!response.ok) {
    const problem = await problemOf(response)
    if (problem.code === 'UNREACHABLE') contact.lost()
    else contact.heard()
    throw problem
  }
  contact.heard()
  // The server checks in tests that each answer keeps the contract; checking it here too would load all its schemas.
  return parseExactJson(await response.text()) as AnswerOf<N>
}
