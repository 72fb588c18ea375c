import type { z } from 'zod'
import {
  buildHeader,
  completeText,
  type EndpointName,
  type endpoints,
  InterruptedBody,
  pendingHeader,
  preloadedRoutes,
  type ResponseOf,
  type Route,
  recentAnswer,
  routes,
  serverTimeHeader,
} from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'
import { parseExactJson } from '@/lib/core/json/exactJson'
import { interrupted, NO_RESPONSE, problemOf, signInNeeded, unreachable } from './apiProblem'
import { withBrowserKey } from './browserKey'
import { connectivity } from './live/connectivity'
import { observeBuild } from './live/upgrade'
import { observeServerTime } from './serverClock'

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

/** Returns the URL with which this browser calls an endpoint. */
export function endpointHref<N extends EndpointName>(name: N, input: Omit<Input<N>, 'body'>): string {
  return withBrowserKey(sharedEndpointHref(name, input))
}

/** Returns a URL for other clients. Undefined and empty parameters are omitted, and lists are comma-separated. */
export function sharedEndpointHref<N extends EndpointName>(name: N, input: Omit<Input<N>, 'body'>): string {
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

/** The first response of a preloaded endpoint can be as old as the page. */
const unusedPreloads = new Set<EndpointName>(preloadedRoutes)

/** Calls an endpoint. If the body is rejected, `ApiProblem.parameter` names the invalid field. */
export async function request<N extends EndpointName>(
  name: N,
  input: Input<N>,
  signal?: AbortSignal,
): Promise<ResponseOf<N>> {
  // The response is not validated, as that would add every schema to the bundle. Server tests check the contract.
  return parseExactJson(await requestText(name, input, signal)) as ResponseOf<N>
}

/** Like `request`, for an endpoint that returns a file. */
export async function requestText<N extends EndpointName>(
  name: N,
  input: Input<N>,
  signal?: AbortSignal,
  headers?: Readonly<Record<string, string>>,
): Promise<string> {
  const { body, ...params } = input as Input<N> & { readonly body?: unknown }
  const route: Route = routes[name]
  // A server that hangs fails no request. The clusters are polled and cheap, so their request stands for all.
  const overdue = name === 'clusters' ? setTimeout(() => connectivity.markLostIfSilent(HANG_MS), HANG_MS) : undefined
  const url = endpointHref(name, params as Omit<Input<N>, 'body'>)
  const sentMs = unusedPreloads.delete(name) ? 0 : performance.now()
  const response = await fetch(url, {
    // If a redirect to a sign-in page on another origin were followed, it would fail like a lost connection.
    redirect: 'manual',
    headers: { accept: 'application/json', 'cache-control': recentAnswer },
    signal: signal ?? null,
    ...(route.method !== undefined && {
      method: route.method,
      headers: {
        accept: 'application/json',
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...headers,
      },
    }),
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
    .catch((error) => {
      // The caller aborted the request, which is not a connection failure.
      if (signal?.aborted === true) throw error
      connectivity.markLost()
      throw unreachable()
    })
    .finally(() => clearTimeout(overdue))
  observeServer(response.headers, performance.now() - sentMs)
  if (asksForSignIn(name, response)) {
    connectivity.markSignInNeeded()
    throw signInNeeded()
  }
  if (!response.ok) {
    const problem = await problemOf(response)
    // UNREACHABLE can concern a single cluster, so it counts as a lost connection only for the `clusters` endpoint.
    if (problem.status === NO_RESPONSE || (problem.code === 'UNREACHABLE' && name === 'clusters'))
      connectivity.markLost()
    else if (problem.code !== 'UNREACHABLE' && !isDeniedByProxy(response)) connectivity.markConnected()
    throw problem
  }
  connectivity.markConnected()
  // Chromium reports some responses that are read as a stream as aborted, so only those that can state a failure are.
  const text = response.headers.has(pendingHeader) ? completeText(response) : response.text()
  return text.catch((error: unknown) => {
    signal?.throwIfAborted()
    throw interrupted(error instanceof InterruptedBody ? error : new InterruptedBody(null, error))
  })
}

function observeServer(headers: Headers, elapsedMs: number): void {
  const serverMs = Number(headers.get(serverTimeHeader))
  if (serverMs > 0) observeServerTime(serverMs, elapsedMs)
  const build = headers.get(buildHeader)
  if (build !== null) observeBuild(build)
}

const isDeniedByProxy = ({ status, headers }: Response) =>
  status === 403 && !headers.get('content-type')?.startsWith('application/problem+json')

/** Recognizes the response of a proxy whose session has expired. A 401 leads to the sign-in page instead. */
function asksForSignIn(name: EndpointName, response: Response): boolean {
  if (response.type === 'opaqueredirect') return true
  // A firewall can deny a single request for its parameters, but the request for the clusters has none.
  if (!response.ok) return name === 'clusters' && isDeniedByProxy(response)
  return !response.headers.has(buildHeader) && response.headers.get('content-type')?.startsWith('text/html') === true
}

let probe: Promise<boolean> | null = null

/** Updates `connectivity` with one request, and returns whether the server can be reached. */
export function probeServer(): Promise<boolean> {
  const finish = () => {
    probe = null
    return connectivity.current().asOfMs === null
  }
  probe ??= requestText('clusters', {}, AbortSignal.timeout(2 * HANG_MS)).then(finish, finish)
  return probe
}
