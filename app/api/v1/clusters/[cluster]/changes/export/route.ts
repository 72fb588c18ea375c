import { downloadResponse } from '@/app/api/_http/downloadResponse'
import { rawRouteOf } from '@/app/api/_http/routeOf'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { scopeOf } from '@/lib/query/service/serverContext'

export const dynamic = 'force-dynamic'

export const { GET, POST, PUT, PATCH, DELETE } = rawRouteOf('exportChanges', async (context, input, request) =>
  downloadResponse(await exportChanges(scopeOf(context, request.signal), input)),
)
