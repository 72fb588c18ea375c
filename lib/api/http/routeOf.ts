import type { z } from 'zod'
import { type Caller, checkPermissions } from '../../access'
import { type ApiEndpoint, type EndpointName, endpoints, type InputOf, type RequiredPermissions } from '../../contract'
import { browserKeyParameter, idempotencyHeader, recentAnswer } from '../../contract/api/constants'
import { type Route, routes } from '../../contract/api/routes'
import { systemClock } from '../../core/clock'
import { stringifyExactJson } from '../../core/json/exactJson'
import type { Method } from '../../core/sharedRouter'
import { traced } from '../../core/tracing'
import { loopbackHostPolicy } from '../../http/hostPolicy'
import { methodProblem, requestProblem } from '../../http/problem'
import { writeOnce } from '../../http/repeatedWrites'
import type { WriteScope } from '../../query/common/writeScope'
import {
  createRequestContext,
  type RequestContext,
  scopeOf,
  serverContext,
  serverContextIfProvided,
} from '../../query/service/serverContext'
import { type Handlers, handlers } from '../handlers'
import { isValueEndpoint } from '../valueEndpoints'
import { keptAlive } from './keptAlive'
import { openingOf } from './openings'
import { parseBody } from './parseBody'
import { parsePath, parseQuery } from './parseRequest'
import { type RawHandler, type RawName, rawHandlers } from './rawHandlers'
import { releaseWhenSent } from './releaseWhenSent'
import { errorResponse, jsonResponse, jsonTextResponse, loggedProblem, problemResponse } from './responses'
import { checkWrite } from './writeGuard'

type Handler = (request: Request, pathParams: Record<string, string>) => Promise<Response>
export type Methods = Record<Method, Handler>

const readDeadlineMs = 60_000
/** Only recorded data is shared. Sessions, users and settings are always read for each request. */
const sharedPaths = /^\/api\/v1\/(clusters|overview|summary|changes|alerts)(\/|$)/

type JsonName = keyof typeof handlers
const jsonHandlers: Handlers<JsonName, WriteScope> = handlers
const isJson = (name: string): name is JsonName => Object.hasOwn(handlers, name)
const isRaw = (name: string): name is RawName => Object.hasOwn(rawHandlers, name)

/** Creates the route of all endpoints with this path. Other methods are rejected with a list of the allowed ones. */
export function routeOf(path: string): Methods {
  const found: Partial<Methods> = {}
  for (const [name, route] of Object.entries<Route>(routes)) {
    if (route.path !== path) continue
    if (isJson(name)) found[route.method ?? 'GET'] = jsonHandler(name)
    if (isRaw(name)) found[route.method ?? 'GET'] = rawHandler(name)
  }
  return methodsOf(found)
}

const rawHandler = <N extends RawName>(name: N) => endpointHandler<N>(name, rawHandlers[name])

function jsonHandler<N extends JsonName>(name: N): Handler {
  return endpointHandler(name, async (services, input, request) => {
    const query = await jsonHandlers[name]()
    const run = (signal: AbortSignal) => query(scopeOf(services, signal), input)
    const { cancellable, answerElsewhere, answers, caller } = services
    const attempt = request.method === 'GET' ? null : request.headers.get(idempotencyHeader)
    if (attempt !== null) {
      // It continues if the client is gone, because its retry waits for this answer.
      const write = async (writeId: string) => stringifyExactJson(await query({ ...scopeOf(services), writeId }, input))
      return jsonTextResponse(await writeOnce([attempt, caller, name, stringifyExactJson(input)], write))
    }
    if (request.method !== 'GET' || cancellable === undefined) return jsonResponse(await run(request.signal))
    // Endpoints with a concurrency limit, such as verification, are slow by design and have no deadline.
    const { slotPool, path }: Pick<ApiEndpoint, 'path' | 'slotPool'> = endpoints[name]
    const elsewhere =
      answerElsewhere && isValueEndpoint(name)
        ? (signal: AbortSignal) => answerElsewhere({ name, input, caller }, signal)
        : undefined
    const read = (signal: AbortSignal) =>
      cancellable(
        signal,
        slotPool === undefined ? readDeadlineMs : null,
        async () => stringifyExactJson(await run(signal)),
        elsewhere,
      )
    // Each opening of a seal needs its own entry in the operator log, and its answer must not be kept.
    const opensSeals = 'unseal' in input && input.unseal !== undefined
    if (slotPool !== undefined || opensSeals || !sharedPaths.test(path))
      return jsonTextResponse(await read(request.signal))
    const shared = {
      id: `${JSON.stringify(caller)} ${request.url}`,
      signal: request.signal,
      acceptsReady: request.headers.get('cache-control') === recentAnswer,
    }
    return jsonTextResponse(await answers.answer(shared, read))
  })
}

