import { type Method, providedRouter } from '@/lib/core/sharedRouter'

interface RouteContext {
  readonly params: Promise<{ path?: string[] } | undefined>
}

/** Creates the methods of a Next.js route that passes its requests to the server. `first` is its first path segment. */
export function forwardToServer(first: string) {
  const forward = (method: Method) => async (request: Request, context: RouteContext) => {
    const router = providedRouter()
    if (router === null) {
      return new Response('The API is not available. Start etcdscope with npm start or npm run dev.\n', { status: 503 })
    }
    return router(method, [first, ...((await context.params)?.path ?? [])], request)
  }
  return {
    GET: forward('GET'),
    POST: forward('POST'),
    PUT: forward('PUT'),
    PATCH: forward('PATCH'),
    DELETE: forward('DELETE'),
  }
}
