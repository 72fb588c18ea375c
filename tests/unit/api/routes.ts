import type { z } from 'zod'
import * as catchAll from '@/app/api/[[...path]]/route'
import * as livez from '@/app/livez/route'
import * as exposition from '@/app/metrics/route'
import * as readyz from '@/app/readyz/route'
import { router } from '@/lib/api/http/router'
import { type ApiEndpoint, type EndpointName, endpoints } from '@/lib/contract'
import { provideRouter } from '@/lib/core/sharedRouter'
import { unzipped } from '../../support/unzipped'

provideRouter(router)

const outsideApi: Partial<Record<EndpointName, typeof livez>> = { livez, readyz, exposition }

interface Options {
  cluster?: string
  /** Path parameters other than the cluster. */
  params?: Record<string, string>
  headers?: Record<string, string>
  /** Defaults to the endpoint's method. */
  method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  body?: unknown
  signal?: AbortSignal
  /** Otherwise, a ZIP archive becomes the text of its files, so that a search for a leak sees into it. */
  keepsArchive?: boolean
}

/** Calls a route handler as Next.js does, with the path parameters passed separately as a promise. */
export async function callRoute(
  name: EndpointName,
  query: Record<string, string> | string = {},
  options: Options = {},
) {
  const endpoint: ApiEndpoint<z.ZodObject, z.ZodObject, unknown> = endpoints[name]
  const { cluster = 'prod', headers = {}, method = endpoint.method ?? 'GET', body, signal } = options
  const given: Record<string, string> = { cluster, ...options.params }
  const params = Object.fromEntries(Object.keys(endpoint.params.shape).map((key) => [key, given[key] ?? 'none']))
  const path = endpoint.path.replace(/\{(\w+)\}/g, (_whole, key: string) =>
    encodeURIComponent((params[key] ?? '').replace(/[\ud800-\udfff]/gu, '?')),
  )
  const search = typeof query === 'string' ? query : new URLSearchParams(query).toString()
  const request = new Request(`http://localhost:3000${path}?${search}`, {
    method,
    headers: {
      host: 'localhost:3000',
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    ...(signal && { signal }),
  })
  const segments = endpoint.path.split('/').map((part) => params[part.slice(1, -1)] ?? part)
  const route = outsideApi[name] ?? catchAll
  const response = await route[method](request, { params: Promise.resolve({ path: segments.slice(2) }) })
  if (options.keepsArchive || response.headers.get('content-type') !== 'application/zip') return response
  return new Response(Object.values(unzipped(await response.bytes())).join('\n'), response)
}

export function callUnknownRoute(path: string, method: 'GET' | 'POST' = 'GET') {
  const request = new Request(`http://localhost:3000${path}`, { method, headers: { host: '127.0.0.1:3000' } })
  const handler = method === 'GET' ? catchAll.GET : catchAll.POST
  return handler(request, { params: Promise.resolve({ path: path.split('/').slice(2) }) })
}
