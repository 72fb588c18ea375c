import { readiness } from '@/lib/query/service/readiness'
import { textResponse } from '../api/_http/responses'
import { publicRouteOf } from '../api/_http/routeOf'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = publicRouteOf('readyz', async () => {
  const { ready, text } = await readiness()
  return textResponse(text, ready ? 200 : 503)
})
