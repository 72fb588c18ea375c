import { on, routesOf } from '@/app/api/_http/routeOf'
import { changeSilence, deleteSilence, silence } from '@/lib/alerts/handlers/silences'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({
  GET: on('silence', silence),
  PUT: on('changeSilence', changeSilence),
  DELETE: on('deleteSilence', deleteSilence),
})
