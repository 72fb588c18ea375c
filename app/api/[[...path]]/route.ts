import { routes } from '@/lib/contract/api/routes'
import { AppError } from '@/lib/core/errors'
import { type Method, publicRouteOf, routeOf } from '../_http/routeOf'

/** `{` sorts after letters, so a fixed segment such as `alerts/history` is tried before `alerts/{id}`. */
const table = [...new Set(Object.values(routes).map(({ path }) => path))]
  .sort()
  .map((path) => ({ pattern: path.split('/'), methods: routeOf(path) }))

const unknown = publicRouteOf('unknown', async () => {
  throw new AppError('NOT_FOUND', 'No such API path. See /api/v1/openapi.json for the available paths.')
})

const dispatch = (method: Method) => async (request: Request, context: { params: Promise<{ path?: string[] }> }) => {
  const segments = ['', 'api', ...((await context.params).path ?? [])]
  const matches = (part: string, index: number) => part.startsWith('{') || part === segments[index]
  const found = table.find(({ pattern }) => pattern.length === segments.length && pattern.every(matches))
  const params = found?.pattern.flatMap((part, i) => (part.startsWith('{') ? [[part.slice(1, -1), segments[i]]] : []))
  return (found?.methods ?? unknown)[method](request, { params: Promise.resolve(Object.fromEntries(params ?? [])) })
}

export const dynamic = 'force-dynamic'
export const GET = dispatch('GET')
export const POST = dispatch('POST')
export const PUT = dispatch('PUT')
export const PATCH = dispatch('PATCH')
export const DELETE = dispatch('DELETE')