function endpointHandler<N extends EndpointName>(name: N, respond: RawHandler<N>): Handler {
  const endpoint: RequestSchemas & RequiredPermissions & Pick<ApiEndpoint, 'path' | 'slotPool'> = endpoints[name]
  return guarded(name, async (request, pathParams) => {
    const search = new URL(request.url).searchParams
    const services = await authorize(endpoint, request, search.get(browserKeyParameter))
    search.delete(browserKeyParameter)
    const params = parsePath(endpoint.params, pathParams)
    const query = parseQuery(endpoint.query, search)
    const body = endpoint.body === undefined ? {} : { body: await parseBody(endpoint.body, request) }
    // The cast is safe, because all parts were just parsed with the schemas that InputOf is inferred from.
    const input = { ...params, ...query, ...body } as InputOf<N>
    if (endpoint.slotPool === undefined) return respond(services, input, request)
    const release = services.admission.acquire(endpoint.slotPool, limitKeyOf(services.caller, request))
    try {
      const responding = respond(services, input, request)
      const opening = request.method === 'HEAD' ? null : openingOf(name, input)
      const describe = (error: unknown) => loggedProblem(error, name)
      const response = opening === null ? responding : keptAlive(responding, { clock: systemClock, opening, describe })
      return releaseWhenSent(await response, request, release)
    } catch (error) {
      release()
      throw error
    }
  })
}

interface RequestSchemas {
  readonly params: z.ZodObject
  readonly query: z.ZodObject
  readonly body?: z.ZodType | undefined
}

/** The only place that checks endpoint permissions. It runs before any parsing and before the handler. */
async function authorize(
  endpoint: RequiredPermissions & { path: string },
  request: Request,
  browserKey: string | null,
): Promise<RequestContext> {
  const services = serverContext()
  const identify = () => services.access.callerOf(request.headers, endpoint.path, browserKey)
  const caller = await identify()
  if (caller.name !== null) await services.admission.count(limitKeyOf(caller, request))
  checkPermissions(endpoint, caller)
  return createRequestContext(services, caller, async () => JSON.stringify(await identify()) === JSON.stringify(caller))
}

/** Returns the key for request limits: the user, or for an anonymous caller the address in X-Forwarded-For. */
function limitKeyOf({ via, name }: Caller, request: Request): string {
  return `${via} ${name ?? request.headers.get('x-forwarded-for')}`
}

/** Creates a route with one public GET endpoint that needs no database. */
export function publicRouteOf(name: EndpointName | 'unknown', handler: Handler): Methods {
  if (name !== 'unknown' && endpoints[name].needs !== 'anyone') throw new TypeError(`${name} is not a public endpoint`)
  return methodsOf({ GET: guarded(name, handler) })
}

function methodsOf(handlers: Partial<Methods>): Methods {
  const allowed = Object.keys(handlers).flatMap((method) => (method === 'GET' ? ['GET', 'HEAD'] : [method]))
  const allow = [...allowed, 'OPTIONS'].join(', ')
  const reject: Handler = async (request) => problemResponse(methodProblem(request.method, allowed), { allow })
  return { GET: reject, POST: reject, PUT: reject, PATCH: reject, DELETE: reject, ...handlers }
}

/** Adds the host and origin checks, error handling, tracing and request counting to a handler. */
function guarded(name: string, handler: Handler): Handler {
  return async (request, pathParams) => {
    const response = await traced(`query ${name}`, {}, async (span) => {
      const result = await respond(name, handler, request, pathParams)
      span.add({ 'http.response.status_code': result.status })
      return result
    })
    serverContextIfProvided()?.requests.add(name, response.status)
    // The announcement of a write can arrive after the writer's next request.
    if (request.method !== 'GET') serverContextIfProvided()?.answers.end()
    return response
  }
}

async function respond(name: string, handler: Handler, ...input: Parameters<Handler>): Promise<Response> {
  try {
    // etcdscope's own HTTP server checks the host too. Check again, in case a different server runs the handlers.
    const names = serverContextIfProvided()?.names ?? loopbackHostPolicy
    if (!names.isOwnHost(input[0].headers.get('host'))) return problemResponse(requestProblem('FOREIGN_HOST'))
    checkWrite(input[0].method, input[0].headers, names)
    return await handler(...input)
  } catch (error) {
    return errorResponse(error, name)
  }
}
