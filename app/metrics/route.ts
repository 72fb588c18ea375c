import { exposition } from '@/lib/query/service/exposition'
import { scopeOf } from '@/lib/query/service/serverContext'
import { textResponse } from '../api/_http/responses'
import { rawRouteOf } from '../api/_http/routeOf'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('exposition', async (context, _input, request) => {
  const text = await exposition(scopeOf(context, request.signal), context)
  return textResponse(text, 200, 'text/plain; version=0.0.4; charset=utf-8')
})
