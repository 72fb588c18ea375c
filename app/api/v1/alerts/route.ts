import { routeOf } from '@/app/api/_http/routeOf'
import { alerts } from '@/lib/alerts/handlers/alerts'

export const dynamic = 'force-dynamic'
export const { GET, POST, PUT, PATCH, DELETE } = routeOf('alerts', alerts)
