import { jsonResponse } from '@/app/api/_http/responses'
import { rawRouteOf } from '@/app/api/_http/routeOf'
import { about } from '@/lib/query/service/about'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('about', async (context, _input, request) =>
  jsonResponse(await about(scopeOf(context, request.signal), context)),
)
