import { routes } from '../../contract/api/routes'
import { AppError } from '../../core/errors'
import type { Router } from '../../core/sharedRouter'
import { readiness } from '../../query/service/readiness'
import { textResponse } from './responses'
import { type Methods, publicRouteOf, routeOf } from './routeOf'

const probes: Readonly<Record<string, Methods>> = {
  [routes.livez.path]: publicRouteOf('livez', async () => textResponse('ok\n')),
  [routes.readyz.path]: publicRouteOf('readyz', async () => {
    const { ready, text } = await readiness()
    return textResponse(text, ready ? 200 : 503)
  }),
}

/** `{` sorts after letters, so a fixed segment such as `alerts/history` is tried before `alerts/{id}`. */
const table = [...new Set(Object.values(routes).map(({ path }) => path))]
  .sort()
  .map((path) => ({ pattern: path.split('/').slice(1), methods: probes[path] ?? routeOf(path) }))

const unknown = publicRouteOf('unknown', async () => {
  throw new AppError('NOT_FOUND', 'No such API path. See /api/v1/openapi.json for the available paths.')
})

/** Finds the endpoint of a request, and calls it. */
export const router: Router = (method, segments, request) => {
  const matches = (part: string, index: number) => part.startsWith('{') || part === segments[index]
  const found = table.find(({ pattern }) => pattern.length === segments.length && pattern.every(matches))
  const params = found?.pattern.flatMap((part, i) => (part.startsWith('{') ? [[part.slice(1, -1), segments[i]]] : []))
  return (found?.methods ?? unknown)[method](request, Object.fromEntries(params ?? []))
}
