import { AppError } from '@/lib/core/errors'
import { publicRouteOf } from '../_http/routeOf'

export const dynamic = 'force-dynamic'

/** The fallback for paths that no other route matches. */
export const { GET, POST, PUT, PATCH, DELETE } = publicRouteOf('unknown', async () => {
  throw new AppError('NOT_FOUND', 'No such API path. See /api/v1/openapi.json for the available paths.')
})
