import { downloadResponse } from '@/app/api/_http/downloadResponse'
import { rawRouteOf } from '@/app/api/_http/routeOf'
import { exportKeys } from '@/lib/query/changes/export'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'

export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('export', async (context, input, request) =>
  downloadResponse(await exportKeys(scopeOf(context, request.signal), input)),
)
