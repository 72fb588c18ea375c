import type { IncomingMessage, ServerResponse } from 'node:http'
import { endpoints } from '../contract'
import { isTracing, traced } from '../core/tracing'

type Handler = () => Promise<void>

/** Handles a request in a span that ends when the response has been sent or the client has disconnected. */
export function tracedRequest(request: IncomingMessage, response: ServerResponse, handle: Handler): Promise<void> {
  if (!isTracing() || request.url?.startsWith('/_next/') === true) return handle()
  const method = request.method ?? 'GET'
  const route = routeOf(request.url ?? '/')
  const options = {
    kind: 'server',
    headers: request.headers,
    attributes: { 'http.request.method': method, ...(route !== null && { 'http.route': route }) },
  } as const
  let handled = Promise.resolve()
  void traced(route === null ? method : `${method} ${route}`, options, async (span) => {
    const closed = new Promise((resolve) => response.once('close', resolve))
    // The promise is returned to the server, which handles its failure.
    handled = handle()
    await closed
    span.add({ 'http.response.status_code': response.statusCode })
  })
  return handled
}

const routes = [...new Set(Object.values(endpoints).map(({ path }) => path))].map((path) => ({
  path,
  pattern: new RegExp(`^${path.replaceAll('.', '\\.').replace(/\{\w+\}/g, '[^/]+')}$`),
}))

/** Returns the API route template, or null for pages. The actual URL is not traced, because it may contain keys. */
function routeOf(target: string): string | null {
  const path = target.split('?', 1)[0] ?? ''
  return routes.find(({ pattern }) => pattern.test(path))?.path ?? null
}
