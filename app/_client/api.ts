import type { z } from 'zod'
import { type EndpointName, type endpoints, type ResponseOf, type Route, routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'
import { parseExactJson } from '@/lib/core/json/exactJson'
import { NO_RESPONSE, problemOf, unreachable } from './apiProblem'
import { connectivity } from './live/connectivity'

/**
 * The UI's API client. Endpoints are called by name, with parameter and response types from the contract. Every failure
 * throws an ApiProblem.
 */

type Endpoints = typeof endpoints

/** `from` and `to` are RFC 3339 times, epoch milliseconds or relative times (`-1h`, `now`). */
export interface RangeParams {
  readonly from: string
  readonly to: string
}

/** The type of a parameter in the UI, which passes numbers and arrays instead of their string forms. */
type ClientParam<SchemaInput, SchemaOutput> = unknown extends SchemaInput
  ? string | number | undefined
  : [NonNullable<SchemaOutput>] extends [readonly (infer Item)[]]
    ? readonly Item[] | undefined
    : SchemaInput
/**
 * Replaces zod's type for an empty object schema with `unknown`. zod's type forbids all fields, so the intersection in
 * `Input` would also reject the fields of its other parts.
 */
type Fields<T> = string extends keyof T ? unknown : T
type ClientParams<SchemaInput, SchemaOutput> = Fields<{
  readonly [K in keyof SchemaInput]: ClientParam<
    SchemaInput[K],
    K extends keyof SchemaOutput ? SchemaOutput[K] : unknown
  >
}>

type BodyOf<E> = E extends { readonly body: infer B extends z.ZodType } ? { readonly body: z.input<B> } : unknown

export type QueryParams<N extends EndpointName> = ClientParams<
  z.input<Endpoints[N]['query']>,
  z.output<Endpoints[N]['query']>
>
/** The path parameters, query parameters and body of an endpoint. */
export type Input<N extends EndpointName> = Fields<z.input<Endpoints[N]['params']>> &
  QueryParams<N> &
  BodyOf<Endpoints[N]>

/** Returns the URL of an endpoint. Undefined and empty parameters are omitted, and lists are comma-separated. */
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

const HANG_MS = 15_000

/** Calls an endpoint. If the body is rejected, `ApiProblem.parameter` names the invalid field. */
export async function request<N extends EndpointName>(
  name: N,
  input: Input<N>,
  signal?: AbortSignal,
): Promise<ResponseOf<N>> {
  const { body, ...params } = input as Input<N> & { readonly body?: unknown }
  const route: Route = routes[name]
  // A server that hangs fails no request. The clusters are polled and cheap, so their request stands for all.
  const overdue = name === 'clusters' ? setTimeout(() => connectivity.markLostIfSilent(HANG_MS), HANG_MS) : undefined
  const response = await fetch(endpointHref(name, params as Omit<Input<N>, 'body'>), {
    method: route.method ?? 'GET',
    signal: signal ?? null,
    headers: { accept: 'application/json', ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
    .catch((error) => {
      // The caller aborted the request, which is not a connection failure.
      if (signal?.aborted === true) throw error
      connectivity.markLost()
      throw unreachable()
    })
    .finally(() => clearTimeout(overdue))
  if (!response.ok) {
    const problem = await problemOf(response)
    // UNREACHABLE can concern a single cluster, so it counts as a lost connection only for the `clusters` endpoint.
    if (problem.status === NO_RESPONSE || (problem.code === 'UNREACHABLE' && name === 'clusters'))
      connectivity.markLost()
    else if (problem.code !== 'UNREACHABLE') connectivity.markConnected()
    throw problem
  }
  connectivity.markConnected()
  // The response is not validated, as that would add every schema to the bundle. Server tests check the contract.
  return parseExactJson(await response.text()) as ResponseOf<N>
}
