import { jsonResponse } from '@/app/api/_http/responses'
import { rawRouteOf } from '@/app/api/_http/routeOf'
import { configurationStatus } from '@/lib/query/service/about'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('configuration', async (context) =>
  jsonResponse(configurationStatus(context)),
)
