import type { z } from 'zod'
import { type Caller, checkPermissions } from '@/lib/access'
import {
  type Endpoint,
  type EndpointName,
  endpoints,
  type InputOf,
  type RequiredPermissions,
  type ResponseOf,
} from '@/lib/contract'
import { traced } from '@/lib/core/tracing'
import { loopbackHostPolicy } from '@/lib/http/ownNames'
import { methodProblem, requestProblem } from '@/lib/http/problem'
import type { WriteScope } from '@/lib/query/common/scope'
import {
  createRequestContext,
  type RequestContext,
  scopeOf,
  serverContext,
  serverContextIfProvided,
} from '@/lib/query/service/serving'
import { errorAnswer, jsonAnswer, problemAnswer } from './answers'
import { heldUntilSent } from './heldPlace'
import { parseBody } from './parseBody'
import { parsePath, parseQuery } from './parseRequest'
import { checkWrite } from './writeGuard'

type Handler = (request: Request, context: { params: Promise<Record<string, string | string[]>> }) => Promise<Response>
type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
type Methods = Record<Method, Handler>

const readDeadlineMs = 60_000

/** An endpoint of the contract and its handler. */
interface Answered {
  readonly name: EndpointName
  readonly handler: Handler
}

/** Creates a route with one GET endpoint that returns JSON. */
export function routeOf<N extends EndpointName>(
  name: N,
  query: (scope: WriteScope, input: InputOf<N>) => Promise<ResponseOf<N>>,
): Methods {
  return routesOf({ GET: on(name, query) })
}

/** Like `routeOf`, but the handler builds the response itself. */
export function rawRouteOf<N extends EndpointName>(
  name: N,
  answer: (serving: RequestContext, input: InputOf<N>, request: Request) => Promise<Response>,
): Methods {
  return routesOf({ GET: onRaw(name, answer) })
}

/** Creates the handler of a JSON endpoint, for `routesOf`. */
export function on<N extends EndpointName>(
  name: N,
  query: (scope: WriteScope, input: InputOf<N>) => Promise<ResponseOf<N>>,
): Answered {
  return onRaw(name, async (provided, input, request) => {
    const run = () => query(scopeOf(provided, request.signal), input)
    if (request.method !== 'GET' || provided.cancellable === undefined) return jsonAnswer(await run())
    // Endpoints with a concurrency limit, such as verification, are slow by design and have no deadline.
    const { slotPool: place }: Pick<Endpoint, 'path' | 'slotPool'> = endpoints[name]
    return jsonAnswer(await provided.cancellable(request.signal, place === undefined ? readDeadlineMs : null, run))
  })
}

/** Like `on`, but the handler builds the response itself. */
export function onRaw<N extends EndpointName>(
  name: N,
  answer: (serving: RequestContext, input: InputOf<N>, request: Request) => Promise<Response>,
): Answered {
  const endpoint: Parsed & RequiredPermissions & Pick<Endpoint, 'path' | 'slotPool'> = endpoints[name]
  const handler: Handler = async (request, context) => {
    const provided = await servedFor(endpoint, request)
    const params = parsePath(endpoint.params, (await context.params) ?? {})
    const query = parseQuery(endpoint.query, new URL(request.url).searchParams)
    const body = endpoint.body === undefined ? {} : { body: await parseBody(endpoint.body, request) }
    // All parts were just parsed with the schemas that InputOf is inferred from.
    const input = { ...params, ...query, ...body } as InputOf<N>
    if (endpoint.slotPool === undefined) return answer(provided, input, request)
    const leave = provided.admission.acquire(endpoint.slotPool, keyOf(provided.caller, request))
    try {
      return heldUntilSent(await answer(provided, input, request), request, leave)
    } catch (error) {
      leave()
      throw error
    }
  }
  return { name, handler }
}

interface Parsed {
  readonly params: z.ZodObject
  readonly query: z.ZodObject
  readonly body?: z.ZodType | undefined
}

/** The only place that checks endpoint permissions. It runs before any parsing and before the handler. */
async function servedFor(endpoint: RequiredPermissions & { path: string }, request: Request): Promise<RequestContext> {
  const provided = serverContext()
  const { access } = provided
  const caller = await access.callerOf(request.headers, endpoint.path)
  if (caller.name !== null) await provided.admission.count(keyOf(caller, request))
  checkPermissions(endpoint, caller)
  return createRequestContext(provided, caller, async () => {
    return JSON.stringify(await access.callerOf(request.headers, endpoint.path)) === JSON.stringify(caller)
  })
}

/** Limits apply per user, or else per client address, which the server puts in X-Forwarded-For. */
function keyOf({ via, name }: Caller, request: Request): string {
  return name === null ? (request.headers.get('x-forwarded-for') ?? '') : `${via} ${name}`
}

/** Creates a route with several methods. Other methods are rejected with a list of the allowed ones. */
export function routesOf(answered: Partial<Record<Method, Answered>>): Methods {
  return methodsOf(
    Object.fromEntries(Object.entries(answered).map(([method, { name, handler }]) => [method, guarded(name, handler)])),
  )
}

/** Creates a route with one public GET endpoint that needs no database. */
export function checked(name: EndpointName | 'unknown', handler: Handler): Methods {
  if (name !== 'unknown' && endpoints[name].needs !== 'anyone') throw new TypeError(`${name} is not a public endpoint`)
  return methodsOf({ GET: guarded(name, handler) })
}

function methodsOf(handlers: Partial<Methods>): Methods {
  const answered = Object.keys(handlers).flatMap((method) => (method === 'GET' ? ['GET', 'HEAD'] : [method]))
  const allow = [...answered, 'OPTIONS'].join(', ')
  const refuse: Handler = async (request) => problemAnswer(methodProblem(request.method, answered), { allow })
  return { GET: refuse, POST: refuse, PUT: refuse, PATCH: refuse, DELETE: refuse, ...handlers }
}

/** Adds the host and origin checks, error handling, tracing and request counting to a handler. */
function guarded(name: string, handler: Handler): Handler {
  return async (request, context) => {
    const response = await traced(`query ${name}`, {}, async (span) => {
      const made = await answer(name, handler, request, context)
      span.add({ 'http.response.status_code': made.status })
      return made
    })
    serverContextIfProvided()?.requests.add(name, response.status)
    return response
  }
}

async function answer(name: string, handler: Handler, ...input: Parameters<Handler>): Promise<Response> {
  try {
    // The server already checked the host before Next.js, but handlers must not depend on which server runs them.
    const names = serverContextIfProvided()?.names ?? loopbackHostPolicy
    if (!names.isOwnHost(input[0].headers.get('host'))) return problemAnswer(requestProblem('FOREIGN_HOST'))
    checkWrite(input[0].method, input[0].headers, names)
    return await handler(...input)
  } catch (error) {
    return errorAnswer(error, name)
  }
}
