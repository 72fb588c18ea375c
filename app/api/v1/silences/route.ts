import { on, routesOf } from '@/app/api/_http/routeOf'
import { createSilence, silences } from '@/lib/alerts/handlers/silences'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('silences', silences),
  POST: on('createSilence', createSilence),
})
