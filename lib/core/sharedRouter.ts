export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** Responds to a request. `segments` are the decoded parts of its path, without the base path. */
export type Router = (method: Method, segments: readonly string[], request: Request) => Promise<Response>

/**
 * The server gives its router to the routes of Next.js, so that Next.js compiles no handler. The two bundles have their
 * own module instances, so only the request and the response pass between them.
 */
const routerKey = Symbol.for('etcdscope.router')
const shared = globalThis as { [routerKey]?: Router }

export function provideRouter(router: Router): void {
  shared[routerKey] = router
}

/** Returns null if the server has not provided a router, as under a plain `next dev`. */
export function providedRouter(): Router | null {
  return shared[routerKey] ?? null
}
