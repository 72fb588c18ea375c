import { on, routesOf } from '@/app/api/_http/routeOf'
import { acknowledgeAlert } from '@/lib/alerts/handlers/alerts'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routesOf({ POST: on('acknowledgeAlert', acknowledgeAlert) })
